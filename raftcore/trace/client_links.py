"""The links that a client's next command would use.

A partition cuts a client off with its region. For an unused client that happens only with its
first command, so the view's `links` do not show it yet.
"""

from msgspec.structs import replace

from raftcore.trace.view import ClusterView
from raftcore.vocabulary.basic_types import Address, ClientId, ServerId
from raftcore.vocabulary.link_state import Link
from raftcore.vocabulary.regions import unreachable_from_region


def client_links(view: ClusterView, client: ClientId) -> dict[ServerId, tuple[Link, Link]]:
    """For each server, the direction from the client and the direction back."""
    healthy_link = view.config.healthy_link

    def link(source: Address, target: Address) -> Link:
        return view.links.get((source, target), healthy_link)

    links = {server: (link(client, server), link(server, client)) for server in view.servers}
    if view.partition is None or client in view.first_command_ms:
        return links
    groups = view.partition.groups
    for server in unreachable_from_region(view.config, client, view.servers, groups, link):
        there, back = links[server]
        links[server] = replace(there, up=False), replace(back, up=False)
    return links
