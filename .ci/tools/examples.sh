#!/bin/sh
# examples.sh COMMIT compiles the Go examples and snippets of that commit's manual against the module in the working directory.
#
# A snippet is either a complete file, or an excerpt of the example that the comment above it names. The tests in docs compare each
# excerpt with its example, so compiling the example covers it.
set -eu
commit=$1

git cat-file -e "$commit^{commit}" || {
    printf 'weir: commit %.8s is not in this clone\nhint: run `git fetch --unshallow`\n' "$commit" >&2
    exit 1
}

# The copy is inside the module, so that it imports this tree. Its underscore hides it from other commands' ./... patterns.
mkdir -p bin
copy=$(mktemp -d bin/_examples.XXXXXX)
trap 'rm -rf "$copy"' EXIT
git archive --output "$copy/manual.tar" "$commit" README.md docs
tar -xf "$copy/manual.tar" -C "$copy"
cd "$copy"
find docs/examples -name go.mod -delete

find . -name '*.md' -exec awk '
    /^ *```$/ { file = "" }
    file { print > file }
    opened && !/^package / { print FILENAME ":" FNR ": the snippet is neither a complete file nor an excerpt" > "/dev/stderr"; exit 1 }
    opened {
        dir = FILENAME "-" FNR
        gsub(/[^A-Za-z0-9-]/, "", dir)
        system("mkdir docs/examples/" dir)
        file = "docs/examples/" dir "/snippet.go"
        print > file
    }
    { opened = /^ *```go$/ && previous !~ /^ *<!-- examples\//; previous = $0 }
' {} +

# With -export, go list compiles the packages and their tests, but links nothing.
go -C docs/examples list -export -test -tags integration ./... >/dev/null
printf 'the Go examples of %.8s compile\n' "$commit"
