# Apache ZooKeeper with the volumes, users and folders of three images that cannot be pulled here.
ARG SYSTEM
FROM ${SYSTEM} AS system

FROM scratch AS java
COPY --from=system / /
COPY --from=runtime . /opt/java
COPY --from=apache . /opt/zookeeper
COPY start.sh /start.sh
ENV PATH=/usr/bin:/bin
ENTRYPOINT ["/start.sh"]

FROM java AS zookeeper
ENV DATA=/data LOG=/datalog
VOLUME ["/data", "/datalog", "/logs"]

FROM java AS bitnami
ENV DATA=/bitnami/zookeeper/data LOG=/bitnami/zookeeper/data
RUN chown -R 0:0 /bitnami && chmod -R 775 /bitnami
USER 1001:0

FROM java AS confluent
ENV DATA=/var/lib/zookeeper/data LOG=/var/lib/zookeeper/log
VOLUME ["/var/lib/zookeeper/data", "/var/lib/zookeeper/log", "/etc/zookeeper/secrets"]
USER 1000:1000
