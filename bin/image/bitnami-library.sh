# Scripts for Bitnami's image source this file, under the names of that image's libraries.
ZOO_BASE_DIR=${ENSEMBLE_ROOT:-}/opt/bitnami/zookeeper
ZOO_BIN_DIR=$ZOO_BASE_DIR/bin
ZOO_CONF_DIR=$ZOO_BASE_DIR/conf
ZOO_CONF_FILE=$ZOO_CONF_DIR/zoo.cfg
ZOO_VOLUME_DIR=${ENSEMBLE_ROOT:-}/bitnami/zookeeper
ZOO_DATA_DIR=$ZOO_VOLUME_DIR/data
: "${ZOO_PORT_NUMBER:=2181}"

info() { echo "INFO $*" >&2; }
warn() { echo "WARN $*" >&2; }
error() { echo "ERROR $*" >&2; }
debug() { [ "${BITNAMI_DEBUG:-false}" != true ] || echo "DEBUG $*" >&2; }
zookeeper_healthcheck() { "${ENSEMBLE_ROOT:-}/opt/bitnami/scripts/zookeeper/healthcheck.sh"; }
