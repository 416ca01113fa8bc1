"""Speaks Seaworthy's node protocol, version 1. It needs no changes: write a `Node`, and pass it to `serve`.

`seaworthy manual node-protocol` lists the fields of every event and action.
"""

from __future__ import annotations

import json
import sys
import traceback
from collections.abc import Callable, Iterable
from typing import Any, Protocol

# An event, message, entry, snapshot or configuration.
Json = dict[str, Any]


class Host:
    """The server around one node. Calls take effect in their order.

    Arguments are encoded at the end of the event, so pass a copy of a list that changes before then.
    """

    def __init__(self) -> None:
        self.now = 0  # The node's clock in nanoseconds.
        self.actions: list[Json] = []
        self._writes = 0

    def act(self, action: str, /, **fields: Any) -> None:
        """Performs any action of the protocol, such as `act("serve_read", read=1, index=7)`."""
        self.actions.append({action: fields})

    def send(self, to: int, message: Json) -> None:
        """Sends a message. The checks read `type` and the fields of that type; the receiver gets all fields."""
        self.actions.append({"send": {"to": to, "message": message}})

    def persist(self, **fields: Any) -> int:
        """Begins a write, such as of `term` and `vote`, or of `first` and `entries`. Returns its number in `durable`."""
        self.actions.append({"persist": fields})
        self._writes += 1
        return self._writes

    def role(self, role: str, term: int) -> None:
        """Reports a new role, or a new election: `follower`, `pre_candidate`, `candidate` or `leader`."""
        self.act("role", role=role, term=term)

    def apply(self, index: int, entry: Json) -> None:
        """Hands a committed entry to the state machine. Apply every entry in order, and again after each start."""
        self.act("apply", index=index, entry=entry)

    def accept(self, index: int, term: int) -> None:
        """Answers the current proposal or change: it is in the leader's log."""
        self.act("accept", index=index, term=term)

    def refuse(self, reason: str, **fields: Any) -> None:
        """Answers the current request: it has no effect. For example, `refuse("not_leader", leader=2)`."""
        self.act("refuse", reason=reason, **fields)

    def set_timer(self, timer: str, min_ns: int, max_ns: int) -> None:
        """Starts the timer `election`, `heartbeat` or `batch`, with a delay that Seaworthy draws from the range."""
        self.act("set_timer", timer=timer, min_ns=min_ns, max_ns=max_ns)


class Node(Protocol):
    """One node, from its start to its crash. Nodes share nothing: one process runs all nodes of many runs."""

    def handle(self, event: Json) -> None:
        """Handles an event other than `start`. Ignore those that you have no use for."""

    def leader(self) -> int | None:
        """Returns the leader that this node knows of, which may be itself."""


def serve(
    start: Callable[[Json, Host], Node],
    name: str,
    version: str,
    *,
    features: Iterable[str] = (),
    differences: Iterable[str] = (),
    conventions: Iterable[str] = (),
) -> None:
    """Answers events until the input ends. `start` makes a node from the event `start` and its host.

    An exception crashes only its node, and fails the run. `print` writes to standard error from now on.
    """
    hello = {
        "protocol": 1,
        "name": name,
        "version": version,
        "features": list(features),
        "differences": list(differences),
        "conventions": list(conventions),
    }
    output, sys.stdout = sys.stdout.buffer, sys.stderr
    decode, encode = json.JSONDecoder().raw_decode, json.JSONEncoder(separators=(",", ":")).encode
    slots: dict[int, tuple[Node, Host]] = {}

    def answer(event: Json) -> Json:
        if event["event"] == "hello":
            return hello
        if event["event"] == "start":
            host = Host()
            host.now = event["now"]
            node = start(event, host)
            slots[event["slot"]] = node, host
        else:
            node, host = slots[event["slot"]]
            host.now = event["now"]
            node.handle(event)
        leader = node.leader()
        actions, host.actions = host.actions, []
        return {"actions": actions, "leader": leader}

    for line in sys.stdin.buffer:
        try:
            text = encode(answer(decode(line.decode())[0]))
        except Exception as error:  # noqa: BLE001 - any failure of a node is a finding.
            traceback.print_exc()
            # Failures are grouped by this text. The source tells bare assertions apart, and survives edits above it.
            place = traceback.extract_tb(error.__traceback__)[-1]
            text = encode({"panic": f"{error!r} in {place.name}: {place.line}"})
        output.write(text.encode() + b"\n")
        output.flush()
