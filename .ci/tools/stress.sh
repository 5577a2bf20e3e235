#!/usr/bin/env bash
# stress.sh [PACKAGE...] finds unit tests that depend on the scheduler or on the speed of the host, for `make stress`.
#
# It selects the tests in files that use goroutines, timers or sleeps, and runs them once to measure them. Those that
# take at most QUICK_SECONDS then run COUNT times, shuffled, while busy processes compete for the CPUs.
# shellcheck disable=SC2317 # xargs calls the functions
set -euo pipefail
cd "$(dirname "$0")/../.."

export COUNT=${COUNT:-100} QUICK_SECONDS=${QUICK_SECONDS:-0.5} LOGS=$PWD/bin/stress
export CONCURRENT='^\s*go [a-zA-Z]|\.Go\(|synctest\.|time\.(Sleep|After|NewTi|Since)|With(Timeout|Deadline)|Timeout: |SetLatency|sleep [0-9]'
busy_processes=4
cpus=$(getconf _NPROCESSORS_ONLN)

# run_tests DIR NAMES FLAG... runs the tests of a package whose names are in the file NAMES.
run_tests() {
    (cd "$1" && "$LOGS/$1/test" -test.short -test.v -test.timeout 60m -test.run "^($(paste -sd '|' "$2"))\$" "${@:3}")
}

# report DIR LOG prints the failures in a log, and fails.
report() {
    echo "FAIL $1; see ${2#"$PWD"/}"
    grep -E '^(--- FAIL|panic:|fatal error:)' "$2" | sed 's/ ([0-9.]*s)$//' | sort | uniq -c
    return 1
}

# measure DIR FILE... selects tests from the files of a package, and divides them into the lists slow and quick.
measure() {
    local dir=$1 out=$LOGS/$1 selected
    selected=$(cd "$dir" && grep -lE "$CONCURRENT" "${@:2}" | xargs -r sed -n 's/^func \(Test[^(]*\)(t \*testing\.T).*/\1/p' |
        grep -vE '_With(Pulumi|Chromium|JVM)$') || return 0
    mkdir -p "$out" && echo "$selected" >"$out/selected"
    go test -c -vet=off -ldflags '-s -w' -o "$out/test" "./$dir" || return 1
    run_tests "$dir" "$out/selected" >"$out/first.log" 2>&1 || report "$dir" "$out/first.log" || return 1
    # A test's duration does not include its parallel subtests, so a slow subtest also makes it slow.
    awk -v limit="$QUICK_SECONDS" '$1 == "---" && $2 == "PASS:" && substr($4, 2) + 0 > limit { sub("/.*", "", $3); print $3 }' \
        "$out/first.log" | sort -u >"$out/slow"
    awk '/^--- PASS: / { print $3 }' "$out/first.log" | sort | comm -23 - "$out/slow" >"$out/quick"
    sed "s|^|not repeated, slower than $QUICK_SECONDS s: $dir |" "$out/slow"
}

# repeat DIR runs the quick tests of a package COUNT times. Go shuffles only once in a process, so there are ten.
repeat() {
    local out=$LOGS/$1 status=0 left count
    [ -s "$out/quick" ] || return 0
    for ((left = COUNT, count = (COUNT + 9) / 10; left > 0; left -= count)); do
        run_tests "$1" "$out/quick" -test.shuffle on -test.count $((count < left ? count : left)) >>"$out/stress.log" 2>&1 || status=1
    done
    [ "$status" = 0 ] || report "$1" "$out/stress.log" || return 1
    echo "ok   $1 ($(wc -l <"$out/quick") tests, $SECONDS s)"
}
export -f run_tests report measure repeat

# gather NAME prints the files with that name of all packages.
gather() { find "$LOGS" -type f -name "$1" -exec cat {} +; }

# The tests in testenv need containers.
[ $# -gt 0 ] || set -- ./infra/... ./provision/... ./jobs/... ./ops/...
packages=$(go list -f '{{if or .TestGoFiles .XTestGoFiles}}{{.ImportPath}}{{range .TestGoFiles}} {{.}}{{end}}{{range .XTestGoFiles}} {{.}}{{end}}{{end}}' "$@" |
    sed 's|^weir/||')
rm -rf "$LOGS" && mkdir -p "$LOGS"
status=0
xargs -r -L 1 -P "$cpus" bash -c 'measure "$@"' - <<<"$packages" || status=1

busy=()
trap 'kill "${busy[@]}"; find "$LOGS" -type f -name test -delete' EXIT
for ((i = 0; i < busy_processes; i++)); do
    while kill -0 $$; do :; done 2>/dev/null & # also ends if this script is killed
    busy+=($!)
done
# Run several packages per CPU, because many tests spend their time waiting.
cut -d ' ' -f 1 <<<"$packages" | xargs -r -L 1 -P $((4 * cpus)) bash -c 'repeat "$@"' - || status=1

runs=$(gather stress.log | grep -cE '^--- (PASS|FAIL): ' || true)
echo "$(find "$LOGS" -name stress.log | wc -l) packages, $(gather quick | wc -l) tests, $runs runs," \
    "$(gather stress.log | grep -cE '^(--- FAIL|panic|fatal error): ') failures in $SECONDS s; $(gather slow | wc -l) slow tests ran only once"
[ "$runs" -gt 0 ] || { echo "no test was repeated" >&2; status=1; }
exit $status
