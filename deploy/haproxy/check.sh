#!/bin/bash
# keepalived runs this every second on an enrolled load balancer. It needs only HAProxy, so the virtual address also moves
# while the agent is down.
#
#   check.sh live             HAProxy answers
#   check.sh ready            it has a ready node
#   check.sh holds ADDRESS    this machine has the address
set -eu

if [ "$1" = holds ]; then
  [ -n "$(ip -oneline address show to "$2")" ]
  exit
fi

# The frontend "state" of haproxy.cfg.
{ exec 3<>/dev/tcp/127.0.0.1/8405; } 2>/dev/null
printf 'GET / HTTP/1.0\r\n\r\n' >&3
while read -r -t 2 name value <&3; do
  if [ "$name" = x-ready-nodes: ]; then
    [ "$1" = live ] || [ "${value%$'\r'}" -gt 0 ]
    exit
  fi
done
exit 1
