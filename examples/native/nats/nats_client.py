"""Uses one stream of NATS JetStream as an append-only log."""

from __future__ import annotations

import json
import os
from binascii import a2b_base64

from seaworthy_client import Node, Socket, founders, serve, write_id

TYPE_CHECKING = False
if TYPE_CHECKING:
    from collections.abc import Iterator
    from typing import Any

# The name of the stream, and its only subject.
STREAM = "log"

NO_MESSAGE = 10037

# In nanoseconds. The stream must remember the identifier of each message for the whole run.
DAY = 24 * 3600 * 10**9


class Nats:
    def __init__(self, node: Node) -> None:
        self.node = node
        self.inbox = "inbox." + os.urandom(8).hex()
        self.requests = 0
        self.socket = Socket(node, 4222)
        self.socket.send(f'CONNECT {{"verbose":false,"headers":true}}\r\nSUB {self.inbox}.* 1\r\n'.encode())

    def receive(self) -> tuple[list[str], bytes]:
        """Returns the fields and the body of the next message."""
        while True:
            kind, *fields = self.socket.receive_line().decode().split()
            if kind == "PING":
                self.socket.send(b"PONG\r\n")
            elif kind in ("MSG", "HMSG"):
                header = int(fields.pop(-2)) if kind == "HMSG" else 0
                return fields, self.socket.receive(int(fields[-1]) + 2)[header:-2]

    def request(self, subject: str, body: str = "", tolerated: int = 0, header: str = "") -> Any:
        # Several nodes may answer, so each request has its own subject for that.
        self.requests += 1
        inbox = f"{self.inbox}.{self.requests}"
        start = f"HPUB {subject} {inbox} {len(header)}" if header else f"PUB {subject} {inbox}"
        self.socket.send(f"{start} {len((header + body).encode())}\r\n{header}{body}\r\n".encode())

        while True:
            fields, answer = self.receive()
            if fields[0] == inbox:
                break
        reply = json.loads(answer)
        if "error" in reply and reply["error"].get("err_code") != tolerated:
            raise OSError(reply["error"].get("description"))
        return reply

    def setup(self) -> None:
        config = {"name": STREAM, "num_replicas": len(founders()), "duplicate_window": DAY}
        self.request(f"$JS.API.STREAM.CREATE.{STREAM}", json.dumps(config))

    def append(self, value: str) -> int:
        sequence: int = self.request(STREAM, value, header=f"NATS/1.0\r\nNats-Msg-Id: {write_id()}\r\n\r\n")["seq"]
        # Version 2.10 answers a retry in this way while the first attempt is not committed.
        if sequence == 0:
            raise OSError("a duplicate without a sequence number")
        return sequence

    def read(self, position: int) -> str | None:
        reply = self.request(f"$JS.API.STREAM.MSG.GET.{STREAM}", json.dumps({"seq": position}), tolerated=NO_MESSAGE)
        return a2b_base64(reply["message"]["data"]).decode(errors="replace") if "message" in reply else None

    def watch_from(self, position: int) -> Iterator[tuple[int, str, str | None]]:
        target = f"watch.{self.inbox}"
        self.socket.send(f"SUB {target} 2\r\n".encode())
        config = {"deliver_subject": target, "ack_policy": "none", "deliver_policy": "by_start_sequence", "opt_start_seq": position}
        request = json.dumps({"stream_name": STREAM, "config": config})
        self.socket.send(f"PUB $JS.API.CONSUMER.CREATE.{STREAM} {self.inbox}.created {len(request)}\r\n{request}\r\n".encode())

        deliveries = 0
        while True:
            fields, value = self.receive()
            if fields[0] != STREAM:
                continue

            # NATS may drop a delivery. It numbers them, so that a client can see that.
            deliveries += 1
            sequence, delivery = map(int, fields[2].split(".")[-4:-2])
            if delivery != deliveries:
                raise ConnectionError("a delivery is missing")
            # It begins at the end of the stream if the position is beyond that.
            if sequence >= position:
                yield sequence, "", value.decode(errors="replace")

    def leader(self) -> bool:
        cluster = self.request(f"$JS.API.STREAM.INFO.{STREAM}").get("cluster")
        return cluster is None or cluster.get("leader") == self.node.host

    def administer_step_down(self) -> None:
        self.request(f"$JS.API.STREAM.LEADER.STEPDOWN.{STREAM}")

    def close(self) -> None:
        self.socket.close()


# The leader of a stream answers a read without asking a quorum.
serve(Nats, stale_reads=True, consecutive=True, deduplicates=True, value_max=500_000)
