"""The words that users bring from Redis, etcd, simpy, pandas, Jepsen and the paper, and ours.

These are hints for error messages, not aliases. `advice.py` ignores case, plurals and filler words,
so one spelling of a word is enough. The tests run every call in this file.
"""

FILLER_WORDS = frozenset(
    "all at by count current enable for get in is list ms n num of s sec second set to use".split()  # noqa: SIM905
)
"""Words that don't tell names apart, as in `get_leader`, `num_clients` and `delay_ms`."""

TARGET_WORDS = frozenset({"cluster", "follower", "id", "leader", "network", "random"})
"""Words after which the first word still names the job, as in `kill_leader`."""

SYNONYMS = {
    "server": "node peer replica member host instance",
    "delay": "latency lag rtt",
    "loss": "lossy lose",
    "message": "msg rpc packet",
    "operation": "op",
    "config": "configuration setting option",
    "leader": "leadership master primary",
    "share": "ratio fraction percent",
    "rate": "probability prob",
    "run": "wait await",
}
"""Our word for other people's, in any part of a name."""

HINTS = {
    "": {
        "size": "n servers cluster_size",
        "seed": "random_state random_seed rng",
        "loss": "drop drop_rate loss_rate message_loss message_drop message_loss_rate",
        "delay_ms": "jitter network_delay message_delay min_delay max_delay delay_range",
        "heartbeat_ms": "heartbeat_interval heartbeat_period heartbeat_timeout heartbeat_tick",
        "election_timeout_ms": "election_tick election_timeout_min election_timeout_max",
        "snapshot_every": "snapshot_count snapshot_threshold snapshot_interval compaction",
        "max_entries_per_message": "batch_size max_batch batching",
        "pre_vote": "prevote",
        "sync_ms": "fsync disk_delay",
        "reads": "read_mode consistency lease lease_reads read_index linearizable_reads",
        "commands": "state_machine fsm app application",
        "limit_ms": "timeout max_time deadline within",
        "every_ms": "interval period",
        "rate": "ops_per_second requests_per_second qps rps tps throughput",
        "clients": "concurrency threads workers",
        "read_share": "write_share writes mix",
        "through": "server via target",
        "now_ms": "time clock elapsed",
        "commit_index": "committed committed_index revision",
    },
    "raftcore": {
        "raftcore.Cluster(size=5)": "raft raft_cluster simulation simulator environment network",
        'raftcore.Cluster().servers["S1"]': "Server Node RaftNode",
        'raftcore.Recording.load("run.parquet")': "load read_parquet load_recording",
        "from widgets import Lab, LivePlot": "lab live_plot widgets plot",
    },
    "widgets": {
        "widgets.Lab(cluster)": "dashboard viewer visualizer show cluster_view raft_lab",
        "widgets.LivePlot(cluster)": "plot chart",
        "from raftcore import Cluster, Recording": "cluster recording",
    },
    "Cluster": {
        'cluster.crash("S1")': "kill stop fail shutdown terminate down",
        'cluster.restart("S1")': "recover revive reboot start_server restore",
        'cluster.resume("S1")': "unpause unfreeze",
        'cluster.remove_server("S1")': "delete_server decommission",
        'cluster.pause("S1")': "freeze suspend",
        'cluster.partition({"S1", "S2"}, {"S3"})': "split split_brain create_partition",
        'cluster.isolate("S1")  # or cut("S1", "S2") for one link': "disconnect",
        'cluster.cut("S1", "S2")': "block drop_link break_link",
        "cluster.heal()": "reconnect connect unisolate unpartition rejoin repair heal_partition "
        "remove_partition",
        'cluster.set_link("S1", "S2", delay_ms=100)  # or set_config(delay_ms=100) for all': (
            "delay slow slow_link add_delay"
        ),
        "cluster.set_config(loss=0.1)": "loss message_loss drop_rate loss_rate flaky configure",
        'cluster.set_disk("S1", sync_ms=100)': "slow_disk",
        'cluster.set_clock_rate("S1", 1.1)': "skew clock_skew drift",
        "cluster.start_nemesis()": "chaos inject_fault random_faults",
        "cluster.start_workload()": "generate_load benchmark run_workload",
        "cluster.run_for(1_000)  # or run_until(condition)": "run start advance advance_time sleep "
        "tick simulate",
        "cluster.leader or cluster.run_until_elected()": "wait_for_leader run_until_leader elect",
        "cluster.run_until_elected()": "wait_for_election wait_for_new_leader",
        'cluster.client().delete("x")': "delete",
        "cluster.run_until_converged()": "settle sync wait_for_commit run_until_stable "
        "run_until_committed",
        'cluster.time_out("S1")': "campaign trigger_election start_election force_election",
        'cluster.transfer_leadership("S2")': "move_leader set_leader step_down failover",
        'cluster.take_snapshot("S1")': "compact",
        'cluster.submit("SET x 1")': "propose StartCommand execute send apply request replicate",
        'cluster.client().set("x", 1)': "set put write",
        'cluster.client().get("x")': "get read",
        "cluster.servers.to_pandas()": "status state info describe summary",
        "len(cluster.servers)": "size num_servers",
        'cluster.servers["S1"].log': "log",
        'cluster.servers["S1"].kv_store': "kv store data",
        "cluster.totals": "stats metrics",
        "cluster.fork()": "copy clone rewind",
        "raftcore.Cluster(seed=1)  # a new one": "reset",
        "cluster.violations": "check_invariants check_safety verify",
        "checks.check(checks.history(cluster))  # from raftcore import checks": "linearizable "
        "linearizability",
        "widgets.LivePlot(cluster)": "plot show draw visualize",
    },
    "Config()": {"raftcore.Cluster(size=3, seed=7)": "size seed servers"},
    "by_hand()": {
        'cluster.time_out("S1")  # afterwards, to start an election': "leader candidate",
        'raftcore.Cluster(3, logs=dict(S1="1", S2="1", S3=""), term=7, config=raftcore.FIGURE_2)': (
            "config term seed"
        ),
    },
    "cluster()": {
        "raftcore.Cluster(fast_backtracking=False)  # your own; a recipe's settings are fixed": (
            "config fast_backtracking no_op pre_vote rules"
        )
    },
    "cut()": {'cluster.set_link("S1", "S2", up=False)': "one_way directed bidirectional"},
    "crash()": {'cluster.crash("S1")': "server name id"},
    "restart()": {
        'cluster.restart("S1")': "server name id",
        'cluster.wipe("S1")  # while it is down': "wipe",
    },
    "partition()": {'cluster.partition({"S1", "S2"}, {"S3"})': "groups servers minority majority"},
    "client()": {
        "raftcore.Cluster(client_limit_ms=500)  # or client_retry_ms": "timeout limit retry"
    },
    "set()": {'client.cas("x", None, 1)  # only if x is absent': "nx"},
    "set_link()": {'cluster.cut("S1", "S2")  # or set each direction': "both bidirectional"},
    "start_workload()": {"cluster.run_for(1_000)  # after it": "duration time"},
    "Servers": {'cluster.servers["S1"]': "S1 S2 S3 S4 S5"},
    "ServerState": {
        "server.role": "state status leader follower candidate",
        "server.alive": "up down crashed running dead",
        "server.id": "name",
        "server.log": "entries",
        "server.kv_store": "data db state_machine",
        "server.last_applied": "applied_index",
        "server.last_index": "last_log_index log_length",
        "cluster.restart(server)": "start",
    },
    "Client": {
        'client.set("x", 1)': "put write mset update",
        'client.get("x")': "read mget exists",
        'client.delete("x")': "del remove unlink",
        'client.cas("x", 1, 2)': "compare_and_swap compare_and_set txn setnx",
        'client.run("SET x 1")': "execute execute_command send request",
        'raftcore.Cluster(commands=[incr]).client().call("incr", "n")  # incr is your function': (
            "incr decr increment incrby lpush rpush hset sadd expire lock"
        ),
        'cluster.servers["S1"].kv_store  # one copy, which may be stale': (
            "keys scan range prefix items"
        ),
    },
    "ClientOperation": {
        "cluster.run_until(operation.done)": "wait",
        "operation.result()": "value get response reply",
        "operation.outcome": "status ok success committed",
    },
    "Recording": {
        'cluster.recording.save("run.parquet")': "to_parquet to_json export dump write",
        'raftcore.Recording.load("run.parquet")': "read read_parquet from_parquet open",
        "cluster.recording.events  # or another table": "df dataframe pandas frame head",
        "cluster.recording.operations": "history requests commands",
        "cluster.recording.faults": "crashes partitions failures",
        "cluster.recording.leaderships": "terms leader_changes",
        "cluster.totals": "summary describe stats",
        "cluster.recording.entries": "commits",
        'cluster.recording.messages.dropna(subset="vote")': "votes voters ballots",
        "cluster.recording.progress": "next_index match_index",
        "figures.timeline(cluster.recording)  # from widgets import figures": "plot timeline",
        "widgets.Replay(cluster.recording)": "replay play show",
        "study.availability(cluster.recording)  # from raftcore import study": "availability",
        "study.throughput(cluster.recording)  # from raftcore import study": "throughput",
        "study.client_latency(cluster.recording)  # from raftcore import study": "latency",
        "study.commit_latency(cluster.recording)  # from raftcore import study": "commit_latency",
    },
    "Lab": {
        "lab.play()": "start resume",
        "lab.pause()": "stop",
        "lab.shown_ms = 0": "seek rewind goto jump",
        "lab.dock()": "display render",
        "lab.picture()": "screenshot savefig",
    },
    "Lab()": {"widgets.Lab(cluster).speed = 1": "speed"},
}
"""By module, class or function: the call that does the job, and the names that users try for it.

The hints under "" are names of ours, and apply wherever that name exists.
"""

NEIGHBOURS = {
    "Cluster": {
        "Config": "cluster.config.{}",
        "ServerState": 'cluster.servers["S1"].{}',
        "Recording": "cluster.recording.{}",
        "Client": "cluster.client().{}",
    },
    "Cluster()": {"Rules": "Cluster(rules=Rules({}=…))"},
    "Servers": {"Cluster": "cluster.{}"},
    "ServerState": {"Cluster": "cluster.{}"},
    "Client": {"Cluster": "cluster.{}"},
    "Lab": {"Cluster": "lab.cluster.{}"},
}
"""Where else to look for a name: the classes, and how to reach their members."""

MAIN_NAMES = {
    "Cluster": "client, servers, leader, run_for, crash, restart, partition, heal, recording",
    "Cluster()": "size, seed, rules, commands, election_timeout_ms, heartbeat_ms, delay_ms, loss",
    "by_hand()": "logs, senders, rules, no_op, client_sessions, fast_backtracking",
}
"""What to offer when nothing fits, and there are too many names to list."""
