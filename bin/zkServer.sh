#!/usr/bin/env bash
# Takes the place of ZooKeeper's zkServer.sh. Link or copy it into ZooKeeper's bin directory.
# The image also links it as zkCli.sh, which reads the same scripts.
ZOOBINDIR=$(cd "$(dirname "${BASH_SOURCE[0]}")" && pwd)
home=$(dirname "$(readlink -f "${BASH_SOURCE[0]}")")

if [[ -x $home/ensemble ]]; then
  ensemble=("$home/ensemble")
elif [[ -f $home/../dist/main/start.js ]]; then
  ensemble=(node --max-semi-space-size=8 --v8-pool-size=1 "$home/../dist/main/start.js")
else
  ensemble=(ensemble)
fi

if [[ ${1-} == --config && $# -ge 2 ]]; then
  ZOOCFGDIR=$2
  shift 2
fi
if [[ -z ${ZOOCFGDIR-} ]]; then
  ZOOCFGDIR=$ZOOBINDIR/../conf
  [[ -e $ZOOCFGDIR ]] || ZOOCFGDIR=$ZOOBINDIR/../etc/zookeeper
fi

# The server runs the scripts again at its start and at each reload, so that both find the same
# flags, and the shell does so to find their errors. Each gets shell code that restores the state
# from before the scripts.
case ${1-} in restart | check) ensemble_action=start ;; *) ensemble_action=${1-} ;; esac
printf -v setup 'cd %q; ZOOBINDIR=%q; ZOOCFGDIR=%q; set -- %q %q' \
  "$PWD" "$ZOOBINDIR" "$ZOOCFGDIR" "$ensemble_action" "${2-}"
given_names=$(compgen -e)
for name in $given_names; do printf -v "given_value_$name" %s "${!name}"; done

ensemble_report_exit() {
  echo "error: $ensemble_script exits with status $?, so ${0##*/} has done nothing." \
    "Correct what makes it exit" >&2
  exit 1
}
for script in zookeeper-env.sh java.env; do
  ensemble_script=$ZOOCFGDIR/$script
  trap ensemble_report_exit EXIT
  [[ ! -f $ensemble_script ]] || . "$ensemble_script"
done
trap - EXIT
set +aeu
unset IFS

if [[ ${0##*/} == zkCli.sh ]]; then
  # Bash does not export an array, of which ZooKeeper's script takes the first element.
  for name in CLIENT_JVMFLAGS JVMFLAGS; do
    ensemble_flags=${!name}
    unset "$name"
    export "$name=$ensemble_flags"
  done
fi

undo=
for name in $(compgen -e) $given_names; do
  given=given_value_$name
  if [[ -z ${!given+set} ]]; then
    undo+="unset $name; "
  elif [[ ${!name+set}${!name} != "set${!given}" || $name == ZOO_LOG_DIR ]]; then
    # 'start' and 'check' hide ZOO_LOG_DIR from the server.
    printf -v undo '%sexport %s=%q; ' "$undo" "$name" "${!given}"
  fi
done
export ENSEMBLE_LAUNCHER=$ZOOBINDIR/${0##*/} ENSEMBLE_LAUNCHER_SHELL=$BASH
export ENSEMBLE_LAUNCHER_SETUP=$undo$setup

[[ ${0##*/} != zkCli.sh ]] || exec "${ensemble[@]}" shell --zkcli "$@"

file=${2:-${ZOOCFG:-zoo.cfg}}
[[ $file == */* ]] || file=$ZOOCFGDIR/$file

case ${1-} in
  start | start-foreground | stop | restart | status)
    # ZooKeeper's default, if this script lies in its directory.
    [[ ! -w $ZOOBINDIR/../logs ]] || ZOO_LOG_DIR=${ZOO_LOG_DIR:-$ZOOBINDIR/../logs}
    exec "${ensemble[@]}" zk-server ${ZOOPIDFILE:+--pid-file "$ZOOPIDFILE"} \
      ${ZOO_LOG_DIR:+--log-dir "$ZOO_LOG_DIR"} -- "$1" "$file"
    ;;
  check)
    unset ZOO_LOG_DIR
    exec "${ensemble[@]}" server --check -- "$file"
    ;;
  version) exec "${ensemble[@]}" version ;;
  *)
    echo "Usage: $0 [--config <conf-dir>] {start|start-foreground|stop|version|restart|status|check}" >&2
    exit 2
    ;;
esac
