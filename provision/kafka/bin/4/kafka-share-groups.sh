#!/bin/sh
# Lists and describes share groups, and resets or deletes their offsets.
. "$(dirname -- "$(readlink -f -- "$0")")/lib.sh"
tool org.apache.kafka.tools.consumer.group.ShareGroupCommand '' "$@"
