// Package server runs one broker in a child process: Odradek, Apache Kafka, or the command given
// with -serve. A broker keeps its address and directory across restarts. Clusters are started by
// jepsen/live. A [Realm] provides the KDC for brokers that use Kerberos.
package server
