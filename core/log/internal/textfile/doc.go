// Package textfile reads and writes Apache Kafka's text files in a log directory: the offset
// checkpoints, partition.metadata and the clean shutdown marker. Kafka must be able to read
// everything that this package writes.
package textfile
