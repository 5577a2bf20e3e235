#!/bin/sh
# Usage: go test -exec in-container.sh
#
# Runs a test binary as root in a container of the machine image, with its package's directory and without a network.
# The test may change the routes of that container.
set -eu
binary=$1
shift
image=$(docker images --quiet weir-machine | head -n 1)
exec docker run --rm --network none --cap-add NET_ADMIN --volume "$binary:/test:ro" --volume "$PWD:/package:ro" --workdir /package \
    "${image:?run make fixtures to build it}" /test "$@"
