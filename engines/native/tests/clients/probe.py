"""A client with every operation and no server. `probe.rs` is its twin, and `protocol/tests/libraries.rs` drives both."""

import itertools
import threading
from collections.abc import Iterator

from seaworthy_client import (
    Node,
    NoEffect,
    expect,
    founders,
    output,
    progress,
    revision,
    serve,
    setting,
    time_left,
    users,
    write_id,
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
        if key == "stuck":
            threading.Event().wait()
        if key == "follower":
            raise NoEffect(value)
        revision(7)

    def get(self, key: str) -> str | None:
        if key == "table":
            return f"{setting('mode')} {output('token')}"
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

    def watch_from(self, position: int) -> Iterator[tuple[int, str, str | None]]:
        progress(position - 1)
        yield position, "k", None
        while True:
            threading.Event().wait(time_left())

    def range(self, prefix: str) -> dict[str, str]:
        revision(7)
        return {prefix: "now"}

    def range_at(self, prefix: str, at: int) -> dict[str, str]:
        return {prefix: str(at)}

    def transact(self, reads: list[str], conditions: dict[str, str | None], writes: dict[str, str]) -> dict[str, str]:
        return {reads[0]: f"{conditions['a'] or 'none'} {writes['b']} {write_id()}"}

    def lease(self, key: str, value: str, seconds: int) -> str:
        return f"{key} {value} {seconds}"

    def renew(self, lease: str) -> bool:
        return lease == "five"

    def revoke(self, lease: str) -> None:
        raise NoEffect(lease)

    def permit(self, user: str, allowed: bool) -> None:
        if not allowed:
            raise NoEffect(user)

    def access(self, user: str) -> bool:
        return users() == [user]

    def publish(self, value: str) -> None:
        pass

    def enqueue(self, value: str) -> None:
        pass

    def dequeue(self) -> str:
        return "job"

    def acknowledge(self, value: str) -> None:
        pass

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


serve(Probe, stale_reads=True, ordered=True, cumulative=True, detaches=True, deduplicates=True, value_max=500, settings=["mode"])
