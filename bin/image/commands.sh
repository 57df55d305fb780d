#!/bin/sh
# The commands of the image, and those of the images that it replaces. install.sh links this
# file under each name.
root=${ENSEMBLE_ROOT:-}
root=${root%/}

# Whether a process runs a command of Ensemble that writes no configuration to /conf and its kin.
runs_other_command() {
  for words in "$root"/proc/[0-9]*/cmdline; do
    case $(tr '\0' ' ' 2>/dev/null <"$words") in
      */ensemble\ container* | */ensemble\ zk-server* | */ensemble\ shell*) ;;
      */ensemble\ ?* | */ensemble.js\ ?*) return 0 ;;
    esac
  done
  return 1
}

has_config() {
  for one in "${ZOO_CONF_DIR:-$root/conf}/zoo.cfg" "$root/opt/bitnami/zookeeper/conf/zoo.cfg" \
    "$root/etc/kafka/zookeeper.properties" "$root"/tmp/ensemble-*/* "$root"/dev/shm/ensemble-*/*; do
    [ ! -f "$one" ] || return 0
  done
  return 1
}

# mode_at HOST PORT: prints the mode of a server that serves, and fails unless a server answers.
mode_at() {
  # shellcheck disable=SC2016
  answer=$(timeout 10 bash -c 'exec <>"/dev/tcp/$0/$1"; echo srvr >&0; exec cat' "$1" "$2" 2>/dev/null)
  case $answer in
    *'Mode: '*) answer=${answer#*Mode: } && echo "${answer%%[!a-z-]*}" ;;
    *) [ -n "$answer" ] ;;
  esac
}

# Reads where this container's server listens. The file is absent if the server requires TLS.
read_port() {
  for note in "$root/tmp/ensemble-port" "$root/dev/shm/ensemble-port"; do
    [ -r "$note" ] && read -r host port file <"$note" && return
  done
  return 1
}

# health STATE [OPTION...]: like 'ensemble container --health STATE', but without Node.js.
health() {
  read_port || {
    ensemble container --health "$@"
    return
  }
  if ! mode=$(mode_at "$host" "$port"); then
    echo "Cannot query $host:$port: no response" >&2
    return 1
  fi
  if [ -n "$mode" ]; then
    echo "$host:$port is serving: $mode"
  else
    echo "$host:$port is running but not serving"
    [ "$1" = running ]
  fi
}

# Like 'ensemble zk-server status'.
status() {
  echo "Using config: $file" >&2
  echo "Client port found: $port. Client address: $host. Client SSL: false."
  mode=$(mode_at "$host" "$port")
  [ -z "$mode" ] || exec echo "Mode: $mode"
  echo "Error contacting service. It is probably not running."
  exit 1
}

# zk_ready HOST:PORT[,HOST:PORT...] SECONDS: waits until one of the servers serves.
zk_ready() {
  end=$(($(date +%s) + $2))
  while :; do
    for server in $(echo "${1%%/*}" | tr , ' '); do
      case $server in *:*[0-9]) ;; *) server=$server:2181 ;; esac
      [ -z "$(mode_at "$(echo "${server%:*}" | tr -d '[]')" "${server##*:}")" ] || return 0
    done
    [ "$(date +%s)" -lt $end ] || break
    sleep 0.5
  done
  echo "No server in $1 is serving after $2 s" >&2
  return 1
}

case ${0##*/} in
  ensemble-entrypoint)
    # Other images take a program as their arguments. No command of Ensemble has such a name.
    case ${1-} in
      '') exec ensemble container ;;
      */* | *.sh | sh | bash | env | sleep | nc | curl | wget | cub | ensemble | zookeeper-shell) exec "$@" ;;
      *) exec ensemble "$@" ;;
    esac
    ;;
  ensemble-healthcheck)
    # Docker has no "not applicable" result, and kills unhealthy tasks.
    if ! read_port && ! has_config && runs_other_command; then
      echo "Not checked: this container does not run 'ensemble container'"
      exit 0
    fi
    health "${1:-serving}" 2>&1 || exit 1
    ;;

  zkServer.sh)
    conf=${ZOO_CONF_DIR:-$root/conf}
    if [ $# = 1 ] && [ "${ZOOCFGDIR:-$conf}" = "$conf" ]; then
      [ "$1" = status ] && read_port && status
      case $1 in
        start-foreground) exec ensemble container ;;
        start | restart) ensemble container --prepare && exec ensemble zk-server "$1" || exit 1 ;;
        status | stop) exec ensemble zk-server "$1" ;;
      esac
    fi
    ZOOCFGDIR=${ZOOCFGDIR:-$conf} exec "$root/opt/ensemble/libexec/zkServer.sh" "$@"
    ;;
  zkCli.sh)
    conf=$root/opt/bitnami/zookeeper/conf
    logins=$conf/zoo_jaas.conf
    if grep -qs '^Client {' "$logins"; then
      export CLIENT_JVMFLAGS="-Djava.security.auth.login.config=$logins ${CLIENT_JVMFLAGS-}"
    fi
    [ -f "$conf/zoo.cfg" ] || conf=${ZOO_CONF_DIR:-$root/conf}
    ZOOCFGDIR=${ZOOCFGDIR:-$conf} exec "$root/opt/ensemble/libexec/zkCli.sh" "$@"
    ;;

  # zookeeper
  docker-entrypoint.sh)
    export ENSEMBLE_LIKE=zookeeper
    [ "$*" = "zkServer.sh start-foreground" ] || ensemble container --prepare || exit
    exec "$@"
    ;;

  # bitnami/zookeeper
  entrypoint.sh)
    export ENSEMBLE_LIKE=bitnami
    exec "$@"
    ;;
  setup.sh) exec ensemble container --like bitnami --prepare ;;
  run.sh) exec ensemble container --like bitnami ;;
  # The chart's liveness probe is this one too, so it must not need a quorum.
  healthcheck.sh) health running --like bitnami ;;

  # confluentinc/cp-zookeeper
  configure | ensure) exec ensemble container --like confluent --prepare ;;
  run | launch) exec ensemble container --like confluent ;;
  cub)
    case $#:${1-}:${3-} in
      3:zk-ready:*[!0-9]*) ;;
      3:zk-ready:?*) zk_ready "$2" "$3" && exit 0 || exit 1 ;;
    esac
    echo "cub: expected 'zk-ready HOST:PORT SECONDS', the only check that this image has" >&2
    exit 2
    ;;
  zookeeper-shell)
    if [ $# = 0 ]; then
      echo "USAGE: $0 zookeeper_host:port[/path] [-zk-tls-config-file file] [args...]"
      exit 1
    fi
    # The shell reads the variables of zkCli.sh too, but here Kafka's must win.
    [ -z "${CLIENT_JVMFLAGS-}${JVMFLAGS-}" ] || export JVMFLAGS="${JVMFLAGS-} ${KAFKA_OPTS-}"
    exec ensemble shell -server "$@"
    ;;

  *)
    echo "$0: this file must run under one of the names that install.sh gives it" >&2
    exit 2
    ;;
esac
