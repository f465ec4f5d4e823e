// Package kafkatool translates the command lines of Apache Kafka's shell tools into odradek
// commands.
package kafkatool
