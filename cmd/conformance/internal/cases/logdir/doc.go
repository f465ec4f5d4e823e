// Package logdir has the directory/* cases. Odradek must reject an unusable log directory with a
// short error message, and leave a cleanly stopped one in a state that Apache Kafka accepts.
package logdir
