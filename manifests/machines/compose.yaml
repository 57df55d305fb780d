# Three servers on one machine. Build the image first; see docs/operate/image.md.
#   docker compose up --wait
# Clients connect to 127.0.0.1:2181,127.0.0.1:2182,127.0.0.1:2183.
name: ensemble

services:
  zk1:
    image: ensemble:0.3.0
    restart: unless-stopped
    ports:
      - "127.0.0.1:2181:2181"
    environment:
      ZOO_MY_ID: "1"
      ZOO_SERVERS: &servers >-
        server.1=zk1:2888:3888;2181
        server.2=zk2:2888:3888;2181
        server.3=zk3:2888:3888;2181
      ZOO_AUTOPURGE_PURGEINTERVAL: "1"
      ZOO_4LW_COMMANDS_WHITELIST: conf,mntr,ruok,srvr
    volumes:
      - data1:/data
      - datalog1:/datalog

  zk2:
    image: ensemble:0.3.0
    restart: unless-stopped
    ports:
      - "127.0.0.1:2182:2181"
    environment:
      ZOO_MY_ID: "2"
      ZOO_SERVERS: *servers
      ZOO_AUTOPURGE_PURGEINTERVAL: "1"
      ZOO_4LW_COMMANDS_WHITELIST: conf,mntr,ruok,srvr
    volumes:
      - data2:/data
      - datalog2:/datalog

  zk3:
    image: ensemble:0.3.0
    restart: unless-stopped
    ports:
      - "127.0.0.1:2183:2181"
    environment:
      ZOO_MY_ID: "3"
      ZOO_SERVERS: *servers
      ZOO_AUTOPURGE_PURGEINTERVAL: "1"
      ZOO_4LW_COMMANDS_WHITELIST: conf,mntr,ruok,srvr
    volumes:
      - data3:/data
      - datalog3:/datalog

volumes:
  data1:
  datalog1:
  data2:
  datalog2:
  data3:
  datalog3:
