"""Prints the compiled form of modules. Runs on the simulated machine of a client.

The arguments are the modules that the client has read, `--`, and its files and folders. For each module, it prints the path of
its compiled file, a zero byte, the size of that file in four bytes, and its contents.
"""

import marshal
import os
import sys
from importlib.util import MAGIC_NUMBER, cache_from_source

# The most bytes of the modules that a client has not imported at its start, but may import later.
FURTHER_BYTES_MAX = 256 << 10

# The number of paths after which no further folder is searched for those.
PATHS_MAX = 1_000

# These flags tell Python not to compare the file with its source, which cannot change on that machine.
HEADER = MAGIC_NUMBER + (1).to_bytes(4, "little") + bytes(8)


def modules_in(roots):
    """Yields the modules among the roots and in their folders, level by level."""
    paths = list(roots)
    for path in paths:
        if path.endswith(".py"):
            if os.path.isfile(path) and not os.path.islink(path):
                yield path
        elif len(paths) < PATHS_MAX and os.path.isdir(path) and not os.path.islink(path):
            paths.extend(os.path.join(path, name) for name in sorted(os.listdir(path)))


def print_compiled(path):
    """Prints a module, unless it is invalid. Python reports that when the client imports it."""
    try:
        with open(path, "rb") as file:
            compiled = HEADER + marshal.dumps(compile(file.read(), path, "exec", dont_inherit=True))
    except (OSError, SyntaxError, ValueError, RecursionError, MemoryError):
        return
    sys.stdout.buffer.write(os.fsencode(cache_from_source(path)) + b"\0" + len(compiled).to_bytes(4, "little") + compiled)


def main():
    end = sys.argv.index("--")
    imported = set(sys.argv[1:end])
    for path in sorted(imported):
        print_compiled(path)

    left = FURTHER_BYTES_MAX
    for path in modules_in(sys.argv[end + 1 :]):
        size = os.path.getsize(path)
        if path not in imported and size <= left:
            left -= size
            print_compiled(path)


main()
