"""Just enough of gRPC, HTTP/2 and Protocol Buffers for one call at a time. It never repeats a request."""

from time import monotonic

from seaworthy_client import Node, Socket

# The types and the flags of frames.
DATA, HEADERS, RESET, SETTINGS, PING, GO_AWAY, WINDOW_UPDATE = 0, 1, 3, 4, 6, 7, 8
END_STREAM, ACK, END_HEADERS = 1, 1, 4

FRAME_MAX = 16384
FIRST_WINDOW = 65535
LARGE_WINDOW = (2**30).to_bytes(4, "big")

# A server closes a connection that ignores its pings, and this one answers only during a call.
IDLE_SECONDS_MAX = 2

# No table of earlier headers, and a large window for each reply.
OWN_SETTINGS = b"\0\x01" + bytes(4) + b"\0\x04" + LARGE_WINDOW

# The characters of HPACK's canonical Huffman code (RFC 7541), by the length of their codes. The rest is not printable.
HUFFMAN = {
    5: "012aceiost",
    6: " %-./3456789=A_bdfghlmnpru",
    7: ":BCDEFGHIJKLMNOPQRSTUVWYjkqvwxyz",
    8: "&*,;XZ",
    10: '!"()?',
    11: "'+|",
    12: "#>",
    13: "\0$@[]~",
    14: "^}",
    15: "<`{",
    19: "\\",
}


class GrpcError(Exception):
    """The server has answered with a status other than OK."""

    def __init__(self, status: int, message: str) -> None:
        super().__init__(f"status {status}: {message}")
        self.status = status


def varint(number: int) -> bytes:
    return bytes([number]) if number < 128 else bytes([number % 128 + 128]) + varint(number // 128)


def field(number: int, value: bytes | int) -> bytes:
    """Encodes an integer, a string or a message as a field."""
    if isinstance(value, int):
        return varint(number << 3) + varint(value)
    return varint(number << 3 | 2) + varint(len(value)) + value


def frame(kind: int, flags: int, stream: int, payload: bytes = b"") -> bytes:
    return len(payload).to_bytes(3, "big") + bytes([kind, flags]) + stream.to_bytes(4, "big") + payload


def decode_huffman(data: bytes) -> str:
    text = ""
    length = rank = 0
    for bit in "".join(f"{byte:08b}" for byte in data):
        length += 1
        rank = rank * 2 + int(bit)
        characters = HUFFMAN.get(length, "")
        if rank < len(characters):
            text += characters[rank]
            length = rank = 0
        else:
            rank -= len(characters)
    return text


class Reader:
    """Reads the parts of a message, or of a block of headers."""

    def __init__(self, data: bytes) -> None:
        self.rest = data

    def take(self, count: int) -> bytes:
        taken = self.rest[:count]
        self.rest = self.rest[count:]
        return taken

    def varint(self) -> int:
        byte = self.take(1)[0]
        return byte if byte < 128 else byte - 128 + 128 * self.varint()

    def header_number(self, mask: int) -> int:
        number = self.take(1)[0] & mask
        return number if number < mask else number + self.varint()

    def header_text(self) -> str:
        is_compressed = self.rest[0] & 0x80
        data = self.take(self.header_number(0x7F))
        return decode_huffman(data) if is_compressed else data.decode()

    def headers(self) -> dict[str, str]:
        """Returns the headers whose names are not in HPACK's static table."""
        found = {}
        while self.rest:
            first = self.rest[0]
            if first & 0x80:  # A whole header from the table.
                self.header_number(0x7F)
            elif first & 0xE0 == 0x20:  # The size of the table.
                self.header_number(0x1F)
            elif self.header_number(0x3F if first & 0x40 else 0x0F):  # A name from the table.
                self.header_text()
            else:
                name = self.header_text()
                found[name] = self.header_text()
        return found


class Message:
    """A decoded message without fields of a fixed width. Of a repeated field, it keeps the last value."""

    def __init__(self, data: bytes) -> None:
        self.numbers: dict[int, int] = {}
        self.strings: dict[int, bytes] = {}
        reader = Reader(data)
        while reader.rest:
            number, kind = divmod(reader.varint(), 8)
            assert kind in (0, 2), f"field {number} has the wire type {kind}"
            if kind == 0:
                self.numbers[number] = reader.varint()
            else:
                self.strings[number] = reader.take(reader.varint())

    def number(self, number: int) -> int:
        return self.numbers.get(number, 0)

    def text(self, number: int) -> str:
        return self.strings.get(number, b"").decode(errors="replace")

    def message(self, number: int) -> "Message":
        return Message(self.strings.get(number, b""))


class Grpc:
    """A connection. A request must fit in `FIRST_WINDOW`."""

    def __init__(self, node: Node, port: int) -> None:
        self.node = node
        self.port = port
        self.connect()

    def connect(self) -> None:
        self.used_at = monotonic()
        self.stream = -1
        self.window = FIRST_WINDOW
        self.socket = Socket(self.node, self.port)
        preface = b"PRI * HTTP/2.0\r\n\r\nSM\r\n\r\n"
        self.socket.send(preface + frame(SETTINGS, 0, 0, OWN_SETTINGS) + frame(WINDOW_UPDATE, 0, 0, LARGE_WINDOW))

    def close(self) -> None:
        self.socket.close()

    def call(self, path: str, request: bytes = b"") -> Message:
        if monotonic() - self.used_at > IDLE_SECONDS_MAX:
            self.close()
            self.connect()
        self.used_at = monotonic()
        self.send(path, b"\0" + len(request).to_bytes(4, "big") + request)

        reply = b""
        while True:
            kind, flags, payload = self.receive()
            if kind == DATA:
                reply += payload
            elif kind == HEADERS and flags & END_STREAM:
                break

        trailers = Reader(payload).headers()
        if status := int(trailers["grpc-status"]):
            raise GrpcError(status, trailers.get("grpc-message", "").replace("%20", " "))
        return Message(reply[5:])

    def send(self, path: str, body: bytes) -> None:
        self.stream += 2
        while self.window < len(body):
            self.receive()
        self.window -= len(body)

        target = {":method": "POST", ":scheme": "http", ":authority": self.node.host, ":path": path}
        headers = target | {"content-type": "application/grpc"}
        block = "".join(f"\0{chr(len(name))}{name}{chr(len(value))}{value}" for name, value in headers.items())
        frames = frame(HEADERS, END_HEADERS, self.stream, block.encode())
        for start in range(0, len(body), FRAME_MAX):
            end = start + FRAME_MAX
            frames += frame(DATA, END_STREAM if end >= len(body) else 0, self.stream, body[start:end])
        self.socket.send(frames)

    def receive(self) -> tuple[int, int, bytes]:
        """Returns the type, the flags and the payload of the next frame, and handles those about the connection."""
        head = self.socket.receive(9)
        kind, flags = head[3:5]
        stream = int.from_bytes(head[5:], "big")
        payload = self.socket.receive(int.from_bytes(head[:3], "big"))

        if kind in (SETTINGS, PING) and not flags & ACK:
            self.socket.send(frame(kind, ACK, 0, payload if kind == PING else b""))
        elif kind == WINDOW_UPDATE and stream == 0:
            self.window += int.from_bytes(payload, "big")
        elif kind == GO_AWAY or (kind == RESET and stream == self.stream):
            raise ConnectionError("the server has ended the stream")
        return kind, flags, payload
