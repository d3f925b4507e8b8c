"""The settings of Sphinx."""

from pathlib import Path

from sphinx.application import Sphinx

from tools.site.docs.api import by_topic, class_options
from tools.site.docs.outputs import PLOTLY

project = html_title = "Raft lab"
extensions = ["myst_nb", "sphinx.ext.autosummary", "sphinx.ext.napoleon", "tools.site.docs.api"]

myst_heading_anchors = 4
# In plain Markdown, a line that begins with "%" or "+++", or looks like "(a)=", is text.
myst_disable_syntax = ["myst_line_comment", "myst_block_break", "myst_target"]
nb_execution_mode = "off"  # notebooks.py has added the outputs
nb_code_prompt_show = "Predict first, then see the result"
nb_code_prompt_hide = "Result"
highlight_language = "text"  # of indented blocks, which are commands and diagrams
smartquotes = False  # it would turn --option into a dash

templates_path = [str(Path(__file__).with_name("templates"))]
autosummary_generate = ["api.md"]
autosummary_ignore_module_all = False
autosummary_context = {"by_topic": by_topic, "class_options": class_options}
suppress_warnings = ["config.cache"]  # of these functions; every build starts without a cache
default_role = "py:obj"  # `name` is code, and a link if the reference has that name
napoleon_numpy_docstring = False
napoleon_use_ivar = True
add_module_names = False
# LiveCluster.program has the path of the Python that builds the site; layout is from ipywidgets.
autodoc_default_options = {"exclude-members": "program, layout"}
autodoc_member_order = "bysource"
autodoc_preserve_defaults = True
autodoc_inherit_docstrings = False
python_maximum_signature_line_length = 80
python_use_unqualified_type_names = True
toc_object_entries_show_parents = "hide"

html_theme = "furo"
html_static_path = ["static"]
html_css_files = ["site.css"]
html_search_scorer = str(Path(__file__).with_name("search_scorer.js"))
html_favicon = "static/icon.svg"
html_copy_source = html_show_copyright = False


def omit_navigation(app: Sphinx, page: str, _template: str, context: dict, _tree: object) -> None:
    """From the pages of source files, where it would take a fifth of the time of the build."""
    if "orphan" in app.env.metadata.get(page, {}):
        del context["toctree"]


def add_plots(app: Sphinx, _page: str, _template: str, context: dict, _tree: object) -> None:
    """Only to the pages that have a figure."""
    if 'class="plot"' in context.get("body", ""):
        app.add_js_file("plots.js", loading_method="defer", **{"data-plotly": PLOTLY})


def setup(app: Sphinx) -> None:
    app.connect("html-page-context", omit_navigation, priority=400)  # before furo
    app.connect("html-page-context", add_plots)
