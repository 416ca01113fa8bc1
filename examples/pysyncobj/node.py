"""Runs PySyncObj, unchanged, with a simulated journal, transport, clock and random generator."""

import logging
import random

from pysyncobj import journal, node, syncobj, transport  # type: ignore
from seaworthy_node import Host, Json, serve

TICK = 0.05  # Seconds on the library's clock.
COMMAND, NOOP = b"\0", b"\1"  # The first byte of an entry.
TYPES = {
    "request_vote": "RequestVote",
    "response_vote": "RequestVoteResponse",
    "append_entries": "AppendEntries",
    "next_node_idx": "AppendEntriesResponse",
}
# No snapshots, and no entries in several parts.
LIMITS = dict.fromkeys(["logCompactionMinEntries", "logCompactionMinTime", "appendEntriesBatchSizeBytes"], 2**30)


def packed(command: str | None) -> bytes:
    return NOOP if command is None else COMMAND + command.encode()


def encode(command: bytes, _index: int, term: int) -> Json:
    return {"term": term, "command": command[1:].decode() if command != NOOP else None}


def decode(entries: list[Json], first: int) -> list[tuple[bytes, int, int]]:
    return [(packed(e.get("command")), i, e["term"]) for i, e in enumerate(entries, first)]


class Server(journal.MemoryJournal, transport.Transport):
    """The journal and the transport of one SyncObj. The methods in camel case are the library's."""

    def __init__(self, start: Json, host: Host) -> None:
        journal.MemoryJournal.__init__(self)
        transport.Transport.__init__(self, None, None, None)
        self.host, self.id = host, start["id"]
        self.clock, self.random = 0.0, random.Random(start["seed"])
        super().setCurrentTerm(start["term"], start["vote"])
        for entry in decode(start["entries"], 1):
            super().add(*entry)
        conf = syncobj.SyncObjConf(autoTick=False, onStateChanged=self.state_changed, **LIMITS)
        conf.raftMinTimeout = start["options"]["election_ticks"] * TICK
        conf.raftMaxTimeout = conf.connectionTimeout = 2 * conf.raftMinTimeout
        conf.appendEntriesPeriod = TICK / 2
        peers = [node.Node(peer) for peer in start["configuration"]["voters"] if peer != self.id]
        self.enter()
        self.raft = syncobj.SyncObj(node.Node(self.id), peers, conf, transport=self)
        self.raft._SyncObj__doApplyCommand = self.apply  # The public hook leaves out empty entries.
        for peer in peers:
            self._onNodeConnected(peer)

    def enter(self) -> None:
        """Points the library's globals to this node."""
        syncobj.monotonicTime, syncobj.random = lambda: self.clock, self.random
        syncobj.createJournal = lambda _: self

    def handle(self, event: Json) -> None:
        self.enter()
        if event["event"] == "tick":
            self.clock += TICK
        elif event["event"] == "message":
            own = {**event["message"], "type": event["message"]["own"]}
            if "entries" in own:
                own["entries"] = decode(own["entries"], own["prev_log_index"] + 1)
            self._onMessageReceived(node.Node(event["from"]), own)
        elif event["event"] == "propose" and self.raft._isLeader():
            self.raft._applyCommand(packed(event["command"]), None)
        elif event["event"] == "propose":
            self.host.refuse("not_leader", leader=self.leader())
        self.raft.doTick()

    def leader(self) -> int | None:
        return getattr(self.raft._getLeader(), "id", None)

    def state_changed(self, _old: int, new: int) -> None:
        if new != syncobj._RAFT_STATE.CANDIDATE:  # A candidate has its term only afterwards.
            role = "leader" if self.raft._isLeader() else "follower"
            self.host.role(role, self.getCurrentTerm())

    def apply(self, _command: bytes) -> None:
        last = self.raft.raftLastApplied
        self.host.apply(last + 1, encode(*self[last]))

    def setCurrentTerm(self, term: int, vote: int | None) -> None:
        super().setCurrentTerm(term, vote)
        self.host.persist(term=term, vote=vote)
        if vote == self.id:
            self.host.role("candidate", term)

    def add(self, command: bytes, index: int, term: int) -> None:
        super().add(command, index, term)
        self.host.persist(first=index, entries=[encode(command, index, term)])

    def deleteEntriesFrom(self, position: int) -> None:
        super().deleteEntriesFrom(position)
        self.host.persist(first=position + 1)

    def send(self, to: node.Node, own: Json) -> None:
        facts = {**own, "type": TYPES[own["type"]], "own": own["type"]}
        if own["type"] == "response_vote":
            facts["vote_granted"] = True  # It does not answer otherwise.
        elif own["type"] == "next_node_idx":
            facts["match_index"] = own["next_node_idx"] - 1
        elif own["type"] == "append_entries":
            facts["prev_log_index"] = own["prevLogIdx"] or 0
            facts["prev_log_term"] = own["prevLogTerm"] or 0
            facts["leader_commit"] = own["commit_index"]
            facts["entries"] = [encode(*entry) for entry in own["entries"]]
        self.host.send(to.id, facts)


logging.disable()
conventions = ["blocking_storage", "ticks", "founding_entry", "ordered_transport", "late_answers"]
serve(Server, "pysyncobj", syncobj.VERSION, features=["set_term"], differences=["always_noop"], conventions=conventions)
