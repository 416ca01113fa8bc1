#!/bin/sh
# Puts Store.java and one version of SOFAJRaft into a new directory: build.sh VERSION DIRECTORY
set -eu
version=${1:?usage: build.sh VERSION DIRECTORY}
directory=${2:?usage: build.sh VERSION DIRECTORY}
example=$(dirname "$(realpath "$0")")
mkdir -p "$directory"
cd "$directory"

mvn --batch-mode --quiet --file "$example/pom.xml" dependency:copy-dependencies -Djraft="$version" -DoutputDirectory="$PWD"
# Without this option, the first use of each `+` on strings generates classes, which slows the start.
javac -XDstringConcat=inline -cp './*' -d classes "$example/Store.java"
# RocksDB would otherwise unpack these 13 MiB onto the node's disk at each start.
jar xf rocksdbjni-*.jar librocksdbjni-linux64.so
