#!/bin/sh
# Runs a single ZooKeeper server. Like the official image, it gives up root after a chown.
set -e
if [ "$(id -u)" = 0 ]; then
  chown -R 1000 "$DATA" "$LOG"
  exec setpriv --reuid 1000 --regid 1000 --clear-groups "$0"
fi
printf '%s\n' "dataDir=$DATA" "dataLogDir=$LOG" clientPort=2181 admin.enableServer=false >/tmp/zoo.cfg
exec /opt/java/bin/java -Xmx128m -XX:TieredStopAtLevel=1 -XX:+UseSerialGC \
  -cp '/opt/zookeeper/lib/*:/opt/zookeeper/conf' \
  org.apache.zookeeper.server.quorum.QuorumPeerMain /tmp/zoo.cfg
