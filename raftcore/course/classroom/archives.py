"""Unpacks a platform's download, and the archives that students hand in."""

import gzip
import tarfile
from collections.abc import Iterable
from io import BytesIO
from pathlib import Path
from tempfile import mkdtemp
from zipfile import ZIP_DEFLATED, ZIP_STORED, ZipFile

ARCHIVES = (".zip", ".tar", ".gz", ".tgz", ".7z", ".rar", ".bz2", ".xz")
"""The last four are only recognised, so that they are reported."""

MAX_DEPTH = 30


class UnreadableArchive(Exception):
    """Why an archive was not unpacked."""


class Unpacker:
    """Unpacks into new folders in `scratch`. The limits are for all its archives together."""

    def __init__(self, scratch: Path, megabytes: int = 200, files: int = 20_000) -> None:
        self._scratch = scratch
        self._bytes_left = megabytes * 10**6
        self._files_left = files
        self._too_large = f"it holds more than {megabytes} MB or {files} files"

    def unpack(self, archive: Path) -> Path:
        """The folder with the content, which has no links or devices. Raises UnreadableArchive."""
        folder = Path(mkdtemp(dir=self._scratch))
        try:
            if archive.suffix.lower() == ".zip":
                self._unzip(archive, folder)
            else:
                self._untar(archive, folder)
        except Exception as error:  # noqa: BLE001  damaged data raises errors of many kinds
            raise UnreadableArchive(str(error).replace(str(folder), "")) from None
        return folder

    def _unzip(self, archive: Path, folder: Path) -> None:
        with ZipFile(archive) as packed:
            members = packed.infolist()
            # with other methods, zipfile expands more than the declared size in memory
            if any(member.compress_type not in (ZIP_STORED, ZIP_DEFLATED) for member in members):
                raise UnreadableArchive("it has an unusual kind of compression")
            for member in members:
                if member.create_system == 0:  # Windows, whose PowerShell writes backslashes
                    member.filename = member.filename.replace("\\", "/")
            self._admit((member.filename, member.file_size) for member in members)
            packed.extractall(folder, members)  # noqa: S202  zipfile makes no links

    def _untar(self, archive: Path, folder: Path) -> None:
        if archive.suffix.lower() not in (".tar", ".gz", ".tgz"):
            raise UnreadableArchive("only .zip, .tar and .tar.gz are unpacked")
        # tarfile would read a header of any size into memory
        with (open if archive.suffix.lower() == ".tar" else gzip.open)(archive, "rb") as file:
            content = file.read(max(self._bytes_left, 0) + 1)
        if len(content) > self._bytes_left:
            raise UnreadableArchive(self._too_large)
        with tarfile.open(fileobj=BytesIO(content), mode="r:") as packed:
            # counted while they are read, since a forged header can lead back to itself
            self._admit((member.name, abs(member.size)) for member in packed)
            # before Python 3.11.4, extractall would also set the archive's owners and modes
            for member in packed:
                is_plain = member.isfile() and not member.issparse()
                if is_plain and (source := packed.extractfile(member)):
                    (folder / member.name).parent.mkdir(parents=True, exist_ok=True)
                    (folder / member.name).write_bytes(source.read())

    def _admit(self, members: Iterable[tuple[str, int]]) -> None:
        for name, size in members:
            path = Path(name)
            if path.anchor or ".." in path.parts or len(path.parts) > MAX_DEPTH:
                raise UnreadableArchive("a path in it leads outside, or is nested too deeply")
            self._bytes_left -= size
            self._files_left -= 1
            if min(self._bytes_left, self._files_left) < 0:
                raise UnreadableArchive(self._too_large)


def zip_bytes(members: Iterable[tuple[str, bytes]]) -> bytes:
    """The contents of a ZIP file whose members have these names and contents."""
    file = BytesIO()
    with ZipFile(file, "w", ZIP_DEFLATED) as archive:
        for name, contents in members:
            archive.writestr(name, contents)
    return file.getvalue()
