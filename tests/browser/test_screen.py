"""Whatever a docked lab shows can be read, stays in its place, and agrees with the run.

To keep this fast, the scenes take turns: each of the labs' clusters, the recipes and the challenges
is seen in one of three sizes of page, as it opens, later with one of the panels, and in a fork. The
moments with which the screen was designed are seen in all sizes, and in one of them with every
panel, maximised, and with their logs scrolled from end to end. The largest page is dark.

Unless ALL_CASES is set, only a sample of each group is seen in each size.
"""

import pytest
from helpers.samples import sample
from playwright.sync_api import Page

from browser.notebook_page import DARK, use_theme
from browser.screen.scenes import GROUPS, MOMENTS, RANDOM_MOMENTS
from browser.screen.screen import LARGE, SIZES, Screen, Size

each_size = pytest.mark.parametrize("size", SIZES, ids=lambda it: f"{it.width}x{it.height}")


def whose_turn(names: list[str], size: Size) -> list[str]:
    chosen = names[SIZES.index(size) :: len(SIZES)]
    assert chosen
    return chosen


def check_panels(screen: Screen, titles: list[str]) -> None:
    for title in titles:
        screen.open_panel(title)
        screen.check(title)
    screen.close_panel()


def check_fork(screen: Screen) -> None:
    screen.fork()
    for part in ("plot", "logs", "stores"):
        screen.compare(part)
        screen.check(f"{part} of a fork")


@each_size
def test_the_moments_of_the_design(notebook: Page, size: Size):
    if size is LARGE:
        use_theme(notebook, DARK)
    screen = Screen(notebook, size)
    for name in sample(MOMENTS, every=2 * len(SIZES), start=SIZES.index(size)):
        has_turn = name in whose_turn(list(MOMENTS), size)
        screen.open(name)
        screen.check("as it opens", scrolls_logs=has_turn)
        if has_turn:
            screen.toggle_maximised()
            screen.check("maximised")
            screen.toggle_maximised()
            check_panels(screen, screen.panels())
        check_fork(screen)
    assert not screen.defects, screen.report()


@pytest.mark.sample(every=2)
@each_size
@pytest.mark.parametrize("group", GROUPS)
def test_every_scene(notebook: Page, group: str, size: Size):
    # Some labs begin at a violation or at a change of rules, which takes more than two lines.
    screen = Screen(notebook, size, allows_read_all=group == "labs")
    first_turn = 3 * SIZES.index(size)  # so that the samples of the sizes open different panels
    turns = enumerate(whose_turn(list(GROUPS[group]), size), first_turn)
    for turn, name in sample(turns, every=15):
        screen.open(name)
        screen.check("as it opens")
        screen.play(600)
        titles = screen.panels()
        check_panels(screen, [titles[turn % len(titles)]])
        check_fork(screen)
    assert not screen.defects, screen.report()


@each_size
def test_random_moments_with_faults(notebook: Page, size: Size):
    screen = Screen(notebook, size)
    for name in sample(whose_turn(list(RANDOM_MOMENTS), size), every=5):
        screen.open(name)
        screen.check("as it opens")
    assert not screen.defects, screen.report()


def test_a_docked_lab_has_15_indexes_and_4_commands_and_a_larger_one_no_fewer(notebook: Page):
    screen = Screen(notebook)
    screen.open("7 twenty commands")

    def counts(step: str) -> tuple[int, int]:
        screen.check(step)
        logs = screen.logs_in_view()
        assert [line["index"] for line in logs["lines"]][-4:] == [19, 20, 21, 22]
        assert not any("…" in line["command"] for line in logs["lines"])
        return len(logs["heads"]), len(logs["lines"])

    docked = counts("docked")
    screen.toggle_maximised()
    maximised = counts("maximised")
    screen.toggle_maximised()
    assert docked[0] >= 15
    assert maximised[0] >= docked[0]
    assert maximised[1] >= docked[1]

    screen.open("2 only the minority has Berlin")
    screen.check("docked")
    rows = screen.logs_in_view()["rows"].values()
    commands = [cell["command"] for row in rows for cell in row["cells"]]
    assert commands.count("city=Berlin") == 2
    screen.play(900)
    screen.check("once the majority has Berlin")
    assert "retry" in notebook.locator(".rl-lab [data-column='7']").inner_text()
    assert not screen.logs_in_view()["lines"]
    screen.fork()
    screen.compare("logs")
    screen.check("beside a fork")
    assert not screen.logs_in_view()["lines"]
    assert not screen.defects, screen.report()


def test_eight_short_writes_show_their_keys_above_the_list(notebook: Page):
    screen = Screen(notebook)
    screen.open("eight short writes")
    screen.check("docked", scrolls_logs=True)
    logs = screen.logs_in_view()
    for row in logs["rows"].values():
        assert "".join(cell["command"] for cell in row["cells"]) == "abcdwxyz"
    assert len(logs["lines"]) >= 4
    assert "term" in notebook.locator(".rl-lab .rl-log-bar").inner_text()
    assert not screen.defects, screen.report()


def test_the_logs_name_what_is_out_of_view(notebook: Page):
    screen = Screen(notebook)
    screen.open("long conflict")
    screen.check("as it opens", scrolls_logs=True)
    logs = screen.logs_in_view()
    cells = [cell for row in logs["rows"].values() for cell in row["cells"]]
    assert sum("conflict" in cell for cell in cells) == 2
    assert sum("snapshot" in cell for cell in cells) == 1
    assert any(line["isDashed"] for line in logs["allLines"])
    assert "more will be overwritten" in logs["omission"]
    check_fork(screen)
    assert not screen.defects, screen.report()


def test_a_story_scrolls_to_its_entry(notebook: Page):
    screen = Screen(notebook)
    screen.open("story")
    screen.check("as it opens", scrolls_logs=True)
    assert not screen.defects, screen.report()
    assert 6 in [line["index"] for line in screen.logs_in_view()["lines"]]


ENTRY = "[data-log=S1] [data-index='8']"
PLANTED = [
    ("small", "[data-tab=Checks] span", "node.style.fontSize = '10px'"),
    ("small", ".rl-ring [data-server] .name", "node.style.transform = 'scale(0.7)'"),
    ("overlap", "[data-tab=Checks]", "node.style.translate = '50px'"),
    ("clipped", "[data-tab=Checks] span", "node.style = 'display:block;width:9px;overflow:hidden'"),
    ("clipped", "[data-tab=Checks]", "node.style.translate = '0 14px'"),
    ("crossed", ".rl-ring [data-server] .disc", "node.setAttribute('r', 8)"),
    ("crossed", "[data-tab=Checks] span", "node.style = 'display:block;width:9px;background:red'"),
    ("touch", ".rl-ring [data-server] .disc", "node.setAttribute('r', 150)"),
    ("moved", ".rl-ring", "node.style.translate = '2px'"),
    ("low", ".rl-ring", "node.style.scale = '1 0.8'"),
    ("keys", ".rl-kv [role=listitem]", "node.style.display = 'none'"),
    ("keys", ".rl-keys", "node.style.height = '60px'"),
    ("store", "[data-key=city] [data-value]", "node.textContent = 'Rome'"),
    ("store", "[data-store=S1]", "node.textContent = 'S2'"),
    ("store", "[data-store=S5]", "node.textContent = 'S5 stale'"),
    ("store", "[data-key=city] .rl-values > *", "node.dataset.shaded = ''"),
    ("store", "[data-key=city] [role=button]", "node.textContent = 'c…y'"),
    ("log", f"{ENTRY} > div", "node.textContent = '7'"),
    ("log", "[data-line='8'] b", "node.textContent = 'ale'"),
    ("log", "[data-line='8'] i", "node.textContent = 'term 7'"),
    ("log", ".rl-omission", "node.textContent = '#8 is a no-op'"),
    ("log", "[data-log=S1] .rl-row-note", "node.textContent = 'from 3'"),
    ("log", "[data-column='8'] span", "node.textContent = '7'"),
    ("log", ENTRY, "node.style.visibility = 'hidden'"),
    ("commit", ENTRY, "delete node.dataset.commit"),
    ("commit", f"{ENTRY} > div", "node.classList.add('rl-open')"),
    ("commit", "[aria-label='commit index']", "node.ariaDescription = 'S1: 0'"),
    ("label", ".rl-commit-number", "node.textContent = '7'"),
    ("lane", ".rl-lane-name", "node.textContent = 'S1'"),
    ("lane", ".rl-lane [data-period=leads] text", "node.textContent = 'leads term 7'"),
]
RESTORE = """(node, saved) => {
    for (const name of node.getAttributeNames()) node.removeAttribute(name);
    for (const { name, value } of saved.attributes) node.setAttribute(name, value);
    if (!saved.children.length) node.textContent = saved.textContent;
}"""


def test_each_planted_defect_is_found(notebook: Page):
    screen = Screen(notebook)
    screen.open("5 servers")
    for kind, selector, change in PLANTED:
        screen.check(f"before {change}")
        assert not screen.defects, screen.report()
        node = notebook.locator(f".rl-lab {selector}").first.element_handle()
        saved = node.evaluate_handle("(node) => node.cloneNode(true)")
        node.evaluate(f"(node) => {{ {change} }}")
        assert kind in [defect.partition(":")[0] for defect in screen.find_defects()], change
        node.evaluate(RESTORE, saved)


def test_a_line_below_a_name_is_found_unless_a_filled_shape_hides_it(notebook: Page):
    screen = Screen(notebook)
    screen.open("5 servers")
    disc = notebook.locator(".rl-lab .rl-ring [data-server] .disc").first
    line = '<path d="M0 -15V15" style="stroke: red"/>'
    disc.evaluate("(node, line) => node.insertAdjacentHTML('beforebegin', line)", line)
    screen.check("with a hidden line")
    assert not screen.defects, screen.report()
    disc.evaluate("(node) => { node.style.fill = 'none' }")
    assert "crossed" in [defect.partition(":")[0] for defect in screen.find_defects()]


def test_equal_retries_take_one_line(notebook: Page):
    screen = Screen(notebook)
    screen.open("stalled commands")
    screen.check("as it opens", scrolls_logs=True)
    retries = [line for line in screen.logs_in_view()["allLines"] if "retry" in line["note"]]
    likenesses = {(line["command"], line["note"].partition("retry")[2]) for line in retries}
    assert len(likenesses) == len(retries)
    assert {line["command"].split()[1] for line in retries} == {"city", "color"}
    assert sum(len(line["indexes"]) for line in retries) >= 10
    assert not screen.defects, screen.report()
