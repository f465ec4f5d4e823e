// Command conformance runs real clients against a real broker and verifies that they read back the
// records that were written.
//
//	go run ./cmd/conformance                            build and start a broker from this tree
//	go run ./cmd/conformance -bootstrap 127.0.0.1:9092  use a running broker
//	go run ./cmd/conformance -serve 'COMMAND {port}'    start another broker, such as Kafka
//	go run ./cmd/conformance -run 'kcat.*zstd'          select cases
//	go run ./cmd/conformance -long real-input           transfer 1 GiB between all clients
//	go run ./cmd/conformance -long groups-kill-9        kill the broker 200 times under groups
//	go run ./cmd/conformance -long groups-many          1,000 members; 10,000 groups
//	go run ./cmd/conformance -long exactly-once         Connect and Streams under kill -9
//	go run ./cmd/conformance -long migration            replace Kafka nodes; see package migration
//
// The clients are kcat (librdkafka), kafka-python, franz-go and the odradek CLI. kcat and
// kafka-python are installed with apt-get if missing. Kafka's Java tools require java and
// -kafka-classpath or $KAFKA_CLASSPATH. Unavailable clients are skipped and listed at the end.
//
// The command must never report a case as passed without running it, or modify broker data outside
// its own topics, which have the prefix conformance-.
//
// # Cases
//
// share/* runs the share consumers of franz-go and Java, and Kafka's share group tools, against the
// broker and against a new cluster of three nodes. Each job must arrive with exactly the expected
// delivery counts, and the lag must reach 0.
//
// groups/* runs franz-go, sarama, kcat, confluent-kafka, kafka-python, kafkajs and the Java
// consumers in one group. Each member is a process that prints its assignments, records and commits
// (member.go, programs/), and package history checks the combined output. sarama is built in a
// separate module, and kafkajs is installed in the user's cache. -keep DIR saves the members'
// output.
//
// transactions/sarama and transactions/confluent-kafka test those clients' transactional producers.
// The other transactions/* cases and kafka-directory/* start Apache Kafka from the class path and
// pass its log directory to Odradek and back. Records, configs, groups and offsets must be
// identical at each step. There is one kafka-directory case for each state in which Kafka can leave
// a directory.
//
// security/* uses a dedicated broker. It tests franz-go, kcat, confluent-kafka, sarama, kafka-go,
// kafkajs and the Java clients (which need javac) with every security protocol and SASL mechanism,
// except kcat with OAUTHBEARER. Invalid credentials must cause an authentication error and write
// nothing. security/under-load rotates the broker certificate and revokes a CA, a user, a password
// and an ACL while producers write. No acknowledged record may be lost, and no record sent after a
// revocation may be stored.
//
// Other cases check that misbehaving clients do not affect a well-behaved one (cases_hostile.go),
// and that invalid log directories are rejected.
//
// # Long checks
//
// real-input builds a file of -bytes bytes by repeating text lines of at least 60 bytes from Go's
// source tree, /usr/share and /usr/lib. kcat, franz-go, the Java tools and the CLI each write it
// with every codec to a new topic, and the others must read back the same SHA-256. Finally,
// franz-go and the CLI write it while the broker is killed three times, without loss or duplicates.
// Two clients and at most two topics are active at a time. 1 GiB takes about 20 minutes on two
// cores, and the check needs free space of about six times the file size.
//
// groups-many needs one open file per partition. If the limit is below about 12,000, it uses fewer
// partitions than -partitions and reports this.
//
// exactly-once needs javac and a class path with Connect and Streams. On three nodes, a distributed
// Connect worker copies a growing file to a topic and a Streams application
// (programs/WordCount.java) counts its words, both with exactly-once semantics. For -time (default
// 30 minutes), one of the five processes is killed and restarted every 2 to 4 seconds; an
// application is killed only after it has committed. read_committed consumers during and after the
// run must see each line once and in order, and each word's count must rise in steps of 1 to its
// total. The check also fails if an application commits nothing for two minutes, is killed fewer
// than two times, or leaves no aborted record. Applications that exit on their own are restarted
// and counted. Data and logs are kept on failure or with -keep DIR. -at-least-once connect or
// streams demonstrates a failure.
//
// Read main.go first, then cases.go. For groups, see cases_groups.go, group_run.go and
// history/judge.go; for the long checks, real_input.go, exactly_once.go and exactly_once_judge.go.
package main
