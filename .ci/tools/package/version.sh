#!/bin/sh
# Usage: version.sh
#
# Prints the version of the checkout in the current directory: 1.2.3 for an unmodified commit with the tag v1.2.3, and
# 1.2.3+TIME for a modified or later one. Package managers sort that after 1.2.3, and by the time of the commit. Without
# such a tag, it prints nothing, and the version in the source applies. WEIR_VERSION overrides the result.
set -eu

if [ -n "${WEIR_VERSION:-}" ]; then
    echo "$WEIR_VERSION"
    exit
fi
[ -e .git ] || exit 0 # a source archive may be unpacked inside another repository
tag=$(git tag --merged HEAD --sort=-version:refname | grep -E '^v(0|[1-9][0-9]*)(\.(0|[1-9][0-9]*)){2}$' | head -n 1)
[ -n "$tag" ] || exit 0
if [ "$(git rev-parse "refs/tags/$tag^{commit}")" = "$(git rev-parse HEAD)" ] && [ -z "$(git status --porcelain)" ]; then
    echo "${tag#v}"
else
    echo "${tag#v}+$(TZ=UTC git log -1 --date=format-local:%Y%m%d%H%M --format=%cd)"
fi
