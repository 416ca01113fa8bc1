# Functions for the `check` scripts of the examples. A script runs from the root of the repository, sources this file, and sets:
#   program   the program with Seaworthy's command line
#   node      an array with the arguments that choose the node; may be empty
#   scenarios an array with the paths that `library` runs, if a slow node cannot run all of them
set -euo pipefail
out=$(mktemp -d)
trap 'rm -rf "$out"' EXIT
node=()
scenarios=(scenarios)

fail() { echo "WRONG: $*" >&2; exit 1; }

# Runs a command of the program on the node, with its output in $out/last. Sets `code` to 0 or 1; other exit codes are errors.
try() {
  code=0
  "$program" "$@" "${node[@]}" >"$out/last" 2>"$out/errors" || code=$?
  [ "$code" -le 1 ] || { tail -n 20 "$out/errors" >&2; fail "exit code $code: $*"; }
}

# Prints a file without comments and empty lines.
listed() { sed -e '/^#/d' -e '/^$/d' "$1"; }

# passes COMMAND…: every result is as expected.
passes() {
  try "$@"
  [ "$code" = 0 ] || { grep -A2 '^FAIL' "$out/last" >&2; fail "$*"; }
  echo "as expected: $*"
}

# library SEEDS PASSES_MIN FILE: at least PASSES_MIN example scenarios pass, and only those fail whose names begin a line of FILE.
library() {
  try run "${scenarios[@]}" --seeds "0..$1"
  local passed failed name
  passed=$(grep -c '^PASS' "$out/last" || true)
  failed=$(sed -n 's/^FAIL \([a-z0-9_]*\) on .* failed: .*/\1/p' "$out/last")
  for name in $failed; do
    grep -q "^$name\b" "$3" || { grep -A2 "^FAIL.* $name " "$out/last" >&2; fail "$name fails, and $3 does not explain it"; }
  done
  [ "$passed" -ge "$2" ] || fail "$passed scenarios pass, expected at least $2"
  echo "example scenarios, $1 seeds: $passed pass, $(wc -w <<<"$failed") fail, $(grep -c '^SKIP' "$out/last") are skipped"
}

# repeats COMMAND…: the output is the same in a new process with another number of threads.
repeats() {
  try "$@" --jobs 1
  mv "$out/last" "$out/first"
  try "$@" --jobs 3
  grep -q digest "$out/last" && cmp "$out/first" "$out/last" || fail "not deterministic: $*"
  echo "the same twice: $*"
}

# campaign RUNS [FILE]: the signature of every failure contains a line of FILE. Without FILE, no run may fail.
campaign() {
  try fuzz --seed 1 --runs "$1" --max-fail "$1" --no-capsule --format json
  grep -q "\"runs_done\":$1[,}]" "$out/last" || fail "the campaign did not make $1 runs"
  grep -oE '"signature":"([^"\\]|\\.)*"' "$out/last" >"$out/kinds" || true
  ! grep -vFf <(listed "${2:-/dev/null}") "$out/kinds" >&2 || fail "the campaign has failures of a new kind"
  echo "$1 fuzz runs: $(grep -o '"failed":[0-9]*' "$out/last" | cut -d: -f2) fail, in $(wc -l <"$out/kinds") known ways"
}

# finds RUNS BUG…: the search finds each injected bug, in a run that passes without it.
finds() {
  local runs=$1 bug campaign seed
  shift
  for bug; do
    # The first failure of a campaign may be one of the node itself.
    for campaign in 1 2 3 4 5; do
      try fuzz --seed "$campaign" --runs "$runs" --jobs 1 --no-capsule --mutation "$bug"
      [ "$code" = 1 ] || fail "$bug is not found in $runs runs"
      seed=$(sed -n 's/^replay: .* replay \(0x[0-9a-f]*\) .*/\1/p' "$out/last")
      echo "$bug: $(grep -h '^first failure' "$out/errors"), $(sed -n 's/^FAIL \([a-z_]*\) .*/\1/p' "$out/last")" >"$out/found"
      try replay "$seed" --view none
      [ "$code" = 1 ] || { cat "$out/found"; continue 2; }
    done
    fail "the runs that fail with $bug fail without it too"
  done
}
