"""Makes the certificates of a cluster that uses TCP.

The key of their authority is not kept, so nobody can make more.
"""

from collections.abc import Iterable

import trustme

from raftcore.live.addresses import AUTHORITY_FILE, CLIENT
from raftcore.vocabulary.basic_types import ServerId


def certificate_files(servers: Iterable[ServerId]) -> dict[str, bytes]:
    """The authority's certificate, and one with its private key for each server and for clients."""
    authority = trustme.CA()
    files = {AUTHORITY_FILE: authority.cert_pem.bytes()}
    for name in (*servers, CLIENT):
        files[f"{name}.pem"] = authority.issue_cert(name).private_key_and_cert_chain_pem.bytes()
    return files
