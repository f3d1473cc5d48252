# Three nodes on one machine, for evaluation. From this directory:
#
#   openssl rand -hex 32 > secret && chmod 644 secret
#   docker compose up --build
#   curl localhost:7400/readyz localhost:7410/readyz localhost:7420/readyz
#
# In production, each node has a machine, a disk and a secret file of its own that only its
# user can read. For HTTPS, add --public-url https://HOST --acme to its command, and publish
# "80:80" and "443:443".
x-node: &node
  image: grapevine
  build:
    context: ../../..
    dockerfile: cmd/grapevine/packaging/Dockerfile
  restart: on-failure
  stop_grace_period: 30s
  read_only: true
  cap_drop: [ALL]
  security_opt: ["no-new-privileges:true"]
  secrets: [cluster]
  environment: {GRAPEVINE_SECRET_FILE: /run/secrets/cluster} # for the health check, too

services:
  first:
    <<: *node
    command: [node, --name, first, --zone, a, --advertise, 172.30.74.11]
    ports: ["127.0.0.1:7400:7400"]
    volumes: ["first:/data"]
    networks: {cluster: {ipv4_address: 172.30.74.11}}
  second:
    <<: *node
    command: [node, --name, second, --zone, b, --advertise, 172.30.74.12, --join, "first:7402"]
    ports: ["127.0.0.1:7410:7400"]
    volumes: ["second:/data"]
    networks: {cluster: {ipv4_address: 172.30.74.12}}
    depends_on: [first]
  third:
    <<: *node
    command: [node, --name, third, --zone, c, --advertise, 172.30.74.13, --join, "first:7402"]
    ports: ["127.0.0.1:7420:7400"]
    volumes: ["third:/data"]
    networks: {cluster: {ipv4_address: 172.30.74.13}}
    depends_on: [first]

networks:
  cluster:
    ipam: {config: [{subnet: 172.30.74.0/24}]}

volumes: {first: {}, second: {}, third: {}}

secrets:
  cluster:
    file: ./secret
