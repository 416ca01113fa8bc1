"""Uses one stream of NATS JetStream as an append-only log, or with `--durable` through durable consumers."""

from __future__ import annotations

import json
import os
import socket
import sys
import time
from binascii import a2b_base64, crc32

from seaworthy_client import Http, Node, NoEffect, founders, serve, time_left, write_id

TYPE_CHECKING = False
if TYPE_CHECKING:
    from collections.abc import Iterator
    from typing import Any

    Events = Iterator[tuple[int, str, str]]

# The name of the stream, and its only subject.
STREAM = "log"

# The durable consumer of this copy of the client.
DURABLE = "durable-" + os.urandom(8).hex()

# Codes of errors.
NO_MESSAGE = 10037
NO_MEMBER = 10044

# NATS counts nanoseconds.
SECOND = 10**9

# A watch asks for a sign of life at this interval, and ends after three intervals without one.
HEARTBEAT_SECONDS = 2


class Message:
    def __init__(self, fields: list[str], body: bytes) -> None:
        self.subject = fields[0]
        self.reply_to = fields[2] if len(fields) == 4 else ""
        self.body = body

    def numbers(self) -> tuple[int, int]:
        """Returns the position of a delivered entry, and the number of the delivery."""
        position, delivery = self.reply_to.split(".")[-4:-2]
        return int(position), int(delivery)


class Connection:
    """Speaks the protocol of NATS."""

    def __init__(self, node: Node, login: dict[str, str] | None = None) -> None:
        self.node = node
        self.inbox = "inbox." + os.urandom(8).hex()
        self.subjects = 0
        self.socket = socket.socket()
        self.limit_time()
        self.socket.connect((node.ip, 4222))
        self.reader = self.socket.makefile("rb")
        options = {"verbose": False, "headers": True, **(login or {})}
        self.send(f"CONNECT {json.dumps(options)}\r\nSUB {self.inbox}.* 0")

    def close(self) -> None:
        self.reader.close()
        self.socket.close()

    def limit_time(self) -> None:
        self.socket.settimeout(time_left() or 3 * HEARTBEAT_SECONDS)

    def send(self, lines: str) -> None:
        self.limit_time()
        self.socket.sendall(f"{lines}\r\n".encode())

    def post(self, subject: str, body: str = "", reply_to: str = "", header: str = "") -> None:
        start = f"HPUB {subject} {reply_to} {len(header)}" if header else f"PUB {subject} {reply_to}"
        self.send(f"{start} {len((header + body).encode())}\r\n{header}{body}")

    def receive(self) -> Message:
        while True:
            self.limit_time()
            line = self.reader.readline()
            if not line.endswith(b"\n"):
                raise ConnectionError("the server has closed the connection")

            kind, *fields = line.decode().split()
            if kind == "PING":
                self.send("PONG")
            elif kind in ("MSG", "HMSG"):
                header = int(fields.pop(-2)) if kind == "HMSG" else 0
                size = int(fields[-1]) + 2
                data = self.reader.read(size)
                if len(data) < size:
                    raise ConnectionError("the server has closed the connection within a message")
                return Message(fields, data[header:-2])

    def new_subject(self) -> str:
        self.subjects += 1
        return f"{self.inbox}.{self.subjects}"

    def subscribe(self, subject: str) -> None:
        self.send(f"SUB {subject} {subject}")

    def request(self, subject: str, body: str = "", tolerated: int = 0, header: str = "") -> Any:
        # Several nodes may answer, so each request has its own subject for that.
        inbox = self.new_subject()
        self.post(subject, body, inbox, header)
        while (message := self.receive()).subject != inbox:
            pass

        reply = json.loads(message.body)
        if "error" in reply and reply["error"].get("err_code") != tolerated:
            raise OSError(reply["error"].get("description"))
        return reply

    def api(self, name: str, /, tolerated: int = 0, **request: Any) -> Any:
        return self.request("$JS.API." + name, json.dumps(request) if request else "", tolerated)


def stream_config() -> dict[str, Any]:
    # The stream must remember the identifier of each message for the whole run.
    return {"name": STREAM, "num_replicas": len(founders()), "duplicate_window": 24 * 3600 * SECOND}


class Stream(Connection):
    """Has the operations of both tables."""

    def setup(self) -> None:
        self.api(f"STREAM.CREATE.{STREAM}", **stream_config())

    def store(self, value: str) -> int:
        sequence: int = self.request(STREAM, value, header=f"NATS/1.0\r\nNats-Msg-Id: {write_id()}\r\n\r\n")["seq"]
        # Version 2.10 answers a retry in this way while the first attempt is not committed.
        if sequence == 0:
            raise OSError("a duplicate without a sequence number")
        return sequence

    def read(self, position: int) -> str | None:
        reply = self.api(f"STREAM.MSG.GET.{STREAM}", tolerated=NO_MESSAGE, seq=position)
        return a2b_base64(reply["message"]["data"]).decode(errors="replace") if "message" in reply else None

    def create_consumer(self, **config: Any) -> Any:
        """Creates a consumer on one node. NATS deletes it after five seconds without a subscriber."""
        config.update(deliver_subject="to." + self.new_subject(), ack_policy="none", num_replicas=1, mem_storage=True)
        return self.api(f"CONSUMER.CREATE.{STREAM}", stream_name=STREAM, config=config)

    def follow(self, consumer: Any) -> Events:
        self.subscribe(consumer["config"]["deliver_subject"])
        deliveries = 0
        while True:
            message = self.receive()
            if message.subject != STREAM or consumer["name"] not in message.reply_to:
                continue

            # NATS may drop a delivery. It numbers them, so that a client can see that.
            deliveries += 1
            position, delivery = message.numbers()
            if delivery != deliveries:
                raise ConnectionError("a delivery is missing")
            yield position, "", message.body.decode(errors="replace")

    def replica(self) -> Any:
        """Asks the monitoring port, since only the leader answers a client."""
        http = Http(self.node, 8222)
        try:
            _, body = http.request("GET", "/jsz?accounts=true&streams=true")
        finally:
            http.close()

        for account in json.loads(body).get("account_details", []):
            if account.get("stream_detail"):
                return account["stream_detail"][0]
        raise OSError("the node has no replica of the stream")

    def is_led_here(self, group: Any) -> bool:
        return len(founders()) == 1 or group.get("cluster", {}).get("leader") in (self.node.host, self.node.host + "-new")

    def leader(self) -> bool:
        return self.is_led_here(self.replica())

    def state(self) -> str:
        own = self.replica()["state"]
        # A consumer reads the replica of its node, which NATS chooses at random.
        while not self.is_led_here(consumer := self.create_consumer()):
            time.sleep(0.05)

        checksum = 0
        events = self.follow(consumer)
        for _ in range(own["messages"]):
            position, _, value = next(events)
            checksum = crc32(f"{position} {value}\n".encode(), checksum)
        self.send(f"UNSUB {consumer['config']['deliver_subject']}")
        return f"{own['messages']} messages up to {own['last_seq']}, checksum {checksum:08x}"

    def system_api(self, name: str, **request: Any) -> Any:
        system = Connection(self.node, {"user": "admin", "pass": "password"})
        try:
            return system.api(name, **request)
        finally:
            system.close()

    def administer_step_down(self) -> None:
        self.api(f"STREAM.LEADER.STEPDOWN.{STREAM}")

    def administer_step_down_meta(self) -> None:
        self.system_api("META.LEADER.STEPDOWN")

    def administer_update(self) -> None:
        self.api(f"STREAM.UPDATE.{STREAM}", **stream_config(), description=os.urandom(4).hex())

    def administer_back_up(self) -> None:
        target = "to." + self.new_subject()
        self.api(f"STREAM.SNAPSHOT.{STREAM}", deliver_subject=target, jsck=True)
        self.subscribe(target)
        # An empty chunk is the last.
        while (chunk := self.receive()).subject != target or chunk.body:
            if chunk.subject == target and chunk.reply_to:
                self.post(chunk.reply_to)

    def may_have_replica(self, node: Node) -> bool:
        cluster = self.api(f"STREAM.INFO.{STREAM}")["cluster"]
        names = [cluster.get("leader", ""), *(peer["name"] for peer in cluster.get("replicas", []))]
        # After a restart, a leader may not know the name of a peer.
        return any(name == node.host or not name.startswith("node") for name in names)

    def remove(self, node: Node) -> None:
        """Removes a founder. A replacement cannot be removed, because the table has no third name for a node."""
        if "error" in self.system_api("SERVER.REMOVE", tolerated=NO_MEMBER, peer=node.host):
            raise NoEffect(f"NATS knows no member {node.host}")

        # The answer comes before the stream has changed, and in old versions before the commit.
        while True:
            time.sleep(0.5)
            if not self.may_have_replica(node):
                return

    def join(self, node: Node) -> None:
        """Removes the old server again if it has rejoined. The new one joins by itself."""
        try:
            if self.may_have_replica(node):
                self.remove(node)
        except OSError as error:
            raise NoEffect(str(error)) from error


class Log(Stream):
    def append(self, value: str) -> int:
        return self.store(value)

    def watch(self) -> Events:
        return self.watch_from(1)

    def watch_from(self, position: int) -> Events:
        heartbeat = HEARTBEAT_SECONDS * SECOND
        consumer = self.create_consumer(deliver_policy="by_start_sequence", opt_start_seq=position, idle_heartbeat=heartbeat)
        # It begins at the end of the stream if the position is beyond that.
        return (event for event in self.follow(consumer) if event[0] >= position)


class Durable(Stream):
    def publish(self, value: str) -> None:
        self.store(value)

    def watch(self) -> Events:
        """Pulls the entries that this copy of the client has not acknowledged yet."""
        config = {"durable_name": DURABLE, "ack_policy": "explicit", "ack_wait": 2 * SECOND}
        self.api(f"CONSUMER.DURABLE.CREATE.{STREAM}.{DURABLE}", stream_name=STREAM, config=config)

        batch = 10
        pull = json.dumps({"batch": batch, "expires": HEARTBEAT_SECONDS * SECOND})
        while True:
            self.post(f"$JS.API.CONSUMER.MSG.NEXT.{STREAM}.{DURABLE}", pull, self.new_subject())
            for _ in range(batch):
                message = self.receive()
                # A status ends the batch early.
                if message.subject != STREAM:
                    break
                yield message.numbers()[0], "", message.body.decode(errors="replace")
                self.post(message.reply_to, "+ACK")

    def administer_step_down_consumers(self) -> None:
        for name in self.api(f"CONSUMER.NAMES.{STREAM}")["consumers"] or []:
            if name.startswith("durable-"):
                self.api(f"CONSUMER.LEADER.STEPDOWN.{STREAM}.{name}")


is_durable = "--durable" in sys.argv
serve(
    Durable if is_durable else Log,
    # The leader of a stream answers a read without asking a quorum.
    stale_reads=True,
    consecutive=True,
    redelivers=is_durable,
    deduplicates=True,
    value_max=500_000,
)
