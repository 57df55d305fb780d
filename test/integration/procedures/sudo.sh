#!/bin/sh
# Takes the place of sudo on a test's host, whose shell is root's.
[ "$1" = -u ] || exec "$@"
user=$2
shift 2
exec setpriv --reuid "$user" --regid "$user" --init-groups "$@"
