#!/usr/bin/env bash
# soak.sh SHARD... runs shards of .ci/shards, for `make soak`. A failure does not stop the remaining tests.
set -euo pipefail
cd "$(dirname "$0")/../.."

# Twice the limit of a shard, so that a busy host does not fail it.
timeout=${WEIR_SOAK_TIMEOUT:-60m}

# tests SHARD prints the shard's packages, each with a pattern for its soak tests.
tests() {
    entries "$1" | awk '$2 ~ /^Test/ { names[$1] = names[$1] "|" $2 } END { for (p in names) print p, "^(" substr(names[p], 2) ")$" }' | sort
}

# entries SHARD prints the package and the name of each test and fuzz target.
entries() { awk -v header="$1:" '/^[a-z]/ { selected = $1 == header } selected && /^ +[~0-9]/ { print $2, $3 }' .ci/shards; }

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

summary='' failed=0
for shard; do
    echo "starting shard $shard"
    began=$SECONDS result=passed
    run_shard "$shard" || result=FAILED failed=1
    summary+="shard $shard $result in $((SECONDS - began)) s"$'\n'
done
printf '%s' "$summary"
exit $failed
