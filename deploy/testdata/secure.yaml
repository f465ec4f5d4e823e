# Turns on every optional part of chart 0.1.0. The fourth pod is not a voter.
replicas: 4
tls: {secretName: certificates}
sasl: {enabled: true}
networkPolicy: {enabled: true}
monitoring: {podMonitor: true, rules: true, dashboard: true, labels: {release: prometheus}}
antiAffinity: preferred
storage: {className: fast}
podAnnotations: {team: data}
extraEnv: [{name: ODRADEK_NUM_PARTITIONS, value: "4"}]
extraVolumes: [{name: profiles, emptyDir: {}}]
extraVolumeMounts: [{name: profiles, mountPath: /profiles}]
config:
  authorizer.class.name: org.apache.kafka.metadata.authorizer.StandardAuthorizer
  super.users: User:node;User:admin
  offsets.topic.num.partitions: 4
  # A backslash, a large number and false must survive the template.
  ssl.principal.mapping.rules: RULE:^CN=(\w+)$/$1/
  log.retention.bytes: 10000000000
  auto.create.topics.enable: false
