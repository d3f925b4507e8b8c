"""What public methods return or raise, and the values of public attributes."""

from collections.abc import Sequence
from contextlib import closing
from copy import deepcopy

from helpers.public_interface import own_members
from helpers.public_modules import resolve

import widgets
from promise import application
from promise.facts import Facts, lines, outcome, run_summary, script_facts, summary
from promise.runs import common_names, eventful_run
from raftcore import FIGURE_2, Cluster, Rules, consensus
from widgets.course import Challenge

ONLY_PRESENCE = ("sentence", "headline", "notice", "halted", "evidence", "view")
"""These change with wording or a new kind of event, so only whether they are empty is recorded."""

COMMAND_TEXTS = r"""
    SET a 12
    set a -0.5
    SET a true
    SET a null
    CAS a ABSENT 0
    CAS a null 1
    CAS a 1.0 2
    CAS a "1" 2
    SET a True
    SET a 3.10
    SET a 007
    SET a 1e3
    SET a NaN
    SET a "12"
    SET a ""
    SET   a   'Mary Ann'
    SET a "x\ny"
    SET a Tromsø
    SET a {"y": 1, "x": 2}
    CAS a {"x": 2, "y": 1} [1, "b"]
    APPEND a 2
    SET A 1
    SET "b c" 1
    GET a
    DELETE a
    delete a
    get a
    CAS a ABSENT 1
    ADD a
    add a 2
    ADD a -1
    ADD a x
    STAMP 1 true 7 b
    TAKE missing
    WIPE
    APPEND a 1
    SET a
    SET a "open
    SET a [1,
    JUMP a
"""

CALLS = """
    cluster.leader, cluster.followers, cluster.server_ids, cluster.now_ms, cluster.checks
    cluster.step(), cluster.now_ms
    cluster.run_until_elected(limit_ms=1)
    cluster.run_until_elected(), cluster.followers, cluster.now_ms
    cluster.run_until_elected(limit_ms=50)
    client.id, client.now_ms, client.random.random(), cluster.client("C2").random.random()
    client.get("a"), client.get("a", 7), client.set("a", None), client.get("a", 7)
    client.cas("a", None, 1), client.cas("b", None, 1), client.cas("a", True, 2)
    client.append("a", "x"), client.delete("a"), client.delete("a")
    [(client.get("b", mode=mode), client.now_ms) for mode in ("log", "stale", None)]
    client.get("b", mode="lease")
    client.run("GET b", through=cluster.followers[0]), client.sleep(12.5), client.now_ms
    client.call("add", "n", amount=3), client.call("STAMP", 1)
    client.call("add", "n", "3")
    client.set("a", (1, 2))
    client.set("a", float("nan"))
    client.set("k" * 256, "v" * (2**20 - 2)), client.delete("k" * 256)
    client.set("a", 10**3999), client.run("SET a " + "[" * 50 + "]" * 50)
    (operation := cluster.submit("APPEND c d")).done(), operation.outcome
    operation.result(), operation.done(), operation.outcome, cluster.now_ms
    cluster.submit("CAS c 1 2").result()
    cluster.run_until(lambda run: run.now_ms > 2000), cluster.now_ms
    cluster.run_until(lambda: True), cluster.now_ms
    cluster.run_until(lambda: False, limit_ms=30)
    cluster.now_ms, cluster.run_for(0), cluster.run_to(2200), cluster.now_ms
    cluster.run_to(1)
    cluster.run_for(-1)
    cluster.crash("S9")
    cluster.servers["S9"]
    cluster.servers.get("S9"), list(cluster.servers), "S1" in cluster.servers
    cluster.restart("S1")
    cluster.resume("S1")
    cluster.drop_message(10**6)
    cluster.run_until_finished("C999")
    cluster.set_config(loss=2)
    len(log := cluster.servers["S1"].log), log[1], log[-1], list(log[2:4])
    log[0]
    log[999]
    cluster.add_server(), cluster.run_for(400), cluster.create_server(), cluster.server_ids
    cluster.set_config(heartbeat_ms=40), cluster.config, cluster.recording.config
    cluster.recording.now_ms, cluster.recording.server_ids, cluster.scenario.config
    len(cluster.scenario.until(2200).actions), len(cluster.scenario.until(2200, 2).actions)
    run_summary(cluster.fork()), run_summary(cluster.fork(2200)), run_summary(cluster.fork(0))
    cluster.crash(*cluster.server_ids), cluster.leader, cluster.followers
    cluster.run_until(lambda: cluster.now_ms > 2803), cluster.now_ms
    client.set("a", 1)
    client.get("a")
    run_summary(cluster)
    Cluster.from_scenario(Scenario(size=3, seed=2)).now_ms
    Cluster(size=9).server_ids, Cluster(logs={"S1": "1", "S2": "1 3"}).server_ids
    Cluster(size=0)
    Cluster(seed=2**255, term=10**9).run_until_elected()
    Cluster(trace=False, checks=False).run_until_elected()
    Cluster(config=PRODUCTION, pre_vote=False).config
    Config(heartbeat_ms=149, loss=1, delay_ms=(0, 0), max_clock_drift=0)
    Config(heartbeat_ms=150)
    Config(los=0.1)
    Recording.load("missing.parquet")
    Scenario.from_json("{}")
    RequestVote(1, "S1", 2, 3).replace(term=4)
"""

RULE_CALLS = """
    [me.log.term_at(index) for index in range(5)], me.log.last_index, me.log.last_term
    me.log.term_at(9)
    me.log.has(0, 0), me.log.has(2, 1), me.log.has(2, 2), me.log.has(9, 1)
    [me.log.is_ahead_of(index, term) for index in (3, 4, 5) for term in (2, 3, 4)]
    me.configuration.voters, me.configuration.next_voters, me.configuration.all_voters
    me.configuration.voter_groups, me.peers
    is_quorum(me.configuration, {"S1", "S2", "S9"}), me.is_quorum({"S1", "S2", "S3"})
    (progress := me.progress["S2"]).next_index, progress.match_index
    progress.update_match(3, 0), progress.update_match(1, 0)
    progress.next_index, progress.match_index
    me.leader_state.round, list(me.leader_state.early_reads)
    me.commit_to(2), me.commit_to(1), me.commit_index
    me.step_down(), me.role, me.current_term, me.voted_for, me.leader_id, me.leader_state
    me.become_follower(7), me.role, me.current_term, me.voted_for, me.votes
    me.vote_for("S2"), me.voted_for, me.follow("S2"), me.leader_id
    me.log.merge(2, (Entry(2, None),)), me.log.last_index
    me.log.merge(2, (Entry(5, None),)), me.log.last_index
    me.log.replace_from(3, (Entry(6, None), Entry(7, None))), me.log.last_index
    me.become_candidate(), me.role, me.current_term, me.voted_for, me.votes, me.leader_id
"""

LAB_CALLS = """
    lab.cluster is cluster, lab.run is cluster, len(lab.runs), lab.is_closed
    lab.show(cluster, 100, playing=False), lab.shown_ms, lab.leader, lab.playing
    lab.compare(fork := cluster.fork()), len(lab.runs)
    lab.play(), lab.playing, lab.pause(), lab.playing
    lab.close(), lab.is_closed
"""


def call_facts() -> Facts:
    with Cluster(3, commands=application.COMMANDS) as cluster:
        for text in lines(COMMAND_TEXTS):
            names = {"client": cluster.client(), "text": text}
            yield f"{text}, and then GET a", outcome("client.run(text), client.get('a')", names)
        yield "all typed commands", run_summary(cluster)
    with Cluster(3, commands=application.COMMANDS) as cluster:
        names = {"cluster": cluster, "client": cluster.client(), "run_summary": run_summary}
        yield from script_facts("call", CALLS, common_names() | names)


def attribute_facts(path: str, objects: Sequence[object]) -> Facts:
    assert objects, path
    for name in own_members(resolve(path)):
        values = [getattr(each, name) for each in objects]
        if not callable(values[0]):
            yield f"{path}.{name}", summary(map(bool, values) if name in ONLY_PRESENCE else values)


def member_facts() -> Facts:
    with eventful_run(FIGURE_2) as cluster, cluster.fork(1_200) as fork:
        texts = ("SET a 1", "GET a", "CAS a 2 3", "ADD n 2", "ADD n -1", "DELETE a")
        operations = [fork.submit(text, client="C2") for text in texts]
        fork.run_for(1_500)
        fork.crash(fork.followers[0])
        operations += [fork.submit("SET b 1"), fork.submit("GET b")]
        servers = [*cluster.servers.values(), *fork.servers.values()]
        entries = [entry for server in servers for entry in server.log]
        yield from attribute_facts("raftcore.ClientOperation", operations)
        yield from attribute_facts("raftcore.ServerState", servers)
        yield from attribute_facts("raftcore.LogEntry", entries)
        yield from attribute_facts("raftcore.checks.Violation", [*cluster.violations, *lost_data()])
    yield from rule_facts()
    yield from widget_facts()


def lost_data() -> Sequence[object]:
    """The violations in a run whose disks lose committed entries."""
    with Cluster(3) as cluster:
        for server in cluster.server_ids:
            cluster.set_disk(server, loses_writes=True)
        cluster.client().set("a", 1)
        cluster.crash(*cluster.server_ids)
        cluster.restart(*cluster.server_ids)
        cluster.client("C2").set("a", 2)
        return cluster.violations


def rule_facts() -> Facts:
    states = []

    def advance_commit_index(me):
        states.append(deepcopy(me))

    rules = Rules(advance_commit_index=advance_commit_index)
    with Cluster(4, rules=rules, logs={"S1": "1 1 2"}) as cluster:
        cluster.time_out("S1")
        cluster.run_until(lambda: states)
    names = common_names() | {"me": states[0], "is_quorum": consensus.is_quorum}
    for name in ("id", "last_applied", "max_timeout_ms", "now_ms", "synced_index", "votes"):
        yield f"me.{name}", getattr(states[0], name)
    yield from script_facts("rule", RULE_CALLS, names)
    for reason in consensus.Reason:
        reply = consensus.ClientReply("C1", 1, "S1", ok=False, reason=reason)
        yield f"is_answer and is_unknown after {reason.name}", (reply.is_answer, reply.is_unknown)


def widget_facts() -> Facts:
    with Cluster(3) as cluster:
        cluster.client().set("a", 1)
        yield from attribute_facts("raftcore.Scenario", [cluster.scenario])
        states = []

        def keep_state(state):
            states.append(state)
            return {"servers": len(state.servers)}

        with closing(widgets.LivePlot(cluster, keep_state)) as plot:
            yield "columns of a function's plot", "servers" in plot.data
        yield from attribute_facts("raftcore.ClusterState", states[-1:])
        with closing(widgets.Lab(cluster, playing=False)) as lab:
            yield from attribute_facts("widgets.Lab", [lab])
            yield from script_facts("lab", LAB_CALLS, {"lab": lab, "cluster": cluster})
    with Cluster(3) as cluster, closing(widgets.PlaybackBar(cluster)) as bar:
        yield "a new PlaybackBar", {"playing": bar.playing, "speed": bar.speed}
    for arguments in ({}, {"seed": 4}, {"student": "ada"}):
        with closing(Challenge("Two leaders", **arguments)) as lab:
            facts = {"playing": lab.playing, "speed": lab.speed, "seed": lab.cluster.scenario.seed}
            yield f"a Challenge with {arguments}", facts
