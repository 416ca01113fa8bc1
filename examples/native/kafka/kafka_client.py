"""Uses a topic of Kafka with one partition as an append-only log."""

from struct import calcsize, pack, unpack_from

from seaworthy_client import Node, NoEffect, Socket, founders, serve

# The key and the version of each request.
PRODUCE, FETCH, METADATA, CREATE_TOPICS = (0, 3), (1, 4), (3, 4), (19, 2)

OFFSET_OUT_OF_RANGE, NOT_LEADER_OR_FOLLOWER, TOPIC_EXISTS = 1, 6, 36
TIMEOUT_MS = 5000

# An array with the topic "log", and that with its partition 0.
TOPIC = pack(">ih3s", 1, 3, b"log")
PARTITION = TOPIC + pack(">ii", 1, 0)


def crc32c(data: bytes) -> int:
    crc = 0xFFFFFFFF
    for byte in data:
        crc ^= byte
        for _ in range(8):
            crc = crc >> 1 ^ (0x82F63B78 if crc & 1 else 0)
    return crc ^ 0xFFFFFFFF


def sized(data: bytes) -> bytes:
    """Returns the bytes after their length, as a signed varint."""
    head = bytearray()
    length = 2 * len(data)
    while length >= 128:
        head.append(length % 128 + 128)
        length //= 128
    return bytes([*head, length]) + data


def batch_of(value: bytes) -> bytes:
    """Returns a batch with one record that has no key, time or producer."""
    record = sized(b"\0\0\0\1" + sized(value) + b"\0")
    checked = pack(">hiqqqhii", 0, 0, -1, -1, -1, -1, -1, 1) + record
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


class Kafka:
    def __init__(self, node: Node) -> None:
        self.id = node.id
        self.socket = Socket(node, 9092)

    def call(self, api: tuple[int, int], body: bytes) -> Reply:
        request = pack(">hhih", *api, 0, 0) + body
        self.socket.send(pack(">i", len(request)) + request)
        return Reply(self.socket.receive(int.from_bytes(self.socket.receive(4), "big"))[4:])

    def setup(self) -> None:
        reply = self.call(CREATE_TOPICS, TOPIC + pack(">ihiii?", 1, len(founders()), 0, 0, TIMEOUT_MS, False))
        reply.skip(4 + len(TOPIC))
        reply.check(TOPIC_EXISTS)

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
        return reply.number("i") == self.id

    def append(self, value: str) -> int:
        # The error NOT_LEADER_OR_FOLLOWER would not be certain: it also follows an append by a leader that steps down.
        if not self.leader():
            raise NoEffect("not the leader")
        batch = batch_of(value.encode())
        reply = self.call(PRODUCE, pack(">hhi", -1, -1, TIMEOUT_MS) + PARTITION + pack(">i", len(batch)) + batch)
        reply.skip(len(PARTITION))
        reply.check()
        return reply.number("q")

    def read(self, position: int) -> str | None:
        # With a limit of one byte, the reply has only the batch at that position.
        reply = self.call(FETCH, pack(">iiiib", -1, 0, 0, 1, 0) + PARTITION + pack(">qi", position, 1))
        reply.skip(4 + len(PARTITION))
        error = reply.check(OFFSET_OUT_OF_RANGE, NOT_LEADER_OR_FOLLOWER)
        if error == NOT_LEADER_OR_FOLLOWER:
            raise NoEffect("not the leader")
        if error == OFFSET_OUT_OF_RANGE:
            return None
        reply.skip(20)
        if reply.number("i") <= 0 or reply.number("q") != position:
            return None

        # The rest of the batch's header, and the record up to its value.
        reply.skip(53)
        for _ in range(5):
            reply.varint()
        return reply.skip(reply.varint() // 2).decode(errors="replace")

    def close(self) -> None:
        self.socket.close()


# A new leader may not know yet which messages are committed.
serve(Kafka, stale_reads=True, consecutive=True)
