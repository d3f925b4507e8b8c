"""The modules of the public interface, as docs/develop/packages.md lists them."""

PACKAGES = (
    "actions",
    "consensus",
    "checks",
    "fuzz",
    "modelcheck",
    "bugs",
    "study",
    "live",
    "course",
    "nodes",
    "conformance",
)
PAPERS = ("raft_paper", "thesis", "refloated", "lease_guard", "partial_connectivity")
PUBLIC = (
    "raftcore",
    *(f"raftcore.{name}" for name in PACKAGES),
    *(f"raftcore.study.{name}" for name in PAPERS),
    "widgets",
    "widgets.figures",
    "widgets.course",
)
