"""After a heal, a client whose reply is lost must get its answer by a retry (§8, thesis 6.3)."""

import re

import pytest

from raftcore import Config, Rules
from raftcore.bugs.availability import ignore_repeated_request, refuse_repeated_command
from raftcore.fuzz.liveness.liveness_after_heal import why_not_live_after_heal
from tests.helpers.led_clusters import led


@pytest.mark.parametrize(
    "config",
    [
        Config(),
        Config(client_retry_ms=60),
        Config(delay_ms=(55, 65)),
        Config(client_limit_ms=1e9),
    ],
)
def test_a_retry_must_be_answered_after_a_heal(config: Config) -> None:
    not_live = why_not_live_after_heal(
        led(3, config=config, rules=Rules(answer_client_request=ignore_repeated_request))
    )
    assert not_live is not None
    assert re.search("healed.*one reply was lost", not_live.sentence)


@pytest.mark.parametrize("retry_ms, limit_ms", [(300, 150), (300, 320), (300, 500), (1e5, 1e6)])
def test_a_client_need_not_retry_in_time(retry_ms: float, limit_ms: float) -> None:
    cluster = led(config=Config(client_retry_ms=retry_ms, client_limit_ms=limit_ms))
    assert why_not_live_after_heal(cluster) is None
    assert cluster.now_ms < 10_000


def test_a_retry_must_not_be_refused_while_its_session_lasts() -> None:
    not_live = why_not_live_after_heal(
        led(3, rules=Rules(answer_repeated_command=refuse_repeated_command))
    )
    assert not_live is not None
    assert re.search("retry of C9 .*refused.*session", not_live.sentence)


def test_a_retry_may_be_refused_after_its_session_has_expired() -> None:
    cluster = led(3, config=Config(session_timeout_ms=2_000, client_retry_ms=3_000))
    assert why_not_live_after_heal(cluster) is None
    last = cluster.view.completed[-1]
    assert last.ok is None
    assert last.latency_ms < cluster.config.client_limit_ms
