#!/usr/bin/env bash
# Migrates a running ensemble between ZooKeeper and Ensemble, one server at a time.
# docs/operate/migration.md has the procedure, and the site file that describes your machines.
set -euo pipefail

usage() {
  cat <<'END'
Usage: migrate.sh SITE_FILE COMMAND

  check                        check the ensemble's health, and each server's configuration
  replace FROM TO [ID...]      replace the program in place; by default everywhere, leader last
  exchange FROM TO OLD:NEW...  add server NEW by reconfiguration, then remove server OLD
  verify                       check the ensemble's health and tree digests

FROM and TO are zookeeper and ensemble, in either order. See 'ensemble docs operate/migration'.
END
}

fail() { echo "migrate.sh: $1" >&2 && exit 1; }
refuse() { echo "migrate.sh: $1" >&2 && usage >&2 && exit 2; }

# What to do if the script ends now.
unfinished=""
trap '[ -z "$unfinished" ] || echo "migrate.sh: $unfinished" >&2' EXIT

# Prints the answer of server $1 to the four-letter word $2, if any comes within 10 s.
ask() {
  local at line=""
  at=$(client_of "$1")
  (
    exec 3<>"/dev/tcp/${at%:*}/${at##*:}" && printf %s "$2" >&3 || exit
    # By lines, because a server may reset the connection after its answer.
    while IFS= read -r -t 10 line <&3; do printf '%s\n' "$line" && line=""; done
    printf %s "$line"
  ) 2>/dev/null || true
}

# Prints the metric $2 of server $1, by its name in mntr.
metric() { ask "$1" mntr | awk -v name="zk_$2" '$1 == name && !seen++ { print $2 }'; }

leader() { for id in $servers; do [ "$(metric "$id" server_state)" != leader ] || echo "$id"; done; }
others() { for id in $servers; do [ "$(metric "$id" server_state)" = leader ] || echo "$id"; done; }
digests() { for id in $servers; do ask "$id" hash; done; }

# Assign its output to a variable: inside a condition, its failure would not end the script.
program_of() {
  case $(ask "$1" srvr) in
    *-ensemble-*) echo ensemble ;;
    *version:*) echo zookeeper ;;
    *) fail "Cannot tell which program server $1 runs: it does not answer 'srvr' with a version" ;;
  esac
}

# Prints the newest transaction after which all servers have recorded the digest of their tree.
newest_digest() {
  digests | cut -d: -f1 | sort | uniq -c |
    awk -v all="$(wc -w <<<"$servers")" '$1 == all && $2 ~ /^(0x)?[0-9a-f]+$/ { print length($2), $2 }' |
    sort -k1,1n -k2,2 | tail -n 1 | cut -d' ' -f2
}

# Prints a line for each problem of the ensemble.
trouble() {
  local id count=0 newest
  for id in $servers; do
    count=$((count + 1))
    [ -n "$(metric "$id" server_state)" ] || echo "trouble: server $id does not serve"
    [[ $(ask "$id" hash) != *whitelist* ]] || echo "trouble: server $id does not allow 'hash'"
  done
  [ "$(metric "$(leader)" synced_followers)" = $((count - 1)) ] || echo "trouble: not all follow"
  newest=$(newest_digest)
  [ "$(digests | grep "^$newest: " | sort -u | wc -l)" -le 1 ] || echo "trouble: trees differ"
}

require_healthy() {
  local found
  found=$(trouble)
  [ -z "$found" ] || fail "The ensemble is not healthy:"$'\n'"$found"
}

# Repeats the command until it succeeds, and begins no attempt after two minutes.
await() {
  local deadline=$((SECONDS + 120))
  until "$@"; do
    [ "$SECONDS" -lt "$deadline" ] || return 1
    sleep 0.5
  done
}

is_healthy() { [ -z "$(trouble)" ]; }
has_leader() { [ -n "$(leader)" ]; }
until_healthy() { await is_healthy || require_healthy; }

check() {
  local id
  require_healthy
  for id in $servers; do on "$id" "ensemble server --check $(config_of "$id")"; done
}

verify() {
  local id count newest program
  until_healthy
  newest=$(newest_digest)
  [ -n "$newest" ] ||
    fail "No digest to compare: allow 'hash' in 4lw.commands.whitelist, and wait for 128 writes"
  for id in $servers; do
    program=$(program_of "$id")
    # ZooKeeper also counts harmless mismatches.
    [ "$program" = ensemble ] || continue
    count=$(metric "$id" digest_mismatches_count)
    [ "$count" = 0 ] || fail "Server $id has counted $count digest mismatches: read its log"
  done
  echo "Servers $servers follow one leader, and their trees match at $newest"
}

# Replaces program $from with program $to on server $1.
replace() {
  local folder folders program
  folders=$( (data_of "$1" && logs_of "$1") | sed 's|/*$||' | sort -u)
  until_healthy
  program=$(program_of "$1")
  if [ "$program" = "$to" ]; then echo "Server $1 runs $to" && return; fi
  for folder in $folders; do on "$1" "mkdir -p $folder.from-$from && test -w $folder.from-$from"; done
  stop "$1" "$from"
  unfinished="Server $1 is stopped, and its files are unchanged: start $from there again"
  on "$1" "ensemble inspect verify $(data_of "$1") $(logs_of "$1")"
  for folder in $folders; do on "$1" "cp -a $folder/. $folder.from-$from/$(date +%FT%H%M%S)"; done
  unfinished="Server $1 does not serve with $to: read its log, or stop it and start $from there again"
  start "$1" "$to"
  until_healthy
  unfinished=""
  echo "Server $1 runs $to"
}

# Runs a command of the shell at the leader, as the superuser.
admin() {
  printf 'addauth digest %s\n%s\n' "$super" "$1" | ensemble shell --server "$(client_of "$(leader)")"
}

# Server $2 joins with program $to; then server $1 leaves, and its program $from stops.
exchange() {
  local old=$1 new=$2 id members rest=""
  until_healthy
  {
    admin config | grep '^server\.'
    echo "server.$new=$(line_of "$new" | sed s/participant/observer/)"
  } | on "$new" "cat > $(members_of "$new")"
  unfinished="Exchanging $old for $new is incomplete. 'ensemble shell config' lists the members: see 'ensemble docs operate/members'"
  start "$new" "$to"
  # Catching up takes as long as the data needs.
  echo "Waiting for server $new to catch up"
  until [ -n "$(metric "$new" server_state)" ]; do
    # With this version the request changes nothing, but an Ensemble leader admits the server.
    admin "reconfig -v 7ffffffffffffffe -add server.$new=$(line_of "$new")" >/dev/null 2>&1 || true
    sleep 0.5
  done
  admin "reconfig -add server.$new=$(line_of "$new")"
  for id in $servers; do [ "$id" = "$old" ] || rest="$rest$id "; done
  servers="$servers $new"
  until_healthy
  # A leader that leaves may not answer, so the result is checked below.
  admin "reconfig -remove $old" || true
  servers="$rest$new"
  await has_leader || fail "No server leads after the removal of server $old"
  members=$(admin config)
  if grep -q "^server\.$old=" <<<"$members"; then fail "Cannot remove server $old: it is still a member"; fi
  stop "$old" "$from"
  until_healthy
  unfinished=""
  echo "Server $new has replaced server $old. Set servers=\"$servers\" in $site"
}

is_server() { [[ " $servers " == *" $1 "* ]]; }

read_programs() {
  from=${1-} to=${2-}
  case "$from $to" in
    "zookeeper ensemble" | "ensemble zookeeper") ;;
    *) refuse "Expected the programs zookeeper and ensemble, but got '$from' and '$to'" ;;
  esac
}

replace_all() {
  local id
  for id; do is_server "$id" || refuse "Server '$id' is not among servers=\"$servers\""; done
  if [ $# = 0 ]; then
    until_healthy
    # shellcheck disable=SC2046 # One id per word.
    set -- $(others) $(leader)
  fi
  for id; do replace "$id"; done
}

exchange_all() {
  local pair
  [ $# -gt 0 ] || refuse "Expected at least one pair OLD:NEW"
  for pair; do
    if ! [[ $pair =~ ^[0-9]+:[0-9]+$ ]] || ! is_server "${pair%:*}" || is_server "${pair#*:}"; then
      refuse "Expected OLD:NEW, with only OLD among servers=\"$servers\", but got '$pair'"
    fi
  done
  [ -z "$(tr ' :' '\n' <<<"$*" | sort | uniq -d)" ] || refuse "Expected each id only once, but got '$*'"
  if [ -z "${super-}" ] || ! declare -F line_of members_of >/dev/null; then
    fail "$site must define super, line_of and members_of"
  fi
  for pair; do exchange "${pair%:*}" "${pair#*:}"; done
}

case ${1-} in -h | --help) usage && exit ;; esac
[ $# -ge 2 ] || refuse "Expected a site file and a command"
site=$1 command=$2
shift 2
[ -f "$site" ] || fail "Cannot read the site file '$site'"
# Without a slash, bash would search PATH first.
# shellcheck source=/dev/null
source "$(dirname "$site")/$(basename "$site")"
if [ -z "${servers-}" ] || ! declare -F client_of config_of data_of logs_of on start stop >/dev/null; then
  fail "$site must define servers, client_of, config_of, data_of, logs_of, on, start and stop"
fi

case $command in
  check | verify) "$command" ;;
  replace | exchange)
    read_programs "$@"
    "${command}_all" "${@:3}"
    ;;
  *) refuse "Unknown command '$command'" ;;
esac
