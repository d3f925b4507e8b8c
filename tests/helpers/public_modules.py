"""The modules of the public interface, as ARCHITECTURE.md lists them."""

PACKAGES = (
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
PUBLIC = (
    "raftcore",
    *(f"raftcore.{name}" for name in PACKAGES),
    "widgets",
    "widgets.figures",
    "widgets.course",
)
