// Package kafkatool translates the command lines of Apache Kafka's shell tools into odradek
// commands.
//
// It is used when the binary is invoked through a link such as kafka-topics.sh, which the container
// image provides, so that health checks and startup scripts written for Kafka's image keep working.
// Except for lists of names and offsets, the output is in odradek's format.
package kafkatool
