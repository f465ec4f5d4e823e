// Package security has the security/* cases, each of which starts its own broker.
//
// They test franz-go, kcat, confluent-kafka, sarama, kafka-go, kafkajs and the Java clients (which
// need javac) with every security protocol and SASL mechanism, except kcat with OAUTHBEARER.
// Invalid credentials must cause an authentication error and write nothing.
//
// security/under-load rotates the broker certificate and revokes a CA, a user, a password and an
// ACL while producers write. No acknowledged record may be lost, and no record sent after a
// revocation may be stored.
package security
