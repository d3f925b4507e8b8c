"""Unpacks a platform's download, and the archives that students hand in."""

import gzip
import os
import tarfile
from collections.abc import Iterable
from contextlib import suppress
from io import BytesIO
from pathlib import Path
from tempfile import mkdtemp
from zipfile import ZIP_DEFLATED, ZIP_STORED, ZipFile, ZipInfo

from raftcore._support.hidden_files import is_hidden
from raftcore._support.stopwatch import local_time, timestamp

ARCHIVES = (".zip", ".tar", ".gz", ".tgz", ".7z", ".rar", ".bz2", ".xz")
"""The suffixes of archives. The last four can't be unpacked; they are listed so we can say so."""

UTF_8_FLAG = 0x800
"""The bit by which a member of a ZIP file declares that its name is in UTF-8."""

MAX_DEPTH = 30
"""The maximum number of components in the path of an archive's member."""


class UnreadableArchive(Exception):
    """An archive can't be unpacked. The message says why."""


class Unpacker:
    """Unpacks archives into new folders in `scratch`. They all share the same size limits."""

    def __init__(self, scratch: Path, megabytes: int = 200, files: int = 20_000) -> None:
        self._scratch = scratch
        self._bytes_left = megabytes * 10**6
        self._files_left = files
        self._too_large = f"it holds more than {megabytes} MB or {files} files"

    def unpack(self, archive: Path) -> Path:
        """Unpack an archive, without links or devices, and return the new folder.

        Raises UnreadableArchive.
        """
        folder = Path(mkdtemp(dir=self._scratch))
        try:
            if archive.suffix.lower() == ".zip" or _begins_like_zip(archive):
                self._unzip(archive, folder)
            else:
                self._untar(archive, folder)
        except Exception as error:  # noqa: BLE001  damaged data raises errors of many kinds
            raise UnreadableArchive(str(error).replace(str(folder), "")) from None
        return folder

    def _unzip(self, archive: Path, folder: Path) -> None:
        with ZipFile(archive) as zip_file:
            members = zip_file.infolist()
            # With other methods, zipfile may expand more than the declared size in memory.
            if any(member.compress_type not in (ZIP_STORED, ZIP_DEFLATED) for member in members):
                raise UnreadableArchive("it has an unusual kind of compression")
            for member in members:
                member.filename = _name_of(member)
            self._check_members((member.filename, member.file_size) for member in members)
            zip_file.extractall(folder, members)  # noqa: S202  zipfile makes no links
        for member in members:  # their dates tell which of two versions is newer
            saved_s = timestamp(member.date_time)
            with suppress(OSError):  # Windows has changed the member's name
                os.utime(folder / member.filename, (saved_s, saved_s))

    def _untar(self, archive: Path, folder: Path) -> None:
        if archive.suffix.lower() not in (".tar", ".gz", ".tgz"):
            raise UnreadableArchive("only .zip, .tar and .tar.gz are unpacked")
        # Decompress here, with a size limit, since tarfile would read a header of any size.
        open_archive = open if archive.suffix.lower() == ".tar" else gzip.open
        with open_archive(archive, "rb") as file:
            content = file.read(max(self._bytes_left, 0) + 1)
        if len(content) > self._bytes_left:
            raise UnreadableArchive(self._too_large)
        with tarfile.open(fileobj=BytesIO(content), mode="r:") as tar_file:
            # Members are counted as they are read, since a forged header can cause an endless loop.
            self._check_members((member.name, abs(member.size)) for member in tar_file)
            # Write the files by hand: extractall would also write links and sparse files.
            for member in tar_file:
                is_plain = member.isfile() and not member.issparse()
                if is_plain and (source := tar_file.extractfile(member)):
                    (folder / member.name).parent.mkdir(parents=True, exist_ok=True)
                    (folder / member.name).write_bytes(source.read())

    def _check_members(self, members: Iterable[tuple[str, int]]) -> None:
        """Count these names and sizes against the limits. Raises UnreadableArchive."""
        for name, size in members:
            path = Path(name)
            if path.anchor or ".." in path.parts or len(path.parts) > MAX_DEPTH:
                raise UnreadableArchive("a path in it leads outside, or is nested too deeply")
            self._bytes_left -= size
            self._files_left -= 1
            if min(self._bytes_left, self._files_left) < 0:
                raise UnreadableArchive(self._too_large)


def _begins_like_zip(file: Path) -> bool:
    with file.open("rb") as stream:
        return stream.read(4) == b"PK\x03\x04"


def has_member(file: Path, name: str) -> bool:
    """Whether this is a ZIP file, whatever it is called, with a member of this name."""
    with suppress(Exception):  # damaged data raises errors of many kinds
        if _begins_like_zip(file):
            with ZipFile(file) as archive:
                return name in archive.namelist()
    return False


def only_subfolder(folder: Path) -> Path | None:
    """The folder's only content, if that is a folder, as after a folder was compressed."""
    paths = [path for path in folder.iterdir() if not is_hidden(Path(path.name))]
    is_only = len(paths) == 1 and paths[0].is_dir() and not paths[0].is_symlink()
    return paths[0] if is_only else None


def _name_of(member: ZipInfo) -> str:
    """A member's name, as the system that packed it writes names."""
    if member.create_system == 0:  # Windows, whose PowerShell writes backslashes
        return member.filename.replace("\\", "/")
    if member.flag_bits & UTF_8_FLAG:
        return member.filename
    # macOS and Linux write UTF-8 even without the flag, which zipfile reads as code page 437.
    return member.orig_filename.encode("cp437").decode(errors="backslashreplace")


def zip_bytes(members: Iterable[tuple[str, bytes]]) -> bytes:
    """The contents of a ZIP file whose members have these names and contents."""
    file = BytesIO()
    with ZipFile(file, "w") as archive:
        for name, contents in members:
            # By default, zipfile would take the date from SOURCE_DATE_EPOCH, if that is set.
            member = ZipInfo(name, local_time())
            archive.writestr(member, contents, ZIP_DEFLATED)
    return file.getvalue()
