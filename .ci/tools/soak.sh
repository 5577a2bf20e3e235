#!/usr/bin/env bash
# soak.sh SHARD... runs shards of .ci/shards, for `make soak`. A failure does not stop the remaining tests.
#
# Each shard's log is kept in bin/soak, or in the directory WEIR_SOAK_RESULTS. The file results.tsv there gets a line with the shard, its result,
# the commit, the start time and the seconds. With RESUME=1, a shard is skipped if its latest run has passed, even on another commit.
# Otherwise its log is continued, and only the tests that have not passed there run again.
set -euo pipefail
cd "$(dirname "$0")/../.."

# Twice the limit of a shard, so that a busy host does not fail it.
timeout=${WEIR_SOAK_TIMEOUT:-60m}

# tests SHARD prints the shard's packages, each with a pattern for its soak tests.
tests() {
    remaining "$1" | awk '$2 ~ /^Test/ { names[$1] = names[$1] "|" $2 } END { for (p in names) print p, "^(" substr(names[p], 2) ")$" }' | sort
}

# entries SHARD prints the package and the name of each test and fuzz target.
entries() { awk -v header="$1:" '/^[a-z]/ { selected = $1 == header } selected && /^ +[~0-9]/ { print $2, $3 }' .ci/shards; }

# remaining SHARD prints the entries without the soak tests that have passed in the shard's log. If all of them have, the shard
# failed outside its tests, and they all run again.
remaining() { entries "$1" | grep -vwFf <(sed -n 's/^--- PASS: \(Test[^ ]*\) .*/\1/p' "$logs/$1.log") || entries "$1"; }

run_shard() {
    local status=0 package name
    sh -ec "$(sed -n "s/^$1://p" .ci/shards)" || return
    while read -r package name; do
        go test -vet=off -ldflags '-s -w' -tags soak -count 1 -v -timeout "$timeout" -run "$name" "./$package" </dev/null || status=1
    done < <(tests "$1")
    while read -r package name; do
        # By default, minimizing one large input can take the whole time.
        go test -vet=off -run '^$' -fuzz "^$name\$" -fuzztime "$FUZZTIME" -fuzzminimizetime 10x "./$package" </dev/null || status=1
    done < <(entries "$1" | grep ' Fuzz')
    return $status
}

logs=${WEIR_SOAK_RESULTS:-bin/soak}
mkdir -p "$logs"
touch "$logs/results.tsv"

# record SHARD RESULT adds a result of the current run.
record() { printf '%s\t%s\t%s\t%s\t%s\n' "$1" "$2" "$commit" "$started" $((SECONDS - began)) >>"$logs/results.tsv"; }

# latest SHARD prints the shard's latest result.
latest() { shard=$1 awk -F '\t' '$1 == ENVIRON["shard"] { last = $0 } END { print last }' "$logs/results.tsv"; }

failed=0
for shard; do
    if [ -n "${RESUME-}" ] && [ "$(latest "$shard" | cut -f2)" = passed ]; then continue; fi
    [ -n "${RESUME-}" ] || : >"$logs/$shard.log"
    commit=$(git describe --always --dirty --abbrev=8 --exclude='*' 2>/dev/null || echo unknown)
    started=$(date -u +%FT%TZ) began=$SECONDS result=passed
    echo "starting shard $shard on commit $commit" | tee -a "$logs/$shard.log"
    record "$shard" started # an earlier pass must not hide an interrupted run
    run_shard "$shard" 2>&1 | tee -a "$logs/$shard.log" || result=FAILED failed=1
    record "$shard" $result
done
for shard; do
    latest "$shard" | awk -F '\t' '{ print "shard", $1, $2, "in", $5, "s on commit", $3, "at", $4 }'
done
exit $failed
