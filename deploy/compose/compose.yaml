# Three nodes on one machine, for development. See docs/start/install.md.
#
#   docker compose up --wait                        # 127.0.0.1:19092, :29092 and :39092; console on :8080,
#                                                   # schema registry on :8081
#   docker compose --profile monitoring up --wait   # also Prometheus on :9090 and Grafana on :3000
#
# Nothing is authenticated, so ports are published on loopback only. CONSOLE_PORT and REGISTRY_PORT
# select other ports for those two services.
name: odradek

x-node: &node
  image: ${ODRADEK_IMAGE:-odradek:latest}
  restart: unless-stopped
  # A controlled shutdown takes up to 30 seconds.
  stop_grace_period: 60s
  # Nodes must not depend on each other's health: none is healthy without a quorum.
  healthcheck:
    test: [CMD, wget, -O, /dev/null, "http://127.0.0.1:9308/insyncz"]
    interval: 5s
    timeout: 5s
    start_period: 5m

x-settings: &settings
  CLUSTER_ID: ${CLUSTER_ID:-b2RyYWRlay1jb21wb3NlMQ}
  ODRADEK_CONTROLLER_QUORUM_VOTERS: 1@odradek-1:9093,2@odradek-2:9093,3@odradek-3:9093
  ODRADEK_LISTENERS: INTERNAL://:9092,CONTROLLER://:9093,HOST://:9094
  ODRADEK_LISTENER_SECURITY_PROTOCOL_MAP: INTERNAL:PLAINTEXT,CONTROLLER:PLAINTEXT,HOST:PLAINTEXT
  ODRADEK_CONTROLLER_LISTENER_NAMES: CONTROLLER
  ODRADEK_INTER_BROKER_LISTENER_NAME: INTERNAL
  ODRADEK_METRICS_LISTENER: ":9308"
  ODRADEK_LOG_DIRS: /var/lib/kafka/data
  # The nodes share this volume for tiered storage.
  ODRADEK_REMOTE_STORAGE_URL: file:///var/lib/kafka/data-remote
  ODRADEK_DEFAULT_REPLICATION_FACTOR: "3"
  # The default is one shard per CPU, and each has a journal of up to 512 MiB.
  ODRADEK_SHARDS: "1"

services:
  odradek-1:
    <<: *node
    environment:
      <<: *settings
      ODRADEK_NODE_ID: "1"
      ODRADEK_ADVERTISED_LISTENERS: INTERNAL://odradek-1:9092,HOST://127.0.0.1:19092
    ports: ["127.0.0.1:19092:9094"]
    volumes: ["data-1:/var/lib/kafka/data", "remote:/var/lib/kafka/data-remote"]

  odradek-2:
    <<: *node
    environment:
      <<: *settings
      ODRADEK_NODE_ID: "2"
      ODRADEK_ADVERTISED_LISTENERS: INTERNAL://odradek-2:9092,HOST://127.0.0.1:29092
    ports: ["127.0.0.1:29092:9094"]
    volumes: ["data-2:/var/lib/kafka/data", "remote:/var/lib/kafka/data-remote"]

  odradek-3:
    <<: *node
    environment:
      <<: *settings
      ODRADEK_NODE_ID: "3"
      ODRADEK_ADVERTISED_LISTENERS: INTERNAL://odradek-3:9092,HOST://127.0.0.1:39092
    ports: ["127.0.0.1:39092:9094"]
    volumes: ["data-3:/var/lib/kafka/data", "remote:/var/lib/kafka/data-remote"]

  registry:
    image: ${ODRADEK_IMAGE:-odradek:latest}
    restart: unless-stopped
    command:
      - odradek
      - registry
      - --bootstrap=odradek-1:9092,odradek-2:9092,odradek-3:9092
      - --listen=0.0.0.0:8081
      - --allow-unauthenticated
      - --allow-host=registry
      # The default would count only the nodes that have started.
      - --replication-factor=3
    healthcheck:
      test: [CMD, wget, -O, /dev/null, "http://127.0.0.1:8081/readyz"]
      interval: 5s
      timeout: 5s
      start_period: 5m
    ports: ["127.0.0.1:${REGISTRY_PORT:-8081}:8081"]

  console:
    image: ${ODRADEK_IMAGE:-odradek:latest}
    restart: unless-stopped
    command:
      - odradek
      - console
      - --bootstrap=odradek-1:9092,odradek-2:9092,odradek-3:9092
      - --listen=0.0.0.0:8080
      - --allow-unauthenticated
      - --registry-url=http://registry:8081
    healthcheck:
      test: [CMD, wget, -O, /dev/null, "http://127.0.0.1:8080/assets/web/icon.svg"]
      interval: 5s
      start_period: 1m
    ports: ["127.0.0.1:${CONSOLE_PORT:-8080}:8080"]

  prometheus:
    profiles: [monitoring]
    image: prom/prometheus:v3.5.0
    ports: ["127.0.0.1:9090:9090"]
    volumes:
      - ./prometheus.yaml:/etc/prometheus/prometheus.yml:ro
      - ../helm/monitoring/alerts.yaml:/etc/prometheus/alerts.yaml:ro

  grafana:
    profiles: [monitoring]
    image: grafana/grafana:12.1.0
    environment:
      GF_AUTH_ANONYMOUS_ENABLED: "true"
      GF_DASHBOARDS_DEFAULT_HOME_DASHBOARD_PATH: /etc/grafana/odradek.json
    ports: ["127.0.0.1:3000:3000"]
    volumes:
      - ./datasource.yaml:/etc/grafana/provisioning/datasources/prometheus.yaml:ro
      - ../helm/monitoring/dashboard.json:/etc/grafana/odradek.json:ro

volumes:
  data-1:
  data-2:
  data-3:
  remote:
