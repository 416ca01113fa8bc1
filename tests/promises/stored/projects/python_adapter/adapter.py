"""Connects a Raft library to Seaworthy. Replace `raft` by your library, and change the calls here to match.

Run `seaworthy check-node --node my-raft` after each change. See `seaworthy manual your-raft`.
"""

from __future__ import annotations

import raft
from seaworthy_node import Host, Json, serve


class Adapter:
    """One node, from its start to its crash. The library calls `send`, `save_vote` and the methods after them."""

    def __init__(self, start: Json, host: Host) -> None:
        self.host = host
        options = start["options"]
        config = raft.Config(
            id=start["id"],
            voters=start["configuration"]["voters"],
            election_ticks=options["election_ticks"],
            heartbeat_ticks=options["heartbeat_ticks"],
        )
        # If your library draws random numbers, give it `random.Random(start["seed"])`.
        log = [raft.Entry(entry["term"], entry.get("command")) for entry in start["entries"]]
        self.raft = raft.Raft(config, start["term"], start["vote"], log, self)

    def handle(self, event: Json) -> None:
        if event["event"] == "tick":
            self.raft.tick()
        elif event["event"] == "message":
            self.raft.receive(event["from"], event["message"])
        elif event["event"] == "propose":
            index = self.raft.propose(event["command"])
            if index is None:
                self.host.refuse("not_leader", leader=self.leader())
            else:
                self.host.accept(index, self.raft.term)

    def leader(self) -> int | None:
        return self.raft.leader

    def send(self, to: int, message: raft.Message) -> None:
        # This library's messages already have the `type` and the fields that the checks read. If yours do not, write those
        # fields here, and add your own form in a further field.
        self.host.send(to, message)

    def save_vote(self, term: int, vote: int | None) -> None:
        self.host.persist(term=term, vote=vote)

    def save_log(self, first: int, entries: list[raft.Entry]) -> None:
        self.host.persist(first=first, entries=[encode(entry) for entry in entries])

    def role_changed(self, role: str, term: int) -> None:
        self.host.role(role, term)

    def apply(self, index: int, entry: raft.Entry) -> None:
        self.host.apply(index, encode(entry))


def encode(entry: raft.Entry) -> Json:
    return {"term": entry.term, "command": entry.command}


if __name__ == "__main__":
    serve(
        Adapter,
        "my-raft",
        "0.1",
        # Add one feature at a time, such as "pre_vote" or "snapshots".
        features=["set_term"],
        # How the library works. The others are "ids_from_one", "founding_entry", "ordered_transport" and "late_answers".
        conventions=[
            "blocking_storage",  # It takes a write to be durable when the call returns.
            "ticks",  # It counts ticks, and sets no timers.
        ],
    )
