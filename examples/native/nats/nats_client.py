"""Uses one stream of NATS JetStream as an append-only log, or with `--durable` only through durable consumers."""

from __future__ import annotations

import json
import os
import socket
import sys
import time
from binascii import a2b_base64, crc32

from seaworthy_client import (
    Http,
    Node,
    NoEffect,
    expect,
    founders,
    serve,
    time_left,
    write_id,
)

TYPE_CHECKING = False
if TYPE_CHECKING:
    from collections.abc import Iterator
    from typing import Any, ClassVar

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

# A durable consumer rejects one of this many deliveries, so NATS must repeat it.
REJECT_ONE_IN = 7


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

    def exchange(self, subject: str, body: str, header: str = "") -> bytes:
        # Several nodes may answer, so each request has its own subject for that.
        inbox = self.new_subject()
        self.post(subject, body, inbox, header)
        while (message := self.receive()).subject != inbox:
            pass
        return message.body

    def request(self, subject: str, body: str = "", tolerated: int = 0, header: str = "") -> Any:
        reply = json.loads(self.exchange(subject, body, header))
        if "error" in reply and reply["error"].get("err_code") != tolerated:
            raise OSError(reply["error"].get("description"))
        return reply

    def api(self, name: str, /, tolerated: int = 0, **request: Any) -> Any:
        return self.request("$JS.API." + name, json.dumps(request) if request else "", tolerated)


def stream_config() -> dict[str, Any]:
    # The stream must remember the identifier of each message for the whole run.
    return {"name": STREAM, "num_replicas": len(founders()), "duplicate_window": 24 * 3600 * SECOND, "allow_direct": True}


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
        # Any replica may answer a direct read. It may lag, so only the leader can say that an entry is missing.
        if position % 3 == 0 and (body := self.exchange(f"$JS.API.DIRECT.GET.{STREAM}", json.dumps({"seq": position}))):
            return body.decode(errors="replace")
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

    def pull(self) -> Events:
        """Pulls the entries that this copy of the client has not acknowledged yet."""
        config = {"durable_name": DURABLE, "ack_policy": "explicit", "ack_wait": 2 * SECOND}
        self.api(f"CONSUMER.DURABLE.CREATE.{STREAM}.{DURABLE}", stream_name=STREAM, config=config)

        batch = 10
        pull = json.dumps({"batch": batch, "expires": HEARTBEAT_SECONDS * SECOND})
        while True:
            inbox = self.new_subject()
            self.post(f"$JS.API.CONSUMER.MSG.NEXT.{STREAM}.{DURABLE}", pull, inbox)
            for _ in range(batch):
                # Several nodes may answer one pull. If each status led to a new pull, their number would double.
                while (message := self.receive()).subject not in (STREAM, inbox):
                    pass
                # A status ends the batch early.
                if message.subject != STREAM:
                    break
                position, delivery = message.numbers()
                if delivery % REJECT_ONE_IN == 0:
                    self.post(message.reply_to, "-NAK")
                    continue
                yield position, "", message.body.decode(errors="replace")
                self.post(message.reply_to, "+ACK")

    def replica(self) -> Any:
        """Asks the monitoring port, since only the leader answers a client."""
        http = Http(self.node, 8222)
        try:
            _, body = http.request("GET", "/jsz?accounts=true&streams=true")
        finally:
            http.close()

        for account in json.loads(body).get("account_details", []):
            for stream in account.get("stream_detail") or []:
                if stream["name"] == STREAM:
                    return stream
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

    def administer_step_down_consumers(self) -> None:
        for name in self.api(f"CONSUMER.NAMES.{STREAM}")["consumers"] or []:
            if name.startswith("durable-"):
                self.api(f"CONSUMER.LEADER.STEPDOWN.{STREAM}.{name}")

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

    def administer_scratch_stream(self) -> None:
        """Removes messages from another stream by a limit, an erasure and a purge, and then deletes that stream."""
        name = "scratch-" + os.urandom(8).hex()
        self.api(f"STREAM.CREATE.{name}", name=name, num_replicas=len(founders()), max_msgs=3)
        positions = [self.request(name, "old")["seq"] for _ in range(4)]
        self.api(f"STREAM.MSG.DELETE.{name}", seq=positions[2])
        self.api(f"STREAM.PURGE.{name}")
        positions.append(self.request(name, "new")["seq"])
        expect(positions == sorted(set(positions)), "positions rise although messages are removed", positions)
        self.api(f"STREAM.DELETE.{name}")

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
    # These outlast a connection, as the durable consumer does.
    has_durable: ClassVar[bool | None] = None
    pulled: ClassVar[dict[int, str]] = {}
    reported: ClassVar[int] = 0

    def append(self, value: str) -> int:
        return self.store(value)

    def watch(self) -> Events:
        # A copy of the client keeps its kind of consumer, because a change would hide one that is stuck.
        if Log.has_durable is None:
            Log.has_durable = self.node.index % 2 == 1
        return self.pull_in_order() if Log.has_durable else self.watch_from(1)

    def pull_in_order(self) -> Events:
        """Reports each entry once. If NATS never delivers one, the watch falls silent, which fails the run."""
        for position, _, value in self.pull():
            expect(Log.pulled.setdefault(position, value) == value, "a redelivery has the same value", f"position {position}")
            while Log.reported + 1 in Log.pulled:
                Log.reported += 1
                yield Log.reported, "", Log.pulled[Log.reported]

    def watch_from(self, position: int) -> Events:
        heartbeat = HEARTBEAT_SECONDS * SECOND
        consumer = self.create_consumer(deliver_policy="by_start_sequence", opt_start_seq=position, idle_heartbeat=heartbeat)
        # It begins at the end of the stream if the position is beyond that.
        return (event for event in self.follow(consumer) if event[0] >= position)


class Durable(Stream):
    def publish(self, value: str) -> None:
        self.store(value)

    def watch(self) -> Events:
        return self.pull()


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
