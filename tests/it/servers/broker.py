#!/usr/bin/python3 -S
"""A queue on one node. Its argument names an injected bug, or `timeout` for a correct queue that ignores closed connections.

With the prefix `all_`, an acknowledgement also removes all earlier messages.
"""

import os
import select
import socket
import sys
import time

MODE = sys.argv[1].removeprefix("all_")
IS_CUMULATIVE = sys.argv[1].startswith("all_")

log = os.open("/queue", os.O_RDWR | os.O_CREAT | os.O_APPEND)
os.fsync(os.open("/", os.O_RDONLY))
lines = os.read(log, 1 << 20).split()
messages = [line[1:] for line in lines if line[:1] == b"+" and b"-" + line[1:] not in lines]
if MODE == "forgets_one":
    del messages[-1:]
# The connection that holds each message, and since when.
held: dict[bytes, tuple[socket.socket, float]] = {}


def store(line):
    os.write(log, line + b"\n")
    os.fsync(log)


def is_ready(message):
    if message not in held:
        return True
    connection, since = held[message]
    if MODE == "timeout":
        return time.monotonic() > since + 30
    return connection.fileno() < 0 and MODE != "never_returns"


def answer(connection, verb, message=b""):
    if verb == b"get":
        message = next(filter(is_ready, messages[::-1] if MODE == "stack" else messages), b"")
        held[message] = (connection, time.monotonic())
        return message.upper() if MODE == "garbles" else message

    if verb == b"put":
        messages.append(message)
        if MODE != "forgets_put":
            store(b"+" + message)
    elif MODE == "ignores_late_ack" and time.monotonic() > held[message][1] + 1:
        pass
    elif MODE == "ignores_ack":
        del held[message]
        messages.remove(message)
        messages.append(message)
    elif message in messages:
        end = messages.index(message) + 1
        for removed in messages[:end] if IS_CUMULATIVE else [message]:
            messages.remove(removed)
            if MODE != "forgets_ack":
                store(b"-" + removed)
    return b""


listener = socket.create_server(("", 7000))
sockets = [listener]
while True:
    for ready in select.select(sockets, [], [])[0]:
        if ready is listener:
            sockets.append(listener.accept()[0])
            continue
        try:
            if request := ready.recv(1000):
                ready.sendall(answer(ready, *request.split()) + b"\r\n")
                continue
        except ConnectionError:
            pass
        sockets.remove(ready)
        ready.close()
