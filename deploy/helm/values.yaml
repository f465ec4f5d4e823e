# See docs/deployment.md.

# Build the image with `make dist`, and push it to your registry.
image:
  repository: odradek
  tag: latest
  pullPolicy: IfNotPresent
  pullSecrets: []

# The number of brokers. A pod's ordinal is its node ID. Drain a broker before you scale down.
replicas: 3
# How many of the first pods are also controllers: 1, 3 or 5. Fixed at installation.
voters: 3
# Defaults to a hash of the namespace and the name. Fixed at installation.
clusterId: ""
clusterDomain: cluster.local

# Broker settings, such as `num.partitions: 6`. A change causes a rolling restart. They are stored
# in a ConfigMap, so pass passwords in extraEnv.
config: {}

# One volume per pod. Fixed at installation; to grow the volumes, edit their claims.
storage:
  size: 100Gi
  className: ""

tls:
  # A Secret with tls.crt, tls.key and ca.crt. It enables TLS for clients and mTLS between nodes.
  secretName: ""
  # Whether clients present a certificate: none, requested or required.
  clientAuth: none

sasl:
  # Requires SASL from clients (SCRAM by default). Needs TLS.
  enabled: false

networkPolicy:
  # Restricts the inter-node ports to the cluster's pods, and the other ports to the peers below.
  enabled: false
  clients: [{podSelector: {}}]
  scrapers: [{podSelector: {}}]

monitoring:
  # A PodMonitor and a PrometheusRule, with the labels that your Prometheus Operator selects.
  podMonitor: false
  rules: false
  labels: {}
  # A ConfigMap for Grafana's dashboard sidecar.
  dashboard: false

# A node runs one shard per requested CPU unless config has `shards`, and sizes its buffers for the
# memory limit. The page cache counts towards that limit.
resources:
  requests: {cpu: "2", memory: 4Gi}
  limits: {memory: 4Gi}

# "preferred" lets pods share a machine, which is then a single point of failure.
antiAffinity: required
nodeSelector: {}
tolerations: []
priorityClassName: ""
podAnnotations: {}
podSecurityContext:
  runAsNonRoot: true
  runAsUser: 1000
  runAsGroup: 1000
  fsGroup: 1000
  fsGroupChangePolicy: OnRootMismatch
  seccompProfile: {type: RuntimeDefault}

extraEnv: []
extraVolumes: []
extraVolumeMounts: []
