#!/bin/bash
# Takes the place of systemd on a test's host: runs a unit's command as its user, with its
# environment file. It never restarts a service, and `stop` fails unless that exited with 0.
set -eu
name=${*: -1}
unit=/etc/systemd/system/$name.service
state=/var/lib/units/$name
setting() { sed -n "s/^$1=//p" "$unit"; }

start() {
  [ ! -e "$state.pid" ] || return 0
  local file user
  file=$(setting EnvironmentFile) user=$(setting User)
  rm -f "$state.exit"
  (
    cd /
    set -af
    # shellcheck source=/dev/null
    if [[ $file != -* || -e ${file#-} ]]; then source "${file#-}"; fi
    eval "sudo -u $user $(setting ExecStart) &"
    echo $! >"$state.pid"
    code=0
    wait $! || code=$?
    echo $code >"$state.exit"
  ) </dev/null >>"$name.log" 2>&1 &
  until [ -s "$state.pid" ]; do kill -0 $! && sleep 0.05 || return 1; done
}

stop() {
  [ -e "$state.pid" ] || return 0
  [ -e "$state.exit" ] || kill "-$1" "$(cat "$state.pid")"
  until [ -s "$state.exit" ]; do sleep 0.05; done
  rm "$state.pid"
  [ "$1" = KILL ] || [ "$(cat "$state.exit")" = 0 ]
}

case "${*:1:$#-1}" in
  start | "enable --now") start ;;
  stop | "disable --now") stop TERM ;;
  restart) stop TERM && start ;;
  "kill --signal=KILL") stop KILL ;;
  *) echo "systemctl: unexpected arguments: $*" >&2 && exit 2 ;;
esac
