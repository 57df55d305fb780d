# Three servers and an archiver on one machine. See docs/operate/compose.md.
#   grep -qs ENSEMBLE_ID .env || echo "ENSEMBLE_ID=$(uuidgen)" >>.env      # for a new ensemble
#   docker compose up --detach
# Clients connect to 127.0.0.1:2181,127.0.0.1:2182,127.0.0.1:2183.
name: ensemble

x-server: &server
  image: ensemble:0.7.0
  restart: unless-stopped
  depends_on:
    first-start:
      condition: service_completed_successfully

x-settings: &settings
  ZOO_SERVERS: >-
    server.1=zk1:2888:3888;2181
    server.2=zk2:2888:3888;2181
    server.3=zk3:2888:3888;2181
  ZOO_AUTOPURGE_PURGEINTERVAL: "1"
  ZOO_4LW_COMMANDS_WHITELIST: conf,cons,mntr,ruok,srvr
  ZOO_CFG_EXTRA: >-
    ensemble.bootstrap=explicit
    ensemble.id=${ENSEMBLE_ID:-}
    metricsProvider.className=org.apache.zookeeper.metrics.prometheus.PrometheusMetricsProvider

# Keep the archive on another machine too: set ARCHIVE=s3://bucket/prefix in .env, and add the
# store's variables here.
x-archive: &archive
  ARCHIVE: ${ARCHIVE:-/backups}

services:
  zk1:
    <<: *server
    environment: { <<: *settings, ZOO_MY_ID: "1" }
    ports: ["127.0.0.1:2181:2181"]
    volumes: ["data1:/data", "datalog1:/datalog", "backups:/backups:ro"]

  zk2:
    <<: *server
    environment: { <<: *settings, ZOO_MY_ID: "2" }
    ports: ["127.0.0.1:2182:2181"]
    volumes: ["data2:/data", "datalog2:/datalog", "backups:/backups:ro"]

  zk3:
    <<: *server
    environment: { <<: *settings, ZOO_MY_ID: "3" }
    ports: ["127.0.0.1:2183:2181"]
    volumes: ["data3:/data", "datalog3:/datalog", "backups:/backups:ro"]

  archiver:
    <<: *server
    environment: *archive
    command: backup archive ${ARCHIVE:-/backups} -s zk1,zk2,zk3 --keep 7d --health-port 8090
    healthcheck:
      test: ["CMD", "curl", "--fail", "--silent", "http://localhost:8090/readyz"]
    volumes: ["backups:/backups"]

  # Lets the servers form an ensemble, but only if there is no data and no backup at all.
  first-start:
    image: ensemble:0.7.0
    user: "0"
    environment: *archive
    command:
      - sh
      - -ec
      - |
        if [ -z "$$(find /members /backups -type f)" ]; then
          backups=$$(ensemble backup list "$$ARCHIVE" 2>&1) || true
          case $$backups in
            *"' has no backup")
              for data in /members/*; do install -o 1000 -m 644 /dev/null $$data/initialize; done ;;
            *) echo "Not starting empty, because the archive has backups or is unreadable: $$backups" ;;
          esac
        fi
        chown 1000:1000 /members/*
    volumes: ["data1:/members/1", "data2:/members/2", "data3:/members/3", "backups:/backups"]

volumes:
  data1:
  datalog1:
  data2:
  datalog2:
  data3:
  datalog3:
  backups:
