"""A name that a guide once used still works, with a warning."""

import pytest

from raftcore import course, staging


def test_led_cluster_warns_at_the_users_line_and_still_gives_the_same_runs():
    with pytest.warns(DeprecationWarning, match="cluster_with_leader") as caught:
        from raftcore.course import led_cluster  # noqa: PLC0415

    assert {warning.filename for warning in caught} == {__file__}
    assert led_cluster is staging.led_cluster
    assert "led_cluster" not in dir(course)
