"""Uses a topic of Kafka with one partition as an append-only log."""

from __future__ import annotations

import time
from itertools import count
from struct import calcsize, pack, unpack_from
from zlib import crc32

from seaworthy_client import Node, NoEffect, Socket, founders, serve, write_id

TYPE_CHECKING = False
if TYPE_CHECKING:
    from collections.abc import Iterator

BROKER_PORT, CONTROLLER_PORT = 9092, 9093

# The key and the version of each request. From this version of FETCH on, a follower serves consumers too.
PRODUCE, FETCH, METADATA, INIT_PRODUCER_ID = (0, 3), (1, 11), (3, 4), (22, 1)
CREATE_TOPICS, DELETE_TOPICS, ELECT_LEADERS = (19, 2), (20, 1), (43, 1)
INCREMENTAL_ALTER_CONFIGS, ALTER_PARTITION_REASSIGNMENTS, ALTER_CLIENT_QUOTAS = (44, 0), (45, 0), (49, 0)

OFFSET_OUT_OF_RANGE, UNKNOWN_TOPIC, TOPIC_EXISTS, NOT_CONTROLLER = 1, 3, 36, 41
OFFSET_NOT_AVAILABLE, ELECTION_NOT_NEEDED = 78, 84

TIMEOUT_MS = 5000
POLL_MS = 500
FETCH_BYTES = 1 << 20


def string(text: str) -> bytes:
    return pack(">h", len(text)) + text.encode()


# The head of an array with one element.
ONE = pack(">i", 1)

# An array with the topic "log", and that with its partition 0. Only administration uses the other topic.
TOPIC = ONE + string("log")
PARTITION = TOPIC + ONE + pack(">i", 0)
OTHER_TOPIC = ONE + string("other")


def crc_of_byte(crc: int) -> int:
    for _ in range(8):
        crc = crc >> 1 ^ (0x82F63B78 if crc & 1 else 0)
    return crc


CRC_TABLE = [crc_of_byte(byte) for byte in range(256)]


def crc32c(data: bytes) -> int:
    crc = 0xFFFFFFFF
    for byte in data:
        crc = crc >> 8 ^ CRC_TABLE[crc & 0xFF ^ byte]
    return crc ^ 0xFFFFFFFF


def sized(data: bytes) -> bytes:
    """Returns the bytes after their length, as a signed varint."""
    head = bytearray()
    length = 2 * len(data)
    while length >= 128:
        head.append(length % 128 + 128)
        length //= 128
    return bytes([*head, length]) + data


def batch_of(value: bytes, producer: int, sequence: int) -> bytes:
    """Returns a batch with one record that has no key. It needs the time, or a broker may forget its producer."""
    now = int(time.time() * 1000)
    record = sized(b"\0\0\0\1" + sized(value) + b"\0")
    checked = pack(">hiqqqhii", 0, 0, now, now, producer, 0, sequence, 1) + record
    return pack(">qiibI", 0, len(checked) + 9, -1, 2, crc32c(checked)) + checked


class Reply:
    def __init__(self, data: bytes) -> None:
        self.data = data
        self.offset = 0

    def skip(self, count: int) -> bytes:
        self.offset += count
        return self.data[self.offset - count : self.offset]

    def number(self, kind: str) -> int:
        return unpack_from(">" + kind, self.skip(calcsize(kind)))[0]

    def string(self) -> bytes:
        return self.skip(max(self.number("h"), 0))

    def varint(self) -> int:
        byte = self.number("B")
        return byte if byte < 128 else byte - 128 + 128 * self.varint()

    def check(self, *tolerated: int) -> int:
        error = self.number("h")
        if error not in (0, *tolerated):
            raise OSError(f"error code {error}")
        return error

    def records(self) -> Iterator[tuple[int, str]]:
        """Yields the position and the value of each batch in the rest of the reply. The broker may cut the last one short."""
        while self.offset + 12 <= len(self.data):
            position, size = self.number("q"), self.number("i")
            batch = Reply(self.skip(size))
            if len(batch.data) < size:
                return

            # The rest of the batch's header, and the record up to its value.
            batch.skip(49)
            for _ in range(5):
                batch.varint()
            yield position, batch.skip(batch.varint() // 2).decode(errors="replace")


# The producer and the sequence number of each write. All attempts of a write come from one process, and send the same.
stamps: dict[str, tuple[int, int]] = {}

# The next stamp of a producer is free only once its last write is acknowledged. After an unknown outcome, use a new
# producer: the broker could drop the next write as a duplicate.
stamps_after: dict[str, tuple[int, int]] = {}
free_stamps: list[tuple[int, int]] = []

# Each quota is for a client that never connects. The oldest is the first to be removed.
quota_numbers = count()
quotas: list[str] = []


class Kafka:
    def __init__(self, node: Node, port: int = BROKER_PORT) -> None:
        self.node = node
        self.socket = Socket(node, port)

    def call(self, api: tuple[int, int], body: bytes) -> Reply:
        request = pack(">hhih", *api, 0, 0) + body
        self.socket.send(pack(">i", len(request)) + request)
        return Reply(self.socket.receive(int.from_bytes(self.socket.receive(4), "big"))[4:])

    def command(self, api: tuple[int, int], body: bytes, *tolerated: int, error_at: int) -> int:
        """Sends a request, and checks the error code at one offset of its reply."""
        reply = self.call(api, body)
        reply.skip(error_at)
        return reply.check(*tolerated)

    def create(self, topic: bytes) -> None:
        body = topic + pack(">ihiii?", 1, len(founders()), 0, 0, TIMEOUT_MS, False)
        self.command(CREATE_TOPICS, body, TOPIC_EXISTS, error_at=4 + len(topic))

    def setup(self) -> None:
        self.create(TOPIC)

    def leader(self) -> bool:
        reply = self.call(METADATA, TOPIC + b"\0")
        reply.skip(4)
        for _ in range(reply.number("i")):
            # The id, host, port and rack of a broker.
            for _ in range(2):
                reply.skip(4)
                reply.string()
        reply.string()
        reply.skip(8)
        reply.check()
        reply.string()
        reply.skip(11)
        return reply.number("i") == self.node.id

    def next_stamp(self) -> tuple[int, int]:
        try:
            return free_stamps.pop()
        except IndexError:
            reply = self.call(INIT_PRODUCER_ID, pack(">hi", -1, TIMEOUT_MS))
            reply.skip(4)
            reply.check()
            return reply.number("q"), 0

    def append(self, value: str) -> int:
        # The error NOT_LEADER_OR_FOLLOWER would not be certain: it also follows an append by a leader that steps down.
        if not self.leader():
            raise NoEffect("not the leader")
        write = write_id()
        if write not in stamps:
            producer, sequence = stamp = self.next_stamp()
            # A late attempt may run at the same time.
            if stamps.setdefault(write, stamp) is stamp:
                stamps_after[write] = producer, sequence + 1

        batch = batch_of(value.encode(), *stamps[write])
        reply = self.call(PRODUCE, pack(">hhi", -1, -1, TIMEOUT_MS) + PARTITION + pack(">i", len(batch)) + batch)
        reply.skip(len(PARTITION))
        reply.check()
        if following := stamps_after.pop(write, None):
            free_stamps.append(following)
        return reply.number("q")

    def fetch(self, position: int, size: int, wait_ms: int = 0) -> tuple[int, list[tuple[int, str]]]:
        """Returns this node's high watermark, and its committed records from a position on. The first may exceed the size."""
        head = pack(">iiiibii", -1, wait_ms, 1, size, 0, 0, -1)
        reply = self.call(FETCH, head + PARTITION + pack(">iqqiih", -1, position, -1, size, 0, 0))
        reply.skip(4)
        reply.check()
        reply.skip(4 + len(PARTITION))
        if reply.check(OFFSET_OUT_OF_RANGE, OFFSET_NOT_AVAILABLE):
            # The broker does not wait for a position after the end of its log.
            time.sleep(wait_ms / 1000)
            return 0, []
        watermark = reply.number("q")
        reply.skip(28)
        return watermark, list(reply.records())

    def read(self, position: int) -> str | None:
        _, records = self.fetch(position, 1)
        return dict(records).get(position)

    def watch(self) -> Iterator[tuple[int, str, str]]:
        watermark, _ = self.fetch(0, 1)
        return self.watch_from(watermark)

    def watch_from(self, position: int) -> Iterator[tuple[int, str, str]]:
        while True:
            _, records = self.fetch(position, FETCH_BYTES, POLL_MS)
            for found, value in records:
                yield found, "", value
                position = found + 1

    def state(self) -> str:
        end = checksum = 0
        while records := self.fetch(end, FETCH_BYTES)[1]:
            for position, value in records:
                checksum = crc32(f"{position} {value}\n".encode(), checksum)
                end = position + 1
        return f"{end} records, checksum {checksum:08x}"

    def administer_elect_preferred(self) -> None:
        reply = self.call(ELECT_LEADERS, b"\0" + PARTITION + pack(">i", TIMEOUT_MS))
        reply.skip(4)
        reply.check()
        reply.skip(len(PARTITION))
        reply.check(ELECTION_NOT_NEEDED)

    def administer_lead(self) -> None:
        """Makes this node the preferred replica, and elects it."""
        replicas = [self.node.id, *(node.id for node in founders() if node.id != self.node.id)]
        # This request is compact: a length is one byte and one too high, and a zero ends the header and each structure.
        partition = b"\2\4log\2" + pack(">i", 0)
        order = pack(f">B{len(replicas)}i", len(replicas) + 1, *replicas)
        reply = self.call(ALTER_PARTITION_REASSIGNMENTS, pack(">xi", TIMEOUT_MS) + partition + order + b"\0\0\0")
        reply.skip(5)
        reply.check()
        reply.skip(max(reply.varint() - 1, 0) + len(partition))
        reply.check()
        self.administer_elect_preferred()

    def administer_create_topic(self) -> None:
        self.create(OTHER_TOPIC)

    def administer_delete_topic(self) -> None:
        self.command(DELETE_TOPICS, OTHER_TOPIC + pack(">i", TIMEOUT_MS), UNKNOWN_TOPIC, error_at=4 + len(OTHER_TOPIC))

    def alter(self, api: tuple[int, int], change: bytes) -> None:
        """Sends a change to this node's controller. If another one is active, the broker passes it on."""
        body = ONE + change + b"\0"
        controller = Kafka(self.node, CONTROLLER_PORT)
        try:
            if controller.command(api, body, NOT_CONTROLLER, error_at=8):
                self.command(api, body, error_at=8)
        finally:
            controller.close()

    def alter_config(self, removes: bool) -> None:
        setting = string("index.interval.bytes") + pack(">?", removes) + string("100")
        self.alter(INCREMENTAL_ALTER_CONFIGS, b"\2" + string("log") + ONE + setting)

    def administer_set_config(self) -> None:
        self.alter_config(removes=False)

    def administer_reset_config(self) -> None:
        self.alter_config(removes=True)

    def alter_quota(self, client: str, removes: bool) -> None:
        rate = string("producer_byte_rate") + pack(">d?", 1e6, removes)
        self.alter(ALTER_CLIENT_QUOTAS, ONE + string("client-id") + string(client) + ONE + rate)

    def administer_add_quota(self) -> None:
        quotas.append(f"client{next(quota_numbers)}")
        self.alter_quota(quotas[-1], removes=False)

    def administer_remove_quota(self) -> None:
        if quotas:
            self.alter_quota(quotas.pop(0), removes=True)

    def close(self) -> None:
        self.socket.close()


# A follower or a new leader may not know yet which messages are committed. By default, a batch has at most 1 MiB.
serve(Kafka, stale_reads=True, consecutive=True, deduplicates=True, value_max=1_000_000)
