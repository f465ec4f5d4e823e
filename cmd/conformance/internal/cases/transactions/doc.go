// Package transactions has the transactions/* cases. Two test the transactional producers of sarama
// and confluent-kafka. The others write transactions to Apache Kafka, pass its log directory to
// Odradek and back, and require identical responses at each step.
package transactions
