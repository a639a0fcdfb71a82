#!/usr/bin/env bash
# manuals.sh PROGRAMS DIRECTORY writes the manual pages patronusd.8 and patronusctl.1, out of what --help says, and the
# completions patronusctl.bash, .zsh and .fish.
set -euo pipefail

programs=$1
directory=$2
version=$("$programs/patronusd" --version | cut -d ' ' -f 2)
day=$(date -u -d "@${SOURCE_DATE_EPOCH:-$(date +%s)}" +%F)

# Neither a backslash nor a dot at the beginning of a line is for the formatter.
escaped() { sed -e 's/\\/\\e/g; s/-/\\-/g' -e "s/^[.']/\\\\\&&/"; }

# page NAME SECTION SUMMARY ARGUMENTS HELP-OPTION. An option's description begins in column 31, in its line or below it.
page() {
  printf '.TH %s %s %s "Patronus %s"\n.SH NAME\n%s \\- %s\n' "${1^^}" "$2" "$day" "$version" "$1" "$3"
  printf '.SH SYNOPSIS\n.B %s\n%s\n.SH DESCRIPTION\n' "$1" "$4"
  "$programs/$1" "$5" | awk '
    tolower($0) == "subcommands:" { ended = 1 }
    ended || /^Usage:/ || /^ *$/ { next }
    tolower($0) == "options:" { print "@SH OPTIONS"; in_options = 1; next }
    in_options && substr($0, 1, 12) ~ /^ +-/ {
      name = substr($0, 30, 1) == " " ? substr($0, 1, 30) : $0
      $0 = substr($0, length(name) + 1)
      gsub(/^ +| +$/, "", name)
      print "@TP\n@B " name
    }
    { sub(/^ +/, ""); if ($0 != "") print }' | escaped | sed 's/^@/./'
}

# The help of every verb, those of a group after it.
describe_verbs() {
  local verb
  while read -r verb; do
    printf '.SS "patronusctl %s"\n.nf\n' "$* $verb" | sed 's/ctl  /ctl /'
    "$programs/patronusctl" "$@" "$verb" --help | escaped
    printf '.fi\n'
    describe_verbs "$@" "$verb"
  done < <("$programs/patronusctl" __complete "$@" '' | cut -f 1)
}

{
  page patronusd 8 'Patronus cluster node' '[OPTIONS]' --help
  printf '.SH FILES\n.TP\n%s\nservice configuration\n.TP\n%s\ncertificates, keys and the cluster secret\n.TP\n%s\ndata directory\n' \
    /etc/patronus/patronusd.conf /etc/patronus/tls /var/lib/patronus
  printf '.SH "SEE ALSO"\n.BR patronusctl (1)\n'
} >"$directory/patronusd.8"
{
  page patronusctl 1 'manage a Patronus cluster' '[OPTIONS] COMMAND' --help-all
  echo '.SH COMMANDS'
  describe_verbs
  printf '.SH "SEE ALSO"\n.BR patronusd (8)\n'
} >"$directory/patronusctl.1"
for shell in bash zsh fish; do "$programs/patronusctl" completion "$shell" >"$directory/patronusctl.$shell"; done
