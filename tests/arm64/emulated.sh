#!/usr/bin/env bash
# emulated.sh COMMAND... runs a command that may start arm64 programs, which qemu then executes. It needs Linux 6.7, from which on a user
# namespace has program formats of its own.
set -euo pipefail

# qemu maps shared memory before it maps a file there, and the kernel refuses more of that than it has. With a limited address space, a node
# maps its checkpoint store only for the default quota: 10.5 GiB.
ulimit -v $((64 << 20))
FORMAT=$(cut -d : -f 1-6 /usr/lib/binfmt.d/qemu-aarch64.conf):$(realpath "$(dirname "$0")/qemu.sh"):
export FORMAT
# shellcheck disable=SC2016  # the inner shell expands it
exec unshare --map-root-user --mount sh -ec 'formats=/proc/sys/fs/binfmt_misc
  mount -t binfmt_misc none $formats; printf %s "$FORMAT" >$formats/register; exec "$@"' sh "$@"
