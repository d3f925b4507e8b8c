"""The style sheets of the views in views.js."""

from collections.abc import Iterable

from widgets.assets import read_assets

STYLE_SHEETS = {
    "ring": [
        "views/ring/ring.css",
        "views/ring/servers.css",
        "views/ring/traffic.css",
        "views/ring/menu.css",
    ],
    "commit_plot": ["views/commit_plot/commit_plot.css"],
    "run_title": ["views/run_title/run_title.css"],
    "log_grid": ["views/log/log_grid.css"],
    "kv_table": ["views/stores/kv_table.css"],
    "playback_bar": [
        "views/playback/playback_bar.css",
        "views/playback/scrubber.css",
        "views/playback/recipes.css",
    ],
    "fork_tree": ["views/forks/fork_tree.css"],
    "narration": ["views/narration/narration.css"],
    "status_line": ["views/status/status_line.css", "views/status/toasts.css"],
    "command_bar": ["views/commands/command_bar.css"],
    "timeline": ["views/timeline/timeline.css"],
    "event_feed": ["js/list_panel.css", "views/event_feed/event_feed.css"],
    "links_panel": ["js/list_panel.css", "views/links/links_panel.css"],
    "settings_panel": ["js/list_panel.css", "views/settings/settings_panel.css"],
    "messages_panel": ["js/list_panel.css", "views/messages/messages_panel.css"],
    "sessions": ["js/list_panel.css", "views/sessions/sessions.css"],
    "space_time_panel": ["views/space_time/space_time_panel.css"],
    "checks_panel": ["js/list_panel.css", "views/checks/checks_panel.css"],
    "drawer": ["views/drawer/drawer.css"],
    "caption": ["views/caption/caption.css", "views/caption/stage.css"],
}
"""By the name of a view's module. Of two equally specific rules, the later one wins."""


def styles_of(modules: Iterable[str]) -> str:
    """The styles of the views with these names."""
    return read_assets(*(name for module in modules for name in STYLE_SHEETS[module]))
