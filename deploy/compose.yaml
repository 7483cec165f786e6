# Three akkaraft nodes on one machine. They need certificates in ./tls; see docs/guide/containers.md.
# The mounts are folders, because a container does not see a mounted file being replaced.
# After the first start, form the cluster once:
#   docker compose exec raft1 akkaraft form --contact raft1:4051 --timeout 60
name: akkaraft

x-node: &node
  image: akkaraft:0.1.0
  restart: unless-stopped
  stop_grace_period: 30s
  # For the commands that an operator runs in the container.
  environment: { AKKARAFT_TLS_CA: /etc/trust/ca.crt, AKKARAFT_TLS_CERT: /etc/tls/tls.crt, AKKARAFT_TLS_KEY: /etc/tls/tls.key }
  configs:
    - { source: node, target: /etc/akkaraft/node.conf }
  healthcheck:
    # The image has no curl.
    test: [CMD, bash, -c, "exec 3<>/dev/tcp/127.0.0.1/9101 && printf 'GET /readyz HTTP/1.0\\r\\n\\r\\n' >&3 && grep -q '^HTTP/1.1 200' <&3"]
    interval: 5s
    timeout: 3s
    start_period: 1m

services:
  raft1:
    <<: *node
    command:
      - node
      - --config=/etc/akkaraft/node.conf
      - --id=node1
      - --set=akka.remote.dot-netty.tcp.public-hostname=raft1
      - --set=akkaraft.etcd.advertise-url=https://raft1:2379
    expose: [4051, 9101]
    ports: ["127.0.0.1:2379:2379"]
    volumes:
      - data1:/var/lib/akkaraft
      - ./tls/trust:/etc/trust:ro
      - ./tls/raft1:/etc/tls:ro
  raft2:
    <<: *node
    command:
      - node
      - --config=/etc/akkaraft/node.conf
      - --id=node2
      - --set=akka.remote.dot-netty.tcp.public-hostname=raft2
      - --set=akkaraft.etcd.advertise-url=https://raft2:2379
    expose: [4051, 9101]
    ports: ["127.0.0.1:2381:2379"]
    volumes:
      - data2:/var/lib/akkaraft
      - ./tls/trust:/etc/trust:ro
      - ./tls/raft2:/etc/tls:ro
  raft3:
    <<: *node
    command:
      - node
      - --config=/etc/akkaraft/node.conf
      - --id=node3
      - --set=akka.remote.dot-netty.tcp.public-hostname=raft3
      - --set=akkaraft.etcd.advertise-url=https://raft3:2379
    expose: [4051, 9101]
    ports: ["127.0.0.1:2383:2379"]
    volumes:
      - data3:/var/lib/akkaraft
      - ./tls/trust:/etc/trust:ro
      - ./tls/raft3:/etc/tls:ro

configs:
  node:
    content: |
      include "tls.conf"
      akka-raft.cluster-id = akkaraft
      akka-raft.members = [
        { id = node1, address = "raft1:4051" }
        { id = node2, address = "raft2:4051" }
        { id = node3, address = "raft3:4051" }
      ]
      akka.remote.dot-netty.tcp.port = 4051
      akka-raft {
        data-directory = "/var/lib/akkaraft/data"
        tls { ca = "/etc/trust/ca.crt", client-ca = "/etc/trust/client-ca.crt", crl = "/etc/trust/crl.pem" }
        tls { certificate = "/etc/tls/tls.crt", key = "/etc/tls/tls.key" }
      }
      akkaraft {
        http.port = 9101
        etcd { port = 2379, cert-file = "/etc/tls/tls.crt", key-file = "/etc/tls/tls.key" }
        etcd { trusted-ca-file = "/etc/trust/client-ca.crt", client-crl-file = "/etc/trust/crl.pem" }
      }
      akka.remote.dot-netty.tcp.hostname = "0.0.0.0"
      akkaraft { http.hostname = "0.0.0.0", etcd.hostname = "0.0.0.0" }

volumes:
  data1:
  data2:
  data3:
