# Comparisons with Apache Kafka and other Java programs.
#
# CASES=static    the cases of `make migration`, as a regular expression (default: all)

.PHONY: migration kafka-conformance kafka-exactly-once kafka-oracle avro-java jsonschema-java

# Starts a command that needs Java and Apache Kafka's jars. Unless KAFKA_CLASSPATH names them, it
# fetches them with Maven.
WITH_KAFKA = set -e; KAFKA_CLASSPATH="$${KAFKA_CLASSPATH:-$$(.ci/kafka)}"; export KAFKA_CLASSPATH;

# Replaces the nodes of an Apache Kafka cluster, version 3.9 to 4.4, under load and puts them back.
# The kerberos case needs MIT's KDC.
migration: binary
	$(WITH_KAFKA) $(GO) run ./dev/conformance -binary "$(CURDIR)/bin/odradek" -long migration -run '$(CASES)'

# The cases that `make conformance` skips without Kafka's jars, and those that then lack Java members.
kafka-conformance: binary
	$(WITH_KAFKA) $(GO) run ./dev/conformance -binary "$(CURDIR)/bin/odradek" -kafka
	$(WITH_KAFKA) $(GO) run ./dev/conformance -binary "$(CURDIR)/bin/odradek" \
		-run '^groups/(mixed|upgrade|kill-9)$$'

# Runs Kafka Connect and Kafka Streams with exactly-once semantics, while they and the nodes are killed.
kafka-exactly-once: binary
	$(WITH_KAFKA) $(GO) run ./dev/conformance -binary "$(CURDIR)/bin/odradek" -long exactly-once -time 1m

# Checks the recorded results of Kafka's batch classes against those classes.
kafka-oracle:
	$(WITH_KAFKA) .ci/unskipped $(GO) test -run '^TestKafkaOracle$$' ./core/batch

# Compares the Avro parser, printer and compatibility check with Apache Avro's Java library. Needs
# Java and Maven. AVRO_FLAGS=-record rewrites the sample of its results that `go test` checks.
avro-java:
	mvn -q -B -f schema/avro/testdata/java/pom.xml -DoutputDirectory="$(CURDIR)/bin/_avro" \
		org.apache.maven.plugins:maven-dependency-plugin:3.6.1:copy-dependencies
	$(GO) test -count 1 -v -run '^TestJava$$' ./schema/avro -jars "$(CURDIR)/bin/_avro" \
		$(AVRO_FLAGS)

# Compares the JSON Schema parser with the libraries of Confluent's registry. Needs Java and Maven.
jsonschema-java:
	mvn -q -B -f schema/jsonschema/testdata/java/pom.xml \
		-DoutputDirectory="$(CURDIR)/bin/_jsonschema" \
		org.apache.maven.plugins:maven-dependency-plugin:3.6.1:copy-dependencies
	$(GO) test -count 1 -v -run '^TestJava$$' ./schema/jsonschema \
		-jars "$(CURDIR)/bin/_jsonschema"
