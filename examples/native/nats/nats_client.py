"""Uses one stream of NATS JetStream as an append-only log."""

from __future__ import annotations

import json
import os
from binascii import a2b_base64

from seaworthy_client import Node, Socket, founders, serve

TYPE_CHECKING = False
if TYPE_CHECKING:
    from typing import Any

# The name of the stream, and its only subject.
STREAM = "log"

NO_MESSAGE = 10037


class Nats:
    def __init__(self, node: Node) -> None:
        self.node = node
        self.inbox = "inbox." + os.urandom(8).hex()
        self.requests = 0
        self.socket = Socket(node, 4222)
        self.socket.send(f'CONNECT {{"verbose":false}}\r\nSUB {self.inbox}.* 1\r\n'.encode())

    def request(self, subject: str, body: str = "", tolerated: int = 0) -> Any:
        # Several nodes may answer, so each request has its own subject for that.
        self.requests += 1
        inbox = f"{self.inbox}.{self.requests}"
        self.socket.send(f"PUB {subject} {inbox} {len(body.encode())}\r\n{body}\r\n".encode())

        while True:
            kind, *fields = self.socket.receive_line().decode().split()
            if kind == "PING":
                self.socket.send(b"PONG\r\n")
            elif kind == "MSG":
                reply = json.loads(self.socket.receive(int(fields[-1]) + 2))
                if fields[0] == inbox:
                    break
        if "error" in reply and reply["error"].get("err_code") != tolerated:
            raise OSError(reply["error"].get("description"))
        return reply

    def setup(self) -> None:
        self.request(f"$JS.API.STREAM.CREATE.{STREAM}", json.dumps({"name": STREAM, "num_replicas": len(founders())}))

    def append(self, value: str) -> int:
        return self.request(STREAM, value)["seq"]

    def read(self, position: int) -> str | None:
        reply = self.request(f"$JS.API.STREAM.MSG.GET.{STREAM}", json.dumps({"seq": position}), tolerated=NO_MESSAGE)
        return a2b_base64(reply["message"]["data"]).decode(errors="replace") if "message" in reply else None

    def leader(self) -> bool:
        cluster = self.request(f"$JS.API.STREAM.INFO.{STREAM}").get("cluster")
        return cluster is None or cluster.get("leader") == self.node.host

    def administer_step_down(self) -> None:
        self.request(f"$JS.API.STREAM.LEADER.STEPDOWN.{STREAM}")

    def close(self) -> None:
        self.socket.close()


# The leader of a stream answers a read without asking a quorum.
serve(Nats, stale_reads=True, consecutive=True)
