#!/bin/sh
# Lays out the directories and commands of the images zookeeper, bitnami/zookeeper and
# confluentinc/cp-zookeeper.
#   install.sh [ROOT]    ROOT is a directory that stands for /
set -eu
root=${1-}
here=$(dirname "$0")
own=$root/opt/ensemble/libexec

install -d "$own"
install -m 755 "$here/commands.sh" "$here/../zkServer.sh" "$own"
ln -s zkServer.sh "$own/zkCli.sh"
install -m 644 "$here/bitnami-library.sh" "$own"

# link FILE FOLDER NAME...
link() {
  file=$1 folder=$root$2
  shift 2
  install -d "$folder"
  for name; do ln -s "$own/$file" "$folder/$name"; done
}

link commands.sh /usr/local/bin ensemble-entrypoint ensemble-healthcheck zkServer.sh zkCli.sh cub
link commands.sh /usr/bin zookeeper-shell
# For bin/zkServer.sh from the working directory.
link commands.sh /opt/ensemble/bin zkServer.sh zkCli.sh
for line in 3.8 3.9; do
  for patch in 0 1 2 3 4 5 6 7; do
    ln -s opt/ensemble "$root/apache-zookeeper-$line.$patch-bin"
  done
done
link commands.sh / docker-entrypoint.sh entrypoint.sh run.sh
link commands.sh /opt/bitnami/zookeeper/bin zkServer.sh zkCli.sh
link commands.sh /opt/bitnami/scripts/zookeeper entrypoint.sh setup.sh run.sh healthcheck.sh
link bitnami-library.sh /opt/bitnami/scripts liblog.sh libzookeeper.sh zookeeper-env.sh
link commands.sh /etc/confluent/docker configure ensure launch run

# A new volume takes its owner and its mode from the directory that it is mounted on. Any user id
# must be able to write there.
for folder in /backups /conf /data /datalog /logs \
  /bitnami/zookeeper /bitnami/zookeeper/data /opt/bitnami/zookeeper/conf \
  /opt/bitnami/zookeeper/logs /etc/kafka /etc/zookeeper/secrets /var/lib/zookeeper /var/lib/zookeeper/data \
  /var/lib/zookeeper/log; do
  install -d -m 777 "$root$folder"
  [ "$(id -u)" != 0 ] || chown 1000:1000 "$root$folder"
done
