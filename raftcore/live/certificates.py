"""Makes the certificates of a cluster that uses TCP.

The key of their authority is not kept, so nobody can make more.
"""

import os
from collections.abc import Iterable
from pathlib import Path

import trustme

from raftcore.live.addresses import AUTHORITY_FILE, CLIENT
from raftcore.vocabulary.basic_types import ServerId


def write_certificates(folder: Path, servers: Iterable[ServerId]) -> None:
    """Write the certificate of the authority, and one with its private key for each server and for
    the clients. Raises OSError.
    """
    authority = trustme.CA()
    _write(folder / AUTHORITY_FILE, authority.cert_pem.bytes())
    for name in (*servers, CLIENT):
        _write(
            folder / f"{name}.pem",
            authority.issue_cert(name).private_key_and_cert_chain_pem.bytes(),
        )


def _write(path: Path, data: bytes) -> None:
    with os.fdopen(os.open(path, os.O_WRONLY | os.O_CREAT | os.O_TRUNC, 0o600), "wb") as file:
        file.write(data)
