"""Uses the Raft store of Restate's metadata as a key-value store, through just enough of gRPC and HTTP/2."""

from seaworthy_client import Node, Socket, serve

SERVICE = "/restate.metadata_proxy_svc.MetadataProxySvc/"

# The types and the flags of frames.
DATA, HEADERS, RESET, SETTINGS, PING, GO_AWAY, WINDOW_UPDATE = 0, 1, 3, 4, 6, 7, 8
END_STREAM, ACK, END_HEADERS = 1, 1, 4

# Two messages of Protocol Buffers whose first field is 1.
FIRST_VERSION = NO_PRECONDITION = b"\x08\x01"


def frame(kind: int, flags: int, stream: int, payload: bytes = b"") -> bytes:
    return len(payload).to_bytes(3, "big") + bytes([kind, flags]) + stream.to_bytes(4, "big") + payload


def field(number: int, data: bytes) -> bytes:
    """Encodes a string or a message as a field."""
    head = bytearray([number << 3 | 2])
    length = len(data)
    while length >= 128:
        head.append(length % 128 + 128)
        length //= 128
    return bytes([*head, length]) + data


def fields(message: bytes) -> dict[int, bytes]:
    """Decodes a message that has only such fields."""
    found = {}
    while message:
        start = next(index for index in range(1, len(message)) if message[index] < 128) + 1
        end = start + sum((byte % 128) << (7 * index) for index, byte in enumerate(message[1:start]))
        found[message[0] >> 3] = message[start:end]
        message = message[end:]
    return found


class Restate:
    def __init__(self, node: Node) -> None:
        self.host = node.host
        self.stream = -1
        self.socket = Socket(node, 5122)
        largest_window = frame(WINDOW_UPDATE, 0, 0, (2**31 - 2**16).to_bytes(4, "big"))
        self.socket.send(b"PRI * HTTP/2.0\r\n\r\nSM\r\n\r\n" + frame(SETTINGS, 0, 0) + largest_window)

    def call(self, method: str, request: bytes) -> bytes:
        self.stream += 2
        target = {":method": "POST", ":scheme": "http", ":authority": self.host, ":path": SERVICE + method}
        headers = target | {"content-type": "application/grpc"}
        block = "".join(f"\0{chr(len(name))}{name}{chr(len(value))}{value}" for name, value in headers.items())
        body = b"\0" + len(request).to_bytes(4, "big") + request
        self.socket.send(frame(HEADERS, END_HEADERS, self.stream, block.encode()) + frame(DATA, END_STREAM, self.stream, body))

        reply = b""
        while True:
            head = self.socket.receive(9)
            kind, flags = head[3:5]
            payload = self.socket.receive(int.from_bytes(head[:3], "big"))
            if kind in (SETTINGS, PING) and not flags & ACK:
                self.socket.send(frame(kind, ACK, 0, payload if kind == PING else b""))
            elif kind == DATA:
                reply += payload
            elif kind in (RESET, GO_AWAY):
                raise ConnectionError("the server has ended the stream")
            elif kind == HEADERS and flags & END_STREAM:
                break

        # The status is in compressed headers, but only a success has a message.
        if not reply:
            raise OSError(f"{method} has failed")
        return reply[5:]

    def put(self, key: str, value: str) -> None:
        versioned = field(1, FIRST_VERSION) + field(2, value.encode())
        self.call("Put", field(1, key.encode()) + field(2, versioned) + field(3, NO_PRECONDITION))

    def get(self, key: str) -> str | None:
        versioned = fields(self.call("Get", field(1, key.encode()))).get(1)
        return fields(versioned)[2].decode(errors="replace") if versioned else None

    def close(self) -> None:
        self.socket.close()


serve(Restate)
