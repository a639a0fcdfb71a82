#!/bin/sh
# Executes an arm64 program. An option names its libraries, since a node starts the processes of scripts without an environment.
exec /usr/bin/qemu-aarch64-static -L "${0%/tests/arm64/*}/build-arm64/libraries" "$@"
