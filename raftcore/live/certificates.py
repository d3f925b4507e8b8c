"""Makes the certificates of a cluster that uses TCP.

The authority's private key is discarded, so nobody can issue further certificates.
"""

from collections.abc import Iterable

import trustme

from raftcore.live.addresses import AUTHORITY_FILE, CLIENT
from raftcore.vocabulary.basic_types import ServerId


def certificate_files(servers: Iterable[ServerId]) -> dict[str, bytes]:
    """Create the files, by name: the authority's certificate, each server's, and the clients'."""
    authority = trustme.CA()
    files = {AUTHORITY_FILE: authority.cert_pem.bytes()}
    for name in (*servers, CLIENT):
        files[f"{name}.pem"] = authority.issue_cert(name).private_key_and_cert_chain_pem.bytes()
    return files
