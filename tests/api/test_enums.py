"""A member of an enum equals the text that a table has for it."""

from enum import Enum, StrEnum
from importlib import import_module

import pytest
from helpers.needs import needs_posix
from helpers.public_modules import PUBLIC

from raftcore import Cluster, Config, ConfigError, ReadMode, Role
from raftcore.consensus import Reason


@needs_posix("raftcore.live")
def test_all_public_enums_are_text():
    modules = map(import_module, PUBLIC)
    values = [getattr(module, name) for module in modules for name in module.__all__]
    enums = [value for value in values if isinstance(value, type) and issubclass(value, Enum)]
    assert Role in enums
    assert [enum for enum in enums if not issubclass(enum, StrEnum)] == []


def test_views_and_tables_take_the_member_and_its_text_alike():
    cluster = Cluster(size=3)
    leader = cluster.run_until_elected()
    cluster.client().get("x", mode=ReadMode.READ_INDEX)
    server = cluster.view.servers[leader]
    assert server.role == "leader"
    assert "replicate" in [progress.state for progress in server.progress.values()]

    cluster.isolate(leader)
    cluster.run_for(100)
    run = cluster.recording
    for column, member, text in [
        (run.servers["role"], Role.LEADER, "leader"),
        (run.servers_at(cluster.now_ms)["role"], Role.LEADER, "leader"),
        (run.messages["reason"], Reason.LINK_CUT, "link cut"),
        (run.events["what"], ReadMode.READ_INDEX, "read index"),
    ]:
        assert (column == member).sum() == column.isin([member]).sum() == (column == text).sum() > 0


def test_a_setting_takes_the_text_of_a_member():
    assert Config(reads="lease").reads is ReadMode.LEASE
    assert "ReadMode.LEASE" in repr(Config(reads="lease"))
    with pytest.raises(ConfigError, match="'read index'"):
        Config(reads="index")
