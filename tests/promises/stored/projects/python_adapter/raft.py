"""A stand-in for your Raft library: figure 2 of the paper. It knows nothing of Seaworthy."""

from __future__ import annotations

from typing import Any, NamedTuple, Protocol

Message = dict[str, Any]


class Entry(NamedTuple):
    term: int
    command: str | None


class Config(NamedTuple):
    id: int
    voters: list[int]
    election_ticks: int
    heartbeat_ticks: int


class Server(Protocol):
    """What a node needs from its server. A write is durable when its call returns."""

    def send(self, to: int, message: Message) -> None: ...
    def save_vote(self, term: int, vote: int | None) -> None: ...
    def save_log(self, first: int, entries: list[Entry]) -> None: ...
    def role_changed(self, role: str, term: int) -> None: ...
    def apply(self, index: int, entry: Entry) -> None: ...


class Raft:
    """One node. The entry with index i is `log[i - 1]`."""

    def __init__(self, config: Config, term: int, vote: int | None, log: list[Entry], server: Server) -> None:
        self.config, self.term, self.vote, self.log, self.server = config, term, vote, log, server
        self.peers = [node for node in config.voters if node != config.id]
        self.role = "follower"
        self.leader: int | None = None
        self.commit = 0
        self.ticks = 0  # Since the last heartbeat, vote or change of role.
        self.votes: set[int] = set()
        self.sent: dict[int, int] = {}  # For a leader: the last index that it has sent to each peer.
        self.matched: dict[int, int] = {}  # For a leader: the last index that each peer has stored.

    def tick(self) -> None:
        self.ticks += 1
        if self.role == "leader" and self.ticks >= self.config.heartbeat_ticks:
            self._broadcast()
        elif self.role != "leader" and self.ticks > self.config.election_ticks:
            self._campaign()

    def propose(self, command: str) -> int | None:
        """Appends a command, and returns its index. Returns None if this node is not the leader."""
        if self.role != "leader":
            return None
        self._replace_after(len(self.log), [Entry(self.term, command)])
        self._broadcast()
        self._count_logs()
        return len(self.log)

    def receive(self, sender: int, message: Message) -> None:
        if message["term"] > self.term:
            self._save(message["term"], None)
            self._become("follower", None)
        kind, is_current = message["type"], message["term"] == self.term
        if kind == "RequestVote":
            is_up_to_date = (message["last_log_term"], message["last_log_index"]) >= self._last()
            granted = is_current and is_up_to_date and self.vote in (None, sender)
            if granted:
                self._save(self.term, sender)
                self.ticks = 0
            self._send(sender, "RequestVoteResponse", vote_granted=granted)
        elif kind == "AppendEntries":
            self._append(sender, message)
        elif kind == "RequestVoteResponse" and is_current and self.role == "candidate" and message["vote_granted"]:
            self._count_vote(sender)
        elif kind == "AppendEntriesResponse" and is_current and self.role == "leader":
            if message["success"]:
                self.matched[sender] = max(self.matched[sender], message["match_index"])
                self._count_logs()
            else:
                self.sent[sender] = min(message["conflict_index"] - 1, len(self.log))
                self._replicate(sender)

    def _campaign(self) -> None:
        self._save(self.term + 1, self.config.id)
        self._become("candidate", None)
        self.votes = set()
        last_term, last_index = self._last()
        for peer in self.peers:
            self._send(peer, "RequestVote", last_log_index=last_index, last_log_term=last_term)
        self._count_vote(self.config.id)

    def _count_vote(self, voter: int) -> None:
        self.votes.add(voter)
        if len(self.votes) > len(self.config.voters) // 2:
            self._become("leader", self.config.id)
            self.sent = dict.fromkeys(self.peers, len(self.log))
            self.matched = dict.fromkeys(self.peers, 0)
            self._broadcast()

    def _broadcast(self) -> None:
        self.ticks = 0
        for peer in self.peers:
            self._replicate(peer)

    def _replicate(self, peer: int) -> None:
        previous, self.sent[peer] = self.sent[peer], len(self.log)
        position = {"prev_log_index": previous, "prev_log_term": self._term_at(previous)}
        self._send(peer, "AppendEntries", **position, entries=self.log[previous:], leader_commit=self.commit)

    def _count_logs(self) -> None:
        stored = sorted([len(self.log), *self.matched.values()], reverse=True)[len(self.config.voters) // 2]
        if self._term_at(stored) == self.term:
            self._commit_to(stored)

    def _append(self, leader: int, request: Message) -> None:
        previous, entries = request["prev_log_index"], [Entry(*entry) for entry in request["entries"]]
        if request["term"] == self.term:
            self._become("follower", leader)
            self.ticks = 0
        if request["term"] < self.term or self._term_at(previous) != request["prev_log_term"]:
            self._send(leader, "AppendEntriesResponse", success=False, conflict_index=self.commit + 1)
            return
        known = 0
        while known < len(entries) and self._term_at(previous + known + 1) == entries[known].term:
            known += 1
        if known < len(entries):
            self._replace_after(previous + known, entries[known:])
        self._commit_to(min(request["leader_commit"], previous + len(entries)))
        self._send(leader, "AppendEntriesResponse", success=True, match_index=previous + len(entries))

    def _commit_to(self, index: int) -> None:
        while self.commit < index:
            self.commit += 1
            self.server.apply(self.commit, self.log[self.commit - 1])

    def _become(self, role: str, leader: int | None) -> None:
        if role != self.role or role == "candidate":
            self.server.role_changed(role, self.term)
            self.ticks = 0
        self.role, self.leader = role, leader

    def _save(self, term: int, vote: int | None) -> None:
        self.term, self.vote = term, vote
        self.server.save_vote(term, vote)

    def _replace_after(self, index: int, entries: list[Entry]) -> None:
        self.log[index:] = entries
        self.server.save_log(index + 1, entries)

    def _send(self, to: int, kind: str, **fields: Any) -> None:
        self.server.send(to, {"type": kind, "term": self.term, **fields})

    def _last(self) -> tuple[int, int]:
        return self.log[-1].term if self.log else 0, len(self.log)

    def _term_at(self, index: int) -> int | None:
        """Returns the term of an entry: 0 before the log, and None after it."""
        if index > len(self.log):
            return None
        return self.log[index - 1].term if index > 0 else 0
