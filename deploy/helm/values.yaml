# See docs/operate/kubernetes.md.

# Build the image with `make dist`, and push it to your registry.
image:
  repository: odradek
  tag: latest
  pullPolicy: IfNotPresent
  pullSecrets: []

# The number of brokers. A pod's ordinal is its node ID. Topics without a replication factor of
# their own, including internal ones, get a replica on each broker, up to 3.
# If you remove a broker without `odradek cluster remove`, a later pod with its ID gets no replicas
# until `odradek cluster healing include --broker ID`.
replicas: 3
# Rejects an upgrade, rollback or reinstallation that removes a voter or an undrained broker.
# It also rejects removing a broker while the cluster is down, but always permits replicas=0.
# --no-hooks skips it once. Disable it if a service mesh keeps Jobs from connecting or completing,
# or if Helm may not get volume claims, which the check of a reinstallation needs.
# After a rejected upgrade with external access, the rollback of Helm 3's --atomic fails with "no
# Service with the name". No rollback is needed.
scaleDownGuard: true
# How many of the first pods are also controllers: 1, 3 or 5. Fixed at installation.
voters: 3
# If empty, a new cluster chooses a random ID once all voters are running, and existing volumes keep
# theirs. Fixed at installation.
clusterId: ""
clusterDomain: cluster.local

recovery:
  # The ordinals of the voters that have lost their volumes, if they are a majority. Follow
  # "Recover from lost volumes" in docs/operate/kubernetes.md. It takes effect once: before another
  # recovery, the pods must have run without it.
  lostVoters: []

# Broker settings, such as `num.partitions: 6`. A change causes a rolling restart. They are stored
# in a ConfigMap, so pass passwords in extraEnv.
config: {}

# One volume per pod. Fixed at installation; to grow the volumes, edit their claims.
storage:
  size: 100Gi
  className: ""

# The object store for topics with remote.storage.enable=true.
tieredStorage:
  # s3://bucket/prefix, or file:///path on a volume in extraVolumeMounts that all pods share
  # (ReadWriteMany). A single pod can use file:///var/lib/kafka/data/remote, which is lost with its
  # volume. Put other remote.storage.s3.* settings in config.
  url: ""
  # For a server other than AWS, such as https://host:9000.
  endpoint: ""
  region: ""
  # A Secret with AWS_ACCESS_KEY_ID and AWS_SECRET_ACCESS_KEY. Restart the pods after changing it.
  # For a web identity, set serviceAccount.annotations instead. For the machine's role or EKS Pod
  # Identity, put `remote.storage.s3.credentials.source: instance` in config.
  # A pod without credentials does not start, but one that cannot reach the store does.
  secretName: ""

tls:
  # A Secret with tls.crt, tls.key and ca.crt. It enables TLS for clients and mTLS between nodes.
  # Nodes reload a renewed Secret without a restart.
  secretName: ""
  # Whether clients present a certificate: none, requested or required.
  clientAuth: none

sasl:
  # Requires SASL from clients (SCRAM by default). Needs TLS.
  enabled: false

# Access from outside Kubernetes, through one Service per broker. It has the TLS and SASL settings
# above, and listener.name.client.* from config, but not from extraEnv. In host and annotations,
# {id} stands for the node ID.
external:
  enabled: false
  # LoadBalancer or NodePort.
  type: LoadBalancer
  # The host that a broker advertises, such as kafka-{id}.example.com. Defaults to the address of
  # its load balancer, or with NodePort to the external or else internal address of its machine.
  # A pod looks that address up when it is created, so delete the pod if the address changes.
  host: ""
  # The port of each load balancer.
  port: 9095
  # Broker N gets this node port plus N. With 0, Kubernetes chooses the ports.
  firstNodePort: 0
  annotations: {}
  # The CIDR ranges that may connect. Empty means all. They apply to the load balancers and the
  # network policy. With the policy, include the addresses of a load balancer that is a proxy.
  sourceRanges: []
  # Permits external access without sasl.enabled or tls.clientAuth=required.
  allowUnauthenticated: false

rack:
  # Sets broker.rack to a label of the pod's machine, and spreads the pods over its values.
  # A pod does not start on a machine without the label. Existing replicas do not move at once; run
  # `odradek cluster balance --execute`.
  enabled: false
  topologyKey: topology.kubernetes.io/zone
  # "preferred" permits an uneven spread, which existing volumes may need.
  spread: required

console:
  # Runs the web console. Without a Service, only `kubectl port-forward` reaches it.
  # With sasl.enabled, users sign in with their own credentials. To share it behind your Ingress,
  # set service, publicUrl, trustedProxies, and allowPlainHttp if the Ingress terminates TLS.
  enabled: false
  readOnly: true
  # A ClusterIP Service on port 8080. It requires sign-in (sasl.enabled) and HTTPS, unless allowed.
  service: false
  allowUnauthenticated: false
  allowPlainHttp: false
  # Secrets with tls.crt and tls.key: for HTTPS, and for tls.clientAuth=required. Restart the
  # console after renewing them.
  httpsSecretName: ""
  clientSecretName: ""
  # Behind your Ingress: the address in the browser, which may have a path, and the proxy's CIDRs.
  publicUrl: ""
  trustedProxies: []
  # More flags of `odradek console`, such as --registry-url for a registry outside this chart.
  extraArgs: []
  resources:
    requests: {cpu: 100m, memory: 256Mi}
    limits: {memory: 1Gi}

registry:
  # Runs the schema registry behind a ClusterIP Service on port 8081. Its clients authenticate with
  # their Kafka credentials (sasl.enabled) over HTTPS, unless allowed otherwise.
  # Restart it after changing one of its Secrets. If a pod stays unready, its log has the cause.
  enabled: false
  replicas: 2
  # Lets every client change every schema, even with sasl.enabled.
  allowUnauthenticated: false
  allowPlainHttp: false
  # With sasl.enabled, a Secret with the username and password of the registry's own Kafka user.
  saslSecretName: ""
  # A Secret with tls.crt, tls.key and ca.crt, for HTTPS.
  httpsSecretName: ""
  # A Secret with tls.crt and tls.key, for tls.clientAuth=required. Without SASL, grant the
  # registry's ACLs to the subject of this certificate.
  clientSecretName: ""
  # More flags of `odradek registry`, such as --compatibility=FULL or --mechanism=SCRAM-SHA-512.
  extraArgs: []
  resources:
    requests: {cpu: 100m, memory: 256Mi}
    limits: {memory: 1Gi}

# The brokers' service account. Without create or name, they use the namespace's default account,
# unless rack or external needs the Kubernetes API: the chart then creates one. Only an init
# container gets its token. A new account lacks the default one's pull secrets; set
# image.pullSecrets.
serviceAccount:
  create: false
  name: ""
  # For an IAM role on EKS, set create and eks.amazonaws.com/role-arn.
  annotations: {}
  # Lets the account get Nodes and its namespace's Services, if rack or external needs that.
  createRoles: true

networkPolicy:
  # Restricts the inter-node ports to the cluster's pods, and the other ports to the peers below.
  enabled: false
  clients: [{podSelector: {}}]
  scrapers: [{podSelector: {}}]
  # The peers of the console's Service, such as your Ingress controller. Defaults to clients.
  console: []
  # The peers of the registry's Service, besides the console. Defaults to clients. Its metrics share
  # that port, so with registry.allowUnauthenticated, scrapers are admitted only if listed here.
  registry: []

monitoring:
  # A PodMonitor and a PrometheusRule, with the labels that your Prometheus Operator selects.
  # The registry is scraped as the job registry/NAMESPACE/RELEASE, which has no alerts.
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
# For the brokers only.
podAnnotations: {}
# For all pods: the brokers, the console, the registry and the scale-down guard.
podLabels: {}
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
