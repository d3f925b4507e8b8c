"""Recognises a backup by the name of its file or folder."""

import re

BACKUP_WORDS = {"old", "backup", "backups", "bak", "copy"}


def is_backup(path: str) -> bool:
    """Whether a word in this relative path suggests a backup.

    >>> is_backup("old/01.py"), is_backup("01-Copy1.ipynb"), is_backup("goldberg.py")
    (True, True, False)
    """
    return not BACKUP_WORDS.isdisjoint(re.findall("[a-z]+", path.lower()))
