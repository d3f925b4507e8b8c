"""The wheel and the source archive, as a visitor gets them."""

import re
import tarfile
from http.server import SimpleHTTPRequestHandler as Handler
from zipfile import ZipFile

import pytest
from playwright.sync_api import Download, Page, expect

from raftcore import __version__
from tools.site.paths import SITE


def download(page: Page, name: str) -> Download:
    with page.expect_download() as started:
        page.get_by_role("link", name=name).click()
    return started.value


@pytest.mark.parametrize("width", [1366, 390])
def test_install_it_leads_to_both_files_and_the_commands_name_them(visit, width):
    page = visit("", viewport={"width": width, "height": 657})
    page.get_by_role("link", name="Install it").click()
    expect(page.get_by_role("link", name="Download the wheel")).to_be_in_viewport()
    assert page.evaluate("document.documentElement.scrollWidth <= innerWidth")
    wheel, source = download(page, "Download the wheel"), download(page, "Download the source")
    assert {it.name for it in (SITE / "downloads").iterdir()} == {
        wheel.suggested_filename,
        source.suggested_filename,
    }
    commands = "\n".join(page.locator("#start pre").all_inner_texts())

    installed = re.findall("pip install (.*)", commands)
    assert installed[:2] == [f"./{wheel.suggested_filename}", f".\\{wheel.suggested_filename}"]
    with ZipFile(wheel.path()) as files:
        assert b"raft-lab" in files.read(f"raft_lab-{__version__}.dist-info/entry_points.txt")

    [(archive, folder)] = re.findall(r"tar -xf (\S+)\ncd (\S+)", commands)
    assert archive == source.suggested_filename
    with tarfile.open(source.path()) as files:
        assert f"{folder}/Makefile" in files.getnames()


def test_the_source_arrives_from_a_server_that_calls_it_compressed_text(visit, monkeypatch):
    """The browser may then unpack one layer, so the command must not insist on gzip."""
    end_headers = Handler.end_headers

    def add_encoding(handler: Handler) -> None:
        if handler.path.endswith(".gz"):
            handler.send_header("Content-Encoding", "gzip")
        end_headers(handler)

    page = visit("README.html")
    monkeypatch.setattr(Handler, "end_headers", add_encoding)
    monkeypatch.setitem(Handler.extensions_map, ".gz", "text/plain")
    source = download(page, "Download the source")
    assert source.suggested_filename == f"raft_lab-{__version__}.tar.gz"
    assert tarfile.is_tarfile(source.path())
