#!/bin/sh
# Usage: build.sh JAR
# Compiles the Spark job against the Spark release pinned in the lock file, writes it to JAR,
# and prints the directory of that release.
set -eu
here=$(dirname "$0")
jar=$1
command -v javac >/dev/null || {
    echo "weir: javac is required to build the Spark job; install it with \`testenv/setup.sh --spark\`" >&2
    exit 1
}
spark=$(go run -C "$here" ../../provision/release/linked spark 4.3.0)
tmp=$(mktemp -d)
trap 'rm -rf "$tmp"' EXIT
javac --release 17 -encoding UTF-8 -Xlint:all,-path,-classfile,-processing -Werror -proc:none \
    -d "$tmp/classes" -cp "$spark/jars/*" "$here"/src/weir/popularity/*.java
# Sort the classes and use a fixed timestamp, so that the jar is reproducible.
(
    cd "$tmp/classes"
    find . -name '*.class' | LC_ALL=C sort >../list
    jar --create --file ../job.jar --date 2000-01-01T00:00:00Z --main-class weir.popularity.WebPagePopularityValueCalculator @../list
)
mkdir -p "$(dirname "$jar")"
mv "$tmp/job.jar" "$jar"
echo "$spark"
