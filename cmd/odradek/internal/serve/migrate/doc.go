// Package migrate implements `odradek migrate`, which checks a migration from Apache Kafka.
package migrate
