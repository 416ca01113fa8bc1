"""Speaks Seaworthy's client protocol, version 1. It needs no changes: write a class, and pass it to `serve`.

An instance of the class is a connection to one node. Its constructor gets the `Node`. It serves one operation at a time, and is
replaced after an unknown outcome. It needs either `put` and `get`, or `append` and `read`:

    put(key, value)
    get(key) -> str | None
    compare_and_swap(key, expected, value) -> str | None    returns what it found, so `expected` after a swap
    delete(key)
    range(prefix) -> dict[str, str]                         returns the current keys with a prefix, from one instant
    range_at(prefix, revision) -> dict[str, str]            returns them as they were then
    transact(reads, conditions, writes) -> dict[str, str]   returns what it has read, and writes if the conditions hold
    lease(key, value, seconds) -> str                       writes a key that expires, and returns a name for its lease
    renew(lease) -> bool, revoke(lease)                     `renew` returns whether the lease was alive
    permit(user, allowed)                                   grants one of the `users()` a permission, or withdraws it
    access(user) -> bool                                    uses that permission, and returns whether the server allows it
    append(value) -> int                                    returns the position in the log
    publish(value)                                          in place of `append`, if the server names no position
    read(position) -> str | None
    watch()                                                 yields (position, key, value) for each change; the key of a log is ""
    watch_from(position)                                    does the same from a position on, until its time is up
    setup()                                                 prepares a new cluster; repeated until it succeeds
    state() -> str                                          returns the data of its own node, or their hash
    leader() -> bool                                        returns whether its own node leads
    join(node), remove(node)                                change the members
    administer_NAME()                                       changes no value, such as `administer_compact`
    close()

An exception means that the outcome is unknown, unless it is `NoEffect`. So never retry a write: it could take effect twice.

Every run starts several clients, and pays for each of their imports. So this file has `Socket` and `Http`, and imports little.
"""

from __future__ import annotations

import _thread
import json
import os
import socket
import sys
import time

TYPE_CHECKING = False
if TYPE_CHECKING:
    from collections.abc import Iterator
    from typing import Any

    Json = dict[str, Any]

PROTOCOL = 1

OPERATIONS = (
    "setup", "put", "get", "compare_and_swap", "delete", "append", "read", "watch", "state", "leader", "join", "remove",
    "range", "range_at", "transact", "lease", "renew", "revoke", "permit", "access", "publish", "watch_from",
)

# The fields of a task that are arguments of its method, in order.
ARGUMENTS = ("key", "expected", "value", "prefix", "revision", "reads", "conditions", "writes", "lease", "user", "allowed")

# The field of the result for each method that returns something.
RESULTS = {
    "get": "value", "compare_and_swap": "value", "state": "value", "append": "position", "leader": "leads",
    "range": "found", "range_at": "found", "transact": "found", "lease": "lease", "renew": "alive", "access": "allowed",
}

WITH_REVISION = ("put", "get", "compare_and_swap", "delete", "range", "transact")
WATCHES = ("watch", "watch_from")

# These say that the client is wrong, not the server. They end the run without a verdict.
MISTAKES = (AssertionError, AttributeError, ImportError, NameError, NotImplementedError, SyntaxError, TypeError)


class NoEffect(Exception):
    """Says that an operation has certainly had no effect, and never will: for example, the node says that it does not lead."""


class Node:
    """A machine that runs the server."""

    def __init__(self, fields: Json) -> None:
        self.index: int = fields["index"]  # From 0, as in scenarios.
        self.id: int = fields["id"]  # From 1.
        self.host: str = fields["host"]
        self.ip: str = fields["ip"]


_founders: list[Node] = []
_users: list[str] = []

# The task that each thread works on, with its deadline and its revision.
_current = _thread._local()

_output = 1
_output_lock = _thread.allocate_lock()


def founders() -> list[Node]:
    """Returns the nodes with which the cluster begins."""
    return list(_founders)


def users() -> list[str]:
    """Returns the users that `setup` must create, without their permission. Only a run that uses `permit` has any."""
    return list(_users)


def write_id() -> str:
    """Returns the identifier of the current write, if the client `deduplicates`."""
    identifier: str = _current.task.get("id", "")
    return identifier


def progress(position: int) -> None:
    """Reports that the server claims to have sent the current watch all changes up to a position."""
    _emit({"task": _current.task["task"], "progress": position})


def time_left() -> float | None:
    """Returns the seconds that the current operation has left, or raises `TimeoutError`. Pass it to each call that waits.

    A watch has no time limit once it is connected, and gets `None`.
    """
    deadline: float | None = _current.deadline
    if deadline is None:
        return None
    left = deadline - time.monotonic()
    if left <= 0:
        raise TimeoutError("timed out")
    return left


def revision(number: int) -> None:
    """Reports the revision of the whole store that the current operation on a key has made or read."""
    _current.revision = number


def expect(holds: bool, name: str, details: object = "") -> None:
    """Fails the run, as a failure of the server, unless a condition holds. Failures with the same name count as one kind."""
    if not holds:
        _emit({"assertion": name, "details": str(details)})


def serve(
    connection: type,
    *,
    stale_reads: bool = False,
    consecutive: bool = False,
    redelivers: bool = False,
    deduplicates: bool = False,
    value_max: int = 0,
) -> None:
    """Runs the client until its standard input ends.

    `stale_reads` says that a read may return an old state, and `consecutive` that positions or revisions rise by one.
    `redelivers` says that a watch of the log may repeat entries, and `deduplicates` that the server executes a write only once
    for each `write_id()`. With `value_max`, some runs write values of up to that many bytes.
    """
    # Whatever else the program prints goes to its log, and cannot get into a message.
    global _output
    _output = os.dup(1)
    os.dup2(2, 1)
    sys.stdout = sys.stderr

    hello = json.loads(sys.stdin.buffer.readline())
    _founders.extend(map(Node, hello["founders"]))
    _users.extend(hello.get("users", []))
    _emit({
        "protocol": PROTOCOL,
        "operations": [name for name in OPERATIONS if hasattr(connection, name)],
        "administer": [name.removeprefix("administer_") for name in dir(connection) if name.startswith("administer_")],
        "stale_reads": stale_reads,
        "consecutive": consecutive,
        "redelivers": redelivers,
        "deduplicates": deduplicates,
        "value_max": value_max,
    })
    _Workers(connection).work()


def _emit(message: Json) -> None:
    line = json.dumps(message).encode() + b"\n"
    with _output_lock:
        while line:
            line = line[os.write(_output, line):]


class _Workers:
    """The threads that run tasks. One of them always waits for the next line, so no task delays another."""

    def __init__(self, connection: type) -> None:
        self.connection = connection
        self.reading = _thread.allocate_lock()
        # Guards the number of threads without a task, and the unused connections to each node.
        self.lock = _thread.allocate_lock()
        self.idle = 1
        self.unused: dict[int, list[Any]] = {}

    def work(self) -> None:
        try:
            while task := self.next_task():
                result = self.run(task)
                with self.lock:
                    self.idle += 1
                _emit({"task": task["task"], **result})
        except BaseException:  # noqa: BLE001 - Nothing else would end the other threads.
            sys.excepthook(*sys.exc_info())
            os._exit(1)
        os._exit(0)

    def next_task(self) -> Json | None:
        with self.reading:
            line = sys.stdin.buffer.readline()
        with self.lock:
            if self.idle == 1:
                _thread.start_new_thread(self.work, ())
            else:
                self.idle -= 1
        return json.loads(line) if line else None

    def run(self, task: Json) -> Json:
        node = Node(task["node"])
        _begin(task)
        try:
            connection = self.take(node, is_for_watch=task["operation"] in WATCHES)
        except MISTAKES:
            raise
        except Exception as error:  # noqa: BLE001 - Each library has its own.
            return _failure("unconnected", error)

        try:
            result = {"result": "ok", **_execute(connection, task)}
        except MISTAKES:
            raise
        except Exception as error:  # noqa: BLE001 - Each library has its own.
            result = _failure("no_effect" if isinstance(error, NoEffect) else "unknown", error)

        if result["result"] == "unknown" or task["operation"] in WATCHES:
            _close(connection)
        else:
            with self.lock:
                self.unused.setdefault(node.index, []).append(connection)
        return result

    def take(self, node: Node, is_for_watch: bool) -> Any:
        with self.lock:
            if self.unused.get(node.index) and not is_for_watch:
                return self.unused[node.index].pop()
        return self.connection(node)


def _begin(task: Json) -> None:
    _current.task = task
    _current.deadline = time.monotonic() + task["timeout_ms"] / 1000
    _current.revision = None


def _failure(result: str, error: Exception) -> Json:
    return {"result": result, "error": f"{type(error).__name__}: {error}"}


def _close(connection: Any) -> None:
    try:
        if hasattr(connection, "close"):
            connection.close()
    except MISTAKES:
        raise
    except Exception as error:  # noqa: BLE001 - The connection has failed already.
        print(f"close: {error}")


def _execute(connection: Any, task: Json) -> Json:
    """Runs a task, and returns the fields of its result."""
    operation = task["operation"]
    name = "administer_" + task["name"] if operation == "administer" else operation
    method = getattr(connection, name)

    if operation == "read":
        values = []
        for position in task["positions"]:
            _begin(task)
            values.append(method(position))
        return {"values": values}
    if operation in WATCHES:
        _watch(method, task)
        return {}

    arguments = [task[field] for field in ARGUMENTS if field in task]
    if "lifetime_ms" in task:
        arguments.append(task["lifetime_ms"] // 1000)
    if "member" in task:
        arguments.append(Node(task["member"]))

    returned = method(*arguments)
    result = {RESULTS[operation]: returned} if operation in RESULTS else {}
    if operation in WITH_REVISION:
        result["revision"] = _current.revision
    return result


def _watch(method: Any, task: Json) -> None:
    """Reports the events of a watch. One from a position succeeds when its time is up."""
    if task["operation"] == "watch":
        _current.deadline = None

    try:
        for position, key, value in method(task["position"]) if "position" in task else method():
            _emit({"task": task["task"], "event": {"position": position, "key": key, "value": value}})
            if task.get("pause_ms"):
                time.sleep(task["pause_ms"] / 1000)
            time_left()
    except TimeoutError:
        if task["operation"] == "watch":
            raise


class Socket:
    """A TCP connection that keeps the time limit of the current operation."""

    def __init__(self, node: Node, port: int) -> None:
        self._received = b""
        self._socket = socket.socket()
        self._socket.setsockopt(socket.IPPROTO_TCP, socket.TCP_NODELAY, 1)
        self._socket.settimeout(time_left())
        self._socket.connect((node.ip, port))

    def close(self) -> None:
        self._socket.close()

    def send(self, data: bytes) -> None:
        self._socket.settimeout(time_left())
        self._socket.sendall(data)

    def receive(self, count: int) -> bytes:
        """Returns exactly `count` bytes."""
        while len(self._received) < count:
            self._wait()
        data = self._received[:count]
        self._received = self._received[count:]
        return data

    def receive_line(self) -> bytes:
        """Returns the next line, without its CRLF."""
        while b"\r\n" not in self._received:
            self._wait()
        line, _, self._received = self._received.partition(b"\r\n")
        return line

    def _wait(self) -> None:
        self._socket.settimeout(time_left())
        data = self._socket.recv(65536)
        if not data:
            raise ConnectionError("the server has closed the connection")
        self._received += data


class Http:
    """A connection for HTTP/1.1. It never repeats a request, and follows no redirect."""

    def __init__(self, node: Node, port: int) -> None:
        self._node = node
        self._port = port
        self._socket = Socket(node, port)
        self._is_spent = False

    def close(self) -> None:
        self._socket.close()

    def request(self, method: str, path: str, body: str = "", headers: Json | None = None) -> tuple[int, str]:
        """Returns the status and the body of the response."""
        status, chunks = self.stream(method, path, body, headers)
        return status, b"".join(chunks).decode(errors="replace")

    def stream(self, method: str, path: str, body: str = "", headers: Json | None = None) -> tuple[int, Iterator[bytes]]:
        """Returns the status of the response, and its body as it arrives. Read all of that before the next request."""
        if self._is_spent:
            self._socket.close()
            self._socket = Socket(self._node, self._port)

        data = body.encode()
        fields = {"Host": f"{self._node.host}:{self._port}", "Content-Length": len(data), **(headers or {})}
        head = "".join(f"{name}: {value}\r\n" for name, value in fields.items())
        self._socket.send(f"{method} {path} HTTP/1.1\r\n{head}\r\n".encode() + data)

        version, status = self._socket.receive_line().split()[:2]
        received = {}
        while line := self._socket.receive_line().lower():
            name, _, value = line.partition(b":")
            received[name] = value.strip()
        self._is_spent = version == b"HTTP/1.0" or received.get(b"connection") == b"close"
        return int(status), self._body(int(status), received)

    def _body(self, status: int, headers: dict[bytes, bytes]) -> Iterator[bytes]:
        if headers.get(b"transfer-encoding") == b"chunked":
            while size := int(self._socket.receive_line().partition(b";")[0], 16):
                yield self._socket.receive(size + 2)[:-2]
            while self._socket.receive_line():
                pass
        elif b"content-length" in headers:
            yield self._socket.receive(int(headers[b"content-length"]))
        elif status not in (204, 304):
            # A crash of the server would look like the end of a shorter value.
            raise ValueError(f"a response with the status {status} has neither a length nor chunks")


def quote(text: str) -> str:
    """Escapes a text for a part of a URL."""
    return "".join(chr(byte) if bytes([byte]).isalnum() or byte in b"-._~" else f"%{byte:02X}" for byte in text.encode())
