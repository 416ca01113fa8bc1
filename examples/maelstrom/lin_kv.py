"""A small Raft for Maelstrom's lin-kv workload, without persistence. It knows nothing of Seaworthy.

With the argument --truncate, it has a common bug: a late AppendEntries removes the end of its log.
"""

from __future__ import annotations

import json
import os
import random
import select
import sys
import time
from typing import Any

Body = dict[str, Any]

HEARTBEAT = 0.2
ELECTION_TIMEOUT = (1.0, 2.0)

TEMPORARILY_UNAVAILABLE = 11
KEY_DOES_NOT_EXIST = 20
PRECONDITION_FAILED = 22


class Node:
    """One node. The entry with index i is log[i], and holds its term and a client's message."""

    def __init__(self, init: Body) -> None:
        self.id: str = init["node_id"]
        self.peers: list[str] = [node for node in init["node_ids"] if node != self.id]
        self.term = 0
        self.vote: str | None = None
        self.leader: str | None = None
        self.votes: set[str] = set()
        self.log: list[Body] = [{"term": 0}]
        self.commit = 0
        self.sent: dict[str, int] = {}
        self.matched: dict[str, int] = {}
        self.values: dict[int, int] = {}
        self.deadline = 0.0
        self.restart_timer()

    def send(self, to: str, body: Body) -> None:
        print(json.dumps({"src": self.id, "dest": to, "body": body}), flush=True)

    def reply(self, request: Body, **body: object) -> None:
        self.send(request["src"], {"in_reply_to": request["body"]["msg_id"], **body})

    def restart_timer(self) -> None:
        wait = HEARTBEAT if self.leader == self.id else random.uniform(*ELECTION_TIMEOUT)
        self.deadline = time.monotonic() + wait

    def is_quorum(self, count: int) -> bool:
        return 2 * count > len(self.peers) + 1

    def on_timer(self) -> None:
        if self.leader == self.id:
            self.broadcast()
        else:
            self.follow_term(self.term + 1)
            self.vote = self.id
            for peer in self.peers:
                self.send(peer, {"type": "vote", "term": self.term, "last": self.last()})
            self.count_vote(self.id)
        self.restart_timer()

    def last(self) -> list[int]:
        return [self.log[-1]["term"], len(self.log) - 1]

    def follow_term(self, term: int) -> None:
        has_led = self.leader == self.id
        self.term, self.vote, self.leader, self.votes = term, None, None, set()
        if has_led:
            self.restart_timer()

    def on_message(self, message: Body) -> None:
        source, body = message["src"], message["body"]
        if body["type"] in ("read", "write", "cas"):
            self.on_request(body.get("forwarded", message))
            return

        if body["term"] > self.term:
            self.follow_term(body["term"])
        if body["type"] == "vote":
            self.on_vote(source, body)
        elif body["type"] == "append":
            self.on_append(source, body)
        elif body["term"] == self.term and body["type"] == "granted" and self.votes:
            self.count_vote(source)
        elif body["term"] == self.term and body["type"] == "appended" and self.leader == self.id:
            self.on_appended(source, body)

    def on_request(self, request: Body) -> None:
        if self.leader == self.id:
            self.append(request)
        elif self.leader is not None and request["dest"] == self.id:
            self.send(self.leader, {"type": request["body"]["type"], "forwarded": request})
        else:
            self.reply(request, type="error", code=TEMPORARILY_UNAVAILABLE, text="no leader")

    def on_vote(self, candidate: str, body: Body) -> None:
        if body["term"] == self.term and self.vote in (None, candidate) and body["last"] >= self.last():
            self.vote = candidate
            self.restart_timer()
            self.send(candidate, {"type": "granted", "term": self.term})

    def count_vote(self, voter: str) -> None:
        self.votes.add(voter)
        if self.is_quorum(len(self.votes)):
            print(f"leads term {self.term}", file=sys.stderr, flush=True)
            self.leader, self.votes = self.id, set()
            self.sent = dict.fromkeys(self.peers, len(self.log) - 1)
            self.matched = dict.fromkeys(self.peers, 0)
            self.restart_timer()
            self.append(None)

    def append(self, request: Body | None) -> None:
        self.log.append({"term": self.term, "request": request})
        self.broadcast()
        self.count_copies()

    def broadcast(self) -> None:
        for peer in self.peers:
            self.replicate(peer)

    def replicate(self, peer: str) -> None:
        previous = self.sent[peer]
        self.sent[peer] = len(self.log) - 1
        position = {"previous": previous, "previous_term": self.log[previous]["term"], "commit": self.commit}
        self.send(peer, {"type": "append", "term": self.term, "entries": self.log[previous + 1 :], **position})

    def on_append(self, leader: str, body: Body) -> None:
        previous, entries = body["previous"], body["entries"]
        if body["term"] == self.term:
            self.leader, self.votes = leader, set()
            self.restart_timer()
        if body["term"] < self.term or previous >= len(self.log) or self.log[previous]["term"] != body["previous_term"]:
            self.send(leader, {"type": "appended", "term": self.term, "success": False, "index": self.commit})
            return

        matched = previous + len(entries)
        if "--truncate" in sys.argv or self.log[previous + 1 : matched + 1] != entries:
            self.log[previous + 1 :] = entries
        self.commit_to(min(body["commit"], matched))
        self.send(leader, {"type": "appended", "term": self.term, "success": True, "index": matched})

    def on_appended(self, peer: str, body: Body) -> None:
        if body["success"]:
            self.matched[peer] = max(self.matched[peer], body["index"])
            self.count_copies()
        elif body["index"] < self.sent[peer]:
            self.sent[peer] = body["index"]

    def count_copies(self) -> None:
        stored = sorted([*self.matched.values(), len(self.log) - 1])
        index = stored[(len(stored) - 1) // 2]
        if self.log[index]["term"] == self.term:
            self.commit_to(index)

    def commit_to(self, index: int) -> None:
        while self.commit < index:
            self.commit += 1
            request = self.log[self.commit]["request"]
            if request is not None:
                result = self.execute(request["body"])
                if self.leader == self.id:
                    self.reply(request, **result)

    def execute(self, body: Body) -> Body:
        key = body["key"]
        if body["type"] == "write":
            self.values[key] = body["value"]
            return {"type": "write_ok"}
        if key not in self.values:
            return {"type": "error", "code": KEY_DOES_NOT_EXIST}
        if body["type"] == "read":
            return {"type": "read_ok", "value": self.values[key]}
        if self.values[key] != body["from"]:
            return {"type": "error", "code": PRECONDITION_FAILED}
        self.values[key] = body["to"]
        return {"type": "cas_ok"}


def main() -> None:
    init = json.loads(os.read(0, 65536))
    node = Node(init["body"])
    node.reply(init, type="init_ok")

    received = b""
    while True:
        if select.select([0], [], [], max(0.0, node.deadline - time.monotonic()))[0]:
            chunk = os.read(0, 65536)
            if not chunk:
                return
            *lines, received = (received + chunk).split(b"\n")
            for line in lines:
                node.on_message(json.loads(line))
        if time.monotonic() >= node.deadline:
            node.on_timer()


if __name__ == "__main__":
    main()
