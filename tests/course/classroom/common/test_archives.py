"""No archive writes outside its folder or fills the disk."""

import tarfile
from contextlib import suppress
from io import BytesIO
from pathlib import Path
from zipfile import ZipFile, ZipInfo

import pytest
from helpers.example_class import zipped

from raftcore.course.classroom.common.archives import Unpacker, UnreadableArchive


def tarred(files: dict[str, str], link: str = "") -> bytes:
    content = BytesIO()
    with tarfile.open(fileobj=content, mode="w:gz") as archive:
        if link:
            member = tarfile.TarInfo("link")
            member.type, member.linkname = tarfile.SYMTYPE, link
            archive.addfile(member)
        for name, text in files.items():
            member = tarfile.TarInfo(name)
            member.size = len(text)
            archive.addfile(member, BytesIO(text.encode()))
    return content.getvalue()


@pytest.mark.parametrize("name, pack", [("a.zip", zipped), ("a.tar.gz", tarred)])
@pytest.mark.parametrize(
    "files, said",
    [
        ({"../out.py": ""}, "outside"),
        ({"/out.py": ""}, "outside"),
        ({"a/" * 1000 + "out.py": ""}, "deeply"),
        ({"out.py": "0" * 2_000_000}, "1 MB"),
        (dict.fromkeys("abcd", ""), "3 files"),
    ],
)
def test_a_harmful_archive_is_refused(tmp_path: Path, name, pack, files, said) -> None:
    Path(name).write_bytes(pack(files))
    with pytest.raises(UnreadableArchive, match=said):
        Unpacker(tmp_path, megabytes=1, files=3).unpack(Path(name))
    assert not list(tmp_path.rglob("out.py"))


def test_the_limit_is_for_all_archives_of_a_submission(tmp_path: Path) -> None:
    Path("a.zip").write_bytes(zipped({"a": "0" * 600_000}))
    unpacker = Unpacker(tmp_path, megabytes=1)
    unpacker.unpack(Path("a.zip"))
    with pytest.raises(UnreadableArchive, match="1 MB"):
        unpacker.unpack(Path("a.zip"))


def test_nothing_is_written_through_a_link(tmp_path: Path) -> None:
    Path("a.tgz").write_bytes(tarred({"link/raft.py": "mine"}, link=str(tmp_path)))
    folder = Unpacker(tmp_path).unpack(Path("a.tgz"))
    assert (folder / "link/raft.py").read_text() == "mine"
    assert not Path("raft.py").exists()


def test_a_header_that_leads_back_to_itself_is_not_read_forever(tmp_path: Path) -> None:
    first, looping = tarfile.TarInfo("a"), tarfile.TarInfo("b")
    looping.size = -tarfile.BLOCKSIZE
    Path("a.tar").write_bytes(first.tobuf() + looping.tobuf(tarfile.GNU_FORMAT) + bytes(1024))
    with suppress(UnreadableArchive):  # newer versions of tarfile stop at this header
        Unpacker(tmp_path, files=3).unpack(Path("a.tar"))


def test_an_archive_from_powershell_keeps_its_folders(tmp_path: Path) -> None:
    member = ZipInfo("work\\raft.py")
    member.create_system = 0
    with ZipFile("a.zip", "w") as archive:
        archive.writestr(member, "mine")
    assert (Unpacker(tmp_path).unpack(Path("a.zip")) / "work/raft.py").read_text() == "mine"


@pytest.mark.parametrize("system, encoding", [(3, "utf-8"), (0, "cp437")], ids=["Unix", "Windows"])
def test_accents_survive_without_the_flag_for_utf_8(tmp_path: Path, system, encoding) -> None:
    name = "Inès Mörlow.py".encode(encoding)
    member = ZipInfo("x" * len(name))
    member.create_system = system
    with ZipFile("a.zip", "w") as archive:
        archive.writestr(member, "mine")
    Path("a.zip").write_bytes(Path("a.zip").read_bytes().replace(b"x" * len(name), name))
    assert (Unpacker(tmp_path).unpack(Path("a.zip")) / "Inès Mörlow.py").read_text() == "mine"
