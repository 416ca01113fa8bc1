"""A client with every operation and no server. `probe.rs` is its twin, and `protocol/tests/libraries.rs` drives both."""

import itertools
import threading
from collections.abc import Iterator

from seaworthy_client import (
    Node,
    NoEffect,
    expect,
    founders,
    revision,
    serve,
    time_left,
)

numbers = itertools.count(1)
appended = threading.Event()


class Probe:
    def __init__(self, node: Node) -> None:
        if node.index == 2:
            raise OSError("refused")
        self.number = next(numbers)

    def setup(self) -> None:
        print("{half a line", end="")

    def put(self, key: str, value: str) -> None:
        while key == "slow":
            threading.Event().wait(time_left())
        if key == "follower":
            raise NoEffect(value)
        revision(7)

    def get(self, key: str) -> str | None:
        return key or None

    def compare_and_swap(self, key: str, expected: str | None, value: str) -> str:
        return f"{key} {expected or 'none'} {value}"

    def delete(self, key: str) -> None:
        raise AssertionError(key)

    def append(self, value: str) -> int:
        appended.set()
        return len(value)

    def read(self, position: int) -> str:
        return "ab"[:position]

    def watch(self) -> Iterator[tuple[int, str, str | None]]:
        yield 1, "k", None
        appended.wait()

    def state(self) -> str:
        return f"connection {self.number} of {founders()[0].host}"

    def leader(self) -> bool:
        return True

    def join(self, node: Node) -> None:
        raise NoEffect(node.ip)

    def remove(self, node: Node) -> None:
        raise NoEffect(node.host)

    def administer_compact(self) -> None:
        expect(True, "holds")
        expect(False, "sorted", 21)


serve(Probe, stale_reads=True)
