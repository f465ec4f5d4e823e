package security

import "odradek/core/metadata/config"

// Templates for the files and output of `security try`, expanded by trial.fill.
const (
	trialServer = `listeners=SASL_SSL://{bind-login},SSL://{bind-mutual}
advertised.listeners=SASL_SSL://{login},SSL://{mutual}
log.dirs={dir}/data
ssl.keystore.location={dir}/server.pem
ssl.truststore.location={dir}/ca.pem
sasl.enabled.mechanisms=SCRAM-SHA-256,SCRAM-SHA-512
# On the SSL listener, the common name of a client's certificate is its user.
listener.name.ssl.ssl.client.auth=required
ssl.principal.mapping.rules=RULE:^CN=([^,]*)$/$1/,DEFAULT
# All other users need ACLs.
authorizer.class.name=` + config.StandardAuthorizer + `
super.users=User:{user}
`
	trialJava = `bootstrap.servers={login}
security.protocol=SASL_SSL
ssl.truststore.type=PEM
ssl.truststore.location={dir}/ca.pem
sasl.mechanism=SCRAM-SHA-256
sasl.jaas.config=org.apache.kafka.common.security.scram.ScramLoginModule required \
  username="{user}" password="{password}";
`
	trialJavaCertificate = `bootstrap.servers={mutual}
security.protocol=SSL
ssl.truststore.type=PEM
ssl.truststore.location={dir}/ca.pem
ssl.keystore.type=PEM
ssl.keystore.location={dir}/client.pem
`
	trialLibrdkafka = `bootstrap.servers={login}
security.protocol=SASL_SSL
ssl.ca.location={dir}/ca.pem
sasl.mechanism=SCRAM-SHA-256
sasl.username={user}
sasl.password={password}
`
	trialInstructions = `Created a CA, certificates and the super user {user} in {dir}.

Start the broker:
  odradek serve --config {sh}/server.properties

Use it, in another terminal:
  export ODRADEK_COMMAND_CONFIG={sh}/client.properties
  odradek topics create orders
  odradek users add alice
  odradek acls allow alice read orders --group mail

Java, with the password or with the certificate:
  kafka-topics.sh --list --bootstrap-server {login} --command-config {sh}/client.properties
  kafka-topics.sh --list --bootstrap-server {mutual} --command-config {sh}/client-cert.properties

librdkafka:
  kcat -F {sh}/librdkafka.properties -L

Python (confluent-kafka):
  Producer({"bootstrap.servers": "{login}", "security.protocol": "SASL_SSL",
            "ssl.ca.location": "{dir}/ca.pem", "sasl.mechanism": "SCRAM-SHA-256",
            "sasl.username": "{user}", "sasl.password": open("{dir}/password").read()})

Go (franz-go):
  ca, _ := os.ReadFile("{dir}/ca.pem")
  password, _ := os.ReadFile("{dir}/password")
  roots := x509.NewCertPool()
  roots.AppendCertsFromPEM(ca)
  client, err := kgo.NewClient(kgo.SeedBrokers("{login}"),
      kgo.DialTLSConfig(&tls.Config{RootCAs: roots}),
      kgo.SASL(scram.Auth{User: "{user}", Pass: string(password)}.AsSha256Mechanism()))
`
)
