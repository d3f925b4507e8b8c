"""The next-state relation of a model: the steps that are enabled in a state, and their results.

Server states, packets and ghost states are passed as their numbers in the Interner. A `server`
argument is a position in `ModelState.servers`.

A ghost state is what the invariants remember of the past, such as who has voted for whom. A
transition is one server's response to one stimulus, whatever the rest of the state is.
"""

from collections.abc import Iterable
from typing import NamedTuple

from raftcore.consensus.node_io import DeadlineReached
from raftcore.modelcheck import model_invariants, server_state_checks
from raftcore.modelcheck.bounds import Bounds, Budget
from raftcore.modelcheck.canonical import Interner, canonicalize
from raftcore.modelcheck.model_invariants import BrokenInvariant, GhostState
from raftcore.modelcheck.state import (
    CRASH,
    DELIVER,
    DROP,
    DUPLICATE,
    REQUEST,
    RESTART,
    SEND_HEARTBEATS,
    SYNC,
    TIME_OUT,
    Choice,
    ModelState,
)
from raftcore.modelcheck.transitions import Transition, TransitionTable
from raftcore.vocabulary.commands import Set
from raftcore.vocabulary.membership import Configuration
from raftcore.vocabulary.messages import ClientRequest


class Successor(NamedTuple):
    """The result of a step.

    `transition` is None if no server took part, as when a packet is lost. `broken` is the
    invariant that the step violates, or None.
    """

    state: ModelState
    transition: Transition | None
    broken: BrokenInvariant | None


class RequiredChecks(NamedTuple):
    """The checks that a transition requires.

    `broken` is the invariant that the transition violates in any state, or None. Each other field
    says whether the check of that name must run. Those checks also depend on the other servers or
    on the ghost state, so their results can't be stored here.
    """

    broken: BrokenInvariant | None
    ghost_state: bool
    log_matching: bool
    committed_is_durable: bool
    answered_rounds: bool


class Model:
    """The model for these bounds.

    Every result is cached, since the same transitions occur in many states.
    """

    def __init__(
        self, bounds: Bounds, transition_table: type[TransitionTable] = TransitionTable
    ) -> None:
        self.bounds = bounds
        self.interner = Interner()
        self.transitions = transition_table(bounds, self.interner)
        self.ghost_states: dict[int, GhostState] = {}
        self._voters = Configuration(voters=bounds.server_ids)
        self._places = {name: place for place, name in enumerate(bounds.server_ids)}
        self._checks_by_transition: dict[int, RequiredChecks] = {}
        self._ghost_updates: dict[tuple[int, int], tuple[int, BrokenInvariant | None]] = {}
        self._log_matching: dict[tuple[int, int], BrokenInvariant | None] = {}
        self._match_indexes: dict[tuple[int, int], BrokenInvariant | None] = {}
        self._deliveries: dict[tuple[int, int, int], int] = {}
        self._answered_rounds: dict[tuple[int, int], BrokenInvariant | None] = {}
        self.initial_state = ModelState(
            tuple(start.after_id for start in self.transitions.first_starts),
            (),
            self._ghost_state_id(GhostState()),
            Budget.full(bounds),
        )

    # ---- steps

    def enabled(self, state: ModelState) -> list[Choice]:
        """All steps that are possible in this state, always in the same order.

        While a disk syncs, packets to its server cannot be delivered, as if they were delayed.
        """
        budget = state.budget
        server_states = self.transitions.states
        max_term = self.bounds.terms
        choices: list[Choice] = []
        unavailable_servers = []
        for place, state_id in enumerate(state.servers):
            server_state = server_states[state_id]
            if server_state.replay_key is None:  # the server is down
                unavailable_servers.append(server_state.server)
                choices.append((RESTART, place))
                continue
            if server_state.is_syncing:
                unavailable_servers.append(server_state.server)
                choices.append((SYNC, place))
            elif server_state.is_leader:
                if budget.commands:
                    choices.append((REQUEST, place))
                if budget.heartbeats:
                    choices.append((SEND_HEARTBEATS, place))
            elif server_state.current_term < max_term:
                choices.append((TIME_OUT, place))
            if budget.crashes:
                choices.append((CRASH, place))
        messages = state.messages
        packets = self.transitions.packets
        for place, packet in enumerate(messages):
            if packet in messages[:place]:  # an identical packet is in flight too
                continue
            if not unavailable_servers or packets[packet].target not in unavailable_servers:
                choices.append((DELIVER, place))
            if budget.losses:
                choices.append((DROP, place))
            if budget.duplications:
                choices.append((DUPLICATE, place))
        return choices

    def next_request(self, state: ModelState) -> ClientRequest:
        """The request of the next client."""
        number = self.bounds.commands - state.budget.commands + 1
        return ClientRequest(f"C{number}", 1, Set("x", str(number)))

    def state_at(self, path: Iterable[int]) -> ModelState:
        state = self.initial_state
        for index in path:
            state = self.successor(state, self.enabled(state)[index]).state
        return state

    def successor(self, state: ModelState, choice: Choice) -> Successor:
        kind, place = choice
        servers, messages, ghost_state, budget = state
        if kind == DELIVER:
            packet_id = messages[place]
            packet = self.transitions.packets[packet_id]
            server = self._places[packet.target]
            messages = messages[:place] + messages[place + 1 :]
            if packet.round:  # the ghost state remembers which heartbeat rounds were delivered
                state = ModelState(
                    servers,
                    state.messages,
                    self._record_delivery(ghost_state, packet_id, servers[server]),
                    budget,
                )
            return self._successor(
                state,
                server,
                self.transitions.transition(servers[server], packet_id),
                messages,
                budget,
            )
        if kind == DROP:
            messages = messages[:place] + messages[place + 1 :]
            budget = budget._replace(losses=budget.losses - 1)
            return Successor(ModelState(servers, messages, ghost_state, budget), None, None)
        if kind == DUPLICATE:
            messages = (*messages, messages[place])
            budget = budget._replace(duplications=budget.duplications - 1)
            return Successor(ModelState(servers, messages, ghost_state, budget), None, None)
        return self._act(state, kind, place)

    def _act(self, state: ModelState, kind: str, server: int) -> Successor:
        budget = state.budget
        state_id = state.servers[server]
        if kind == REQUEST:
            request = self.next_request(state)
            transition = self.transitions.transition(state_id, request)
            budget = budget._replace(commands=budget.commands - 1)
            return self._successor(state, server, transition, state.messages, budget)
        if kind == SEND_HEARTBEATS:
            budget = budget._replace(heartbeats=budget.heartbeats - 1)
        elif kind == CRASH:
            budget = budget._replace(crashes=budget.crashes - 1)
        # A server has one deadline: for heartbeats if it leads, and otherwise for an election.
        stimulus = DeadlineReached() if kind in (SEND_HEARTBEATS, TIME_OUT) else kind
        transition = self.transitions.transition(state_id, stimulus)
        return self._successor(state, server, transition, state.messages, budget)

    def _successor(
        self,
        state: ModelState,
        server: int,
        transition: Transition,
        messages: tuple[int, ...],
        budget: Budget,
    ) -> Successor:
        servers = state.servers
        state_id = transition.after_id
        if state_id != servers[server]:
            servers = (*servers[:server], state_id, *servers[server + 1 :])
        ghost_state, broken = self._check(state, server, transition, servers)
        return Successor(
            ModelState(servers, messages + transition.sent, ghost_state, budget), transition, broken
        )

    # ---- invariants

    def _check(
        self, state: ModelState, server: int, transition: Transition, servers: tuple[int, ...]
    ) -> tuple[int, BrokenInvariant | None]:
        required = self._checks_by_transition.get(transition.id)
        if required is None:
            required = self._required_checks(transition)
        ghost_state = state.ghost_state
        broken = required.broken
        if broken is None and required.ghost_state:
            ghost_state, broken = self._update_ghost_state(ghost_state, transition)
        if broken is None and required.log_matching:
            broken = self._check_log_matching(server, servers)
        if broken is None and transition.after_id != state.servers[server]:
            broken = self._check_match_indexes(server, servers)
        if broken is None and required.answered_rounds:
            broken = self._check_answered_rounds(ghost_state, transition.after_id)
        if broken is None and required.committed_is_durable:
            broken = model_invariants.check_committed_is_durable(
                transition,
                [self.transitions.states[state_id] for state_id in servers],
                self._voters,
            )
        return ghost_state, broken

    def _required_checks(self, transition: Transition) -> RequiredChecks:
        before = transition.before
        after = transition.after
        commits = after.is_leader and after.commit_index > before.commit_index
        # `answered` has a heartbeat round for the leader itself, and for each follower that replied
        counts_rounds = after.notes is not None and len(after.notes.answered) > 1
        broken = model_invariants.check_transition(transition)
        if broken is None:
            broken = server_state_checks.check_own_state(transition)
        required = RequiredChecks(
            broken=broken,
            ghost_state=model_invariants.changes_ghost_state(transition),
            log_matching=before.log_id != after.log_id,
            committed_is_durable=commits,
            answered_rounds=counts_rounds,
        )
        self._checks_by_transition[transition.id] = required
        return required

    def _update_ghost_state(
        self, ghost_state: int, transition: Transition
    ) -> tuple[int, BrokenInvariant | None]:
        update = self._ghost_updates.get((ghost_state, transition.id))
        if update is None:
            new_ghost_state, broken = model_invariants.update_ghost_state(
                self.ghost_states[ghost_state], transition
            )
            update = self._ghost_state_id(new_ghost_state), broken
            self._ghost_updates[ghost_state, transition.id] = update
        return update

    def _ghost_state_id(self, ghost_state: GhostState) -> int:
        number = self.interner.id_of(canonicalize(ghost_state))
        self.ghost_states.setdefault(number, ghost_state)
        return number

    def _check_log_matching(self, server: int, servers: tuple[int, ...]) -> BrokenInvariant | None:
        me = self.transitions.states[servers[server]]
        for state_id in servers:
            other = self.transitions.states[state_id]
            logs = me.log_id, other.log_id
            if logs not in self._log_matching:
                self._log_matching[logs] = model_invariants.check_log_matching(me, other)
            if self._log_matching[logs]:
                return self._log_matching[logs]
        return None

    def _check_match_indexes(self, server: int, servers: tuple[int, ...]) -> BrokenInvariant | None:
        """Check matchIndex in each pair of a leader and a follower that includes this server."""
        states = self.transitions.states
        verdicts = self._match_indexes
        own_state_id = servers[server]
        for leader in servers:
            if states[leader].is_leader:
                followers = servers if leader == own_state_id else (own_state_id,)
                for follower in followers:
                    pair = leader, follower
                    if pair not in verdicts:
                        verdicts[pair] = server_state_checks.check_match_index(
                            states[leader], states[follower]
                        )
                    if verdicts[pair]:
                        return verdicts[pair]
        return None

    def _record_delivery(self, ghost_state: int, packet_id: int, state_id: int) -> int:
        delivery = ghost_state, packet_id, state_id
        if delivery not in self._deliveries:
            self._deliveries[delivery] = self._ghost_state_id(
                server_state_checks.record_delivery(
                    self.ghost_states[ghost_state],
                    self.transitions.packets[packet_id],
                    self.transitions.states[state_id],
                )
            )
        return self._deliveries[delivery]

    def _check_answered_rounds(self, ghost_state: int, state_id: int) -> BrokenInvariant | None:
        """The rounds that a leader counts as answered must have been delivered."""
        key = ghost_state, state_id
        if key not in self._answered_rounds:
            self._answered_rounds[key] = server_state_checks.check_answered_rounds(
                self.ghost_states[ghost_state], self.transitions.states[state_id]
            )
        return self._answered_rounds[key]
