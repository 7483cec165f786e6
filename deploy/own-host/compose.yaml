# Three hosts of samples/WebCounter on one machine. They need certificates in ./tls; see docs/guide/containers.md.
# The mounts are folders, because a container does not see a mounted file being replaced.
# After the first start, form the cluster once:
#   docker compose exec counter1 akkaraft form --contact counter@counter1:5001 --timeout 60
name: counter

x-host: &host
  image: counter:0.1.0
  restart: unless-stopped
  stop_grace_period: 30s
  healthcheck:
    # The image has no curl.
    test: [CMD, bash, -c, "exec 3<>/dev/tcp/127.0.0.1/8080 && printf 'GET /readyz HTTP/1.0\\r\\n\\r\\n' >&3 && grep -q '^HTTP/1.1 200' <&3"]
    interval: 5s
    timeout: 3s
    start_period: 1m

x-settings: &settings
  ASPNETCORE_URLS: http://0.0.0.0:8080
  Raft__Members: a=counter1:5001,b=counter2:5001,c=counter3:5001
  Raft__BindAddress: 0.0.0.0
  Raft__Data: /var/lib/counter/data
  Raft__Tls: /etc/tls
  Raft__Trust: /etc/trust
  # For the commands that an operator runs in the container.
  AKKARAFT_TLS_CA: /etc/trust/ca.crt
  AKKARAFT_TLS_CERT: /etc/tls/tls.crt
  AKKARAFT_TLS_KEY: /etc/tls/tls.key

services:
  counter1:
    <<: *host
    environment: { <<: *settings, Raft__ServerId: a, Raft__PublicName: counter1 }
    expose: [5001]
    ports: ["127.0.0.1:8081:8080"]
    volumes:
      - data1:/var/lib/counter
      - ./tls/trust:/etc/trust:ro
      - ./tls/counter1:/etc/tls:ro
  counter2:
    <<: *host
    environment: { <<: *settings, Raft__ServerId: b, Raft__PublicName: counter2 }
    expose: [5001]
    ports: ["127.0.0.1:8082:8080"]
    volumes:
      - data2:/var/lib/counter
      - ./tls/trust:/etc/trust:ro
      - ./tls/counter2:/etc/tls:ro
  counter3:
    <<: *host
    environment: { <<: *settings, Raft__ServerId: c, Raft__PublicName: counter3 }
    expose: [5001]
    ports: ["127.0.0.1:8083:8080"]
    volumes:
      - data3:/var/lib/counter
      - ./tls/trust:/etc/trust:ro
      - ./tls/counter3:/etc/tls:ro

volumes:
  data1:
  data2:
  data3:
