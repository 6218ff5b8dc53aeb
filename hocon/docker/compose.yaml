# Three nodes on one machine, with TLS and logins. The first command creates the cluster, once, and prints the password of root:
#   docker compose -f hocon/docker/compose.yaml run --rm --build n1 init --config /etc/actorcluster/node.conf
#   docker compose -f hocon/docker/compose.yaml up
name: actorcluster

x-node: &node
  image: actorcluster:local
  pull_policy: never
  restart: unless-stopped
  stop_grace_period: 1m
  read_only: true
  tmpfs: [/tmp]
  cap_drop: [ALL]
  security_opt: ["no-new-privileges:true"]
  mem_limit: 1g
  ulimits:
    nofile: 65536
  healthcheck:
    test: [CMD, actorcluster, member, list, --timeout, 5s]
    interval: 30s
    timeout: 15s
    start_period: 1m

x-members: &members
  ACTORCLUSTER_MEMBERS: n1,n2,n3
  ACTORCLUSTER_CACERT: /mnt/tls/ca.pem

services:
  n1:
    <<: *node
    # Only one service builds the image, because concurrent builds of one tag can fail.
    build: { context: ../.., dockerfile: hocon/docker/Dockerfile }
    environment: { <<: *members, ACTORCLUSTER_NAME: n1 }
    ports: ["127.0.0.1:2379:2379", "127.0.0.1:8081:8081"]
    volumes: ["n1:/var/lib/actorcluster", "tls:/mnt/tls"]
  n2:
    <<: *node
    environment: { <<: *members, ACTORCLUSTER_NAME: n2 }
    ports: ["127.0.0.1:22379:2379", "127.0.0.1:8082:8081"]
    volumes: ["n2:/var/lib/actorcluster", "tls:/mnt/tls:ro"]
  n3:
    <<: *node
    environment: { <<: *members, ACTORCLUSTER_NAME: n3 }
    ports: ["127.0.0.1:32379:2379", "127.0.0.1:8083:8081"]
    volumes: ["n3:/var/lib/actorcluster", "tls:/mnt/tls:ro"]

volumes:
  n1:
  n2:
  n3:
  tls:
