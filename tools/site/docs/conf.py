"""The settings of Sphinx."""

import re

from sphinx.application import Sphinx

from tools.site.docs.docstrings import as_rst
from tools.site.docs.outputs import PLOTLY

project = html_title = "Raft lab"
extensions = ["myst_nb", "sphinx.ext.autodoc"]

myst_heading_anchors = 4
# In plain Markdown, a line that begins with "%" or "+++", or looks like "(a)=", is text.
myst_disable_syntax = ["myst_line_comment", "myst_block_break", "myst_target"]
nb_execution_mode = "off"  # notebooks.py has added the outputs
nb_code_prompt_show, nb_code_prompt_hide = "Predict first, then see the result", "Result"
highlight_language = "text"  # of indented blocks, which are commands and diagrams
smartquotes = False  # it would turn --option into a dash

add_module_names = False
# LiveCluster.program has the path of the Python that builds the site.
autodoc_default_options = {"exclude-members": "program"}
autodoc_member_order = "bysource"
autodoc_preserve_defaults = True
autodoc_inherit_docstrings = False
python_maximum_signature_line_length = 80
python_use_unqualified_type_names = True
toc_object_entries_show_parents = "hide"

html_theme = "furo"
html_static_path = ["static"]
html_css_files = ["site.css"]
html_favicon = "static/icon.svg"
html_copy_source = html_show_copyright = False


def convert_docstring(_app: Sphinx, *event: object) -> None:
    lines = event[-1]
    assert isinstance(lines, list)
    lines[:] = as_rst("\n".join(lines)).split("\n")


def shorten_defaults(_app: Sphinx, *event: object) -> tuple[str, object] | None:
    """Sphinx formats a signature only if it is Python, which `<factory>` is not."""
    *_, signature, returned = event
    if not isinstance(signature, str):
        return None
    signature = re.sub(r"<function (\w+)[^<>]*>", r"\1", signature)
    signature = re.sub(r"\bConfig\((?:[^()]|\([^()]*\))+\)", "Config(...)", signature)
    return re.sub(r"<[^<>]*>", "...", signature).replace("~typing.~", ""), returned


def omit_navigation(app: Sphinx, page: str, _template: str, context: dict, _tree: object) -> None:
    """From the pages of source files, where it would take a fifth of the time of the build."""
    if "orphan" in app.env.metadata.get(page, {}):
        del context["toctree"]


def add_plots(app: Sphinx, _page: str, _template: str, context: dict, _tree: object) -> None:
    """Only to the pages that have a figure."""
    if 'class="plot"' in context.get("body", ""):
        app.add_js_file("plots.js", loading_method="defer", **{"data-plotly": PLOTLY})


def setup(app: Sphinx) -> None:
    app.connect("autodoc-process-docstring", convert_docstring)
    app.connect("html-page-context", omit_navigation, priority=400)  # before furo
    app.connect("html-page-context", add_plots)
    app.connect("autodoc-process-signature", shorten_defaults)
