#!/bin/bash
# keepalived runs this every second on an enrolled load balancer. It needs only HAProxy, so the virtual address also moves
# while the agent is down.
#
#   check.sh connected        this machine has its own address, from which keepalived talks to the others
#   check.sh live             it has that, and HAProxy answers
#   check.sh ready            HAProxy has a ready node, and the agent isn't giving up the address
#   check.sh holds ADDRESS    this machine has the address
set -eu

has_address() { [ -n "$(ip -oneline address show to "$1" -tentative)" ]; }
is_connected() { has_address "$(sed -n 's/^ *unicast_src_ip //p' /etc/haproxy/patronus/keepalived.conf)"; }

case $1 in
  holds) has_address "$2"; exit ;;
  connected) is_connected; exit ;;
  live) is_connected ;;
  ready) [ ! -e /run/patronus-agent/yields ] ;;
esac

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
