#!/usr/bin/env python3
"""Raft as in figure 2 of the paper, with one bug. `--fixed` removes it.

    seaworthy fuzz --node-command "python3 examples/python/raft.py"

Seaworthy writes one event in each line, and the program answers with one line of actions: see docs/node-protocol.md.
The network, the timers, the disk, the state machine and the clients are Seaworthy's.
"""

import argparse
import json
import sys
import traceback
from collections import deque


class Raft:
    """One node, from its start to its crash."""

    def __init__(self, start, fixed):
        self.fixed = fixed
        self.id = start["id"]
        self.voters = start["configuration"]["voters"]
        self.peers = [node for node in self.voters if node != self.id]
        self.options = start["options"]

        # Durable state. The entry with index i is log[i - 1].
        self.term = start["term"]
        self.voted_for = start["vote"]
        self.log = start["entries"]

        self.role = "follower"
        self.leader = None
        self.commit_index = 0
        self.votes = set()
        self.next_index = {}
        self.match_index = {}

        # Writes are numbered from 1, and become durable in that order.
        self.last_write = 0
        self.last_durable = 0
        self.outbox = deque()
        self.actions = []

    def handle(self, event):
        """Handles one event, and returns the answer."""
        self.actions = []
        kind = event["event"]
        if kind == "start":
            self.reset_election_timer()
        elif kind == "message":
            self.receive(event["from"], event["message"])
        elif kind == "durable":
            self.last_durable = event["write"]
        elif kind == "propose":
            self.propose(event["command"])
        elif self.role == "leader":
            if event.get("timer") == "heartbeat":
                self.broadcast()
        elif kind == "campaign" or event.get("timer") == "election":
            self.campaign()
        self.flush_outbox()
        return {"actions": self.actions, "leader": self.leader}

    def receive(self, sender, message):
        if message["term"] > self.term:
            self.save_vote(message["term"], None)
            self.become("follower", leader=None)
        kind, is_current = message["type"], message["term"] == self.term
        if kind == "RequestVote":
            self.on_request_vote(sender, message)
        elif kind == "AppendEntries":
            self.on_append_entries(sender, message)
        elif kind == "RequestVoteResponse" and is_current and self.role == "candidate":
            self.on_vote(sender, message)
        elif kind == "AppendEntriesResponse" and is_current and self.role == "leader":
            self.on_append_response(sender, message)

    # Elections

    def campaign(self):
        self.save_vote(self.term + 1, self.id)
        self.become("candidate", leader=None)
        self.reset_election_timer()
        self.votes = set()
        last = len(self.log)
        for peer in self.peers:
            self.send_when_durable(peer, "RequestVote", last_log_index=last, last_log_term=self.term_at(last))
        # The node's own vote counts only once it is durable, like any other.
        self.send_when_durable(self.id, "RequestVoteResponse", vote_granted=True)

    def on_request_vote(self, candidate, request):
        last = len(self.log)
        is_up_to_date = (request["last_log_term"], request["last_log_index"]) >= (self.term_at(last), last)
        granted = request["term"] == self.term and self.voted_for in (None, candidate) and is_up_to_date
        if granted:
            self.save_vote(self.term, candidate)
            self.reset_election_timer()
        self.send_when_durable(candidate, "RequestVoteResponse", vote_granted=granted)

    def on_vote(self, voter, response):
        if response["vote_granted"]:
            self.votes.add(voter)
        if len(self.votes) > len(self.voters) // 2:
            self.become("leader", leader=self.id)
            self.act("cancel_timer", timer="election")
            self.next_index = {peer: len(self.log) + 1 for peer in self.peers}
            self.match_index = {node: 0 for node in self.voters}
            if self.options["noop_on_election"]:
                self.append({"term": self.term})
            self.broadcast()

    def become(self, role, leader):
        if self.role == "leader":
            self.act("cancel_timer", timer="heartbeat")
            self.reset_election_timer()
        self.role, self.leader = role, leader
        self.act("role", role=role, term=self.term)

    def reset_election_timer(self):
        shortest, longest = self.options["election_timeout_ns"]
        self.act("set_timer", timer="election", min_ns=shortest, max_ns=longest)

    # Replication: the leader

    def propose(self, command):
        if self.role != "leader":
            self.act("refuse", reason="not_leader", leader=self.leader)
            return
        self.append({"term": self.term, "command": command})
        self.act("accept", index=len(self.log), term=self.term)
        self.broadcast()

    def append(self, entry):
        self.save_log(len(self.log) + 1, [entry])
        self.send_when_durable(self.id, "AppendEntriesResponse", success=True, match_index=len(self.log))

    def broadcast(self):
        for peer in self.peers:
            self.replicate(peer)
        interval = self.options["heartbeat_ns"]
        self.act("set_timer", timer="heartbeat", min_ns=interval, max_ns=interval)

    def replicate(self, peer):
        """Sends the entries that the peer has not been sent. The leader need not wait for its own disk."""
        previous = self.next_index[peer] - 1
        self.next_index[peer] = len(self.log) + 1
        message = {
            "type": "AppendEntries",
            "term": self.term,
            "prev_log_index": previous,
            "prev_log_term": self.term_at(previous),
            "entries": self.log[previous:],
            "leader_commit": self.commit_index,
        }
        self.act("send", to=peer, message=message)

    def on_append_response(self, peer, response):
        if not response["success"]:
            self.next_index[peer] = min(response["conflict_index"], len(self.log) + 1)
            self.replicate(peer)
            return
        self.match_index[peer] = max(self.match_index[peer], response["match_index"])
        on_majority = sorted(self.match_index.values(), reverse=True)[len(self.voters) // 2]
        if self.term_at(on_majority) == self.term:
            self.commit(on_majority)

    # Replication: the follower

    def on_append_entries(self, leader, request):
        previous, entries = request["prev_log_index"], request["entries"]
        if request["term"] == self.term:
            self.become("follower", leader=leader)
            self.act("rearm_timer", timer="election")
        if request["term"] < self.term or self.term_at(previous) != request["prev_log_term"]:
            retry = self.commit_index + 1
            self.send_when_durable(leader, "AppendEntriesResponse", success=False, prev_log_index=previous, conflict_index=retry)
            return

        # THE BUG: without this loop, the request replaces everything after `previous`. A delayed request then deletes newer
        # entries that the node has acknowledged. Only a conflict may truncate the log.
        known = 0
        while self.fixed and known < len(entries) and self.term_at(previous + known + 1) == entries[known]["term"]:
            known += 1
        if known < len(entries):
            self.save_log(previous + known + 1, entries[known:])

        last_new = previous + len(entries)
        self.commit(min(request["leader_commit"], last_new))
        self.send_when_durable(leader, "AppendEntriesResponse", success=True, match_index=last_new)

    def commit(self, index):
        while self.commit_index < index:
            self.commit_index += 1
            self.act("apply", index=self.commit_index, entry=self.log[self.commit_index - 1])

    def term_at(self, index):
        """Returns the term of an entry: 0 before the log, and None after it."""
        if index > len(self.log):
            return None
        return self.log[index - 1]["term"] if index > 0 else 0

    # The disk and the network

    def save_vote(self, term, voted_for):
        self.term, self.voted_for = term, voted_for
        self.last_write += 1
        self.act("persist", term=term, vote=voted_for)

    def save_log(self, first, entries):
        self.log[first - 1 :] = entries
        self.last_write += 1
        self.act("persist", first=first, entries=entries)

    def send_when_durable(self, to, kind, **fields):
        """Holds a message back until all writes so far are durable."""
        self.outbox.append((self.last_write, to, {"type": kind, "term": self.term, **fields}))

    def flush_outbox(self):
        while self.outbox and self.outbox[0][0] <= self.last_durable:
            _, to, message = self.outbox.popleft()
            if to == self.id:
                self.receive(to, message)
            elif message["term"] == self.term:
                self.act("send", to=to, message=message)

    def act(self, action, **fields):
        self.actions.append({action: fields})


def main():
    parser = argparse.ArgumentParser(description="A small Raft for seaworthy --node-command.")
    parser.add_argument("--fixed", action="store_true", help="run without the bug")
    fixed = parser.parse_args().fixed
    nodes = {}
    for line in sys.stdin:
        event = json.loads(line)
        try:
            if event["event"] == "hello":
                version = "1.1" if fixed else "1.0"
                answer = {"protocol": 1, "name": "python", "version": version, "features": ["optional_noop", "set_term"]}
            else:
                if event["event"] == "start":
                    nodes[event["slot"]] = Raft(event, fixed)
                answer = nodes[event["slot"]].handle(event)
        except Exception as error:
            # Only this node crashes. The process continues to serve the others.
            traceback.print_exc()
            answer = {"panic": repr(error)}
        print(json.dumps(answer), flush=True)


if __name__ == "__main__":
    main()
