"""A live cluster gives values back equal and of the same type."""

import json

from helpers.client_kinds import Program, swapping_after, use_every_member, writes
from helpers.strategies import json_values
from helpers.waiting import run_async
from hypothesis import example, given, settings
from hypothesis import strategies as st

from raftcore.live import LiveClient, LiveCluster


def test_every_reader_gets_what_every_writer_wrote(cluster: LiveCluster):
    async def write_and_read(value: object) -> None:
        async with LiveClient(cluster.data) as client:
            await client.set("set", value)
            await client.run(f"SET typed {json.dumps([value])}")
            await client.delete("cas")
            assert await client.cas("cas", None, value)
            for key, written in {"set": value, "typed": [value], "cas": value}.items():
                assert repr(await client.get(key, "absent")) == repr(written)
                assert repr(await client.run(f"GET {key}")) == repr(written)
                assert repr(await anext(client.watch(key))) == repr(written)

    @settings(max_examples=15)
    @given(json_values)
    def check(value: object) -> None:
        run_async(write_and_read(value))

    check()


async def run_live(cluster: LiveCluster, program: Program) -> None:
    async with LiveClient(cluster.data) as client:
        await program(client)


def test_results_and_errors_are_those_of_the_other_clients(cluster: LiveCluster):
    run_async(run_live(cluster, use_every_member))


def test_cas_accepts_what_get_returned(cluster: LiveCluster):
    @settings(max_examples=15)
    @given(st.lists(writes, max_size=3))
    @example([("set", "x", None)])
    def check(calls) -> None:
        run_async(run_live(cluster, swapping_after(calls)))

    check()
