// Package topics implements the commands that manage topics, their offsets and their configs:
//
//	topics.go     `odradek topics` creates, lists, describes, alters and deletes topics
//	configs*.go   `odradek configs` describes and alters the configs of topics, brokers and other
//	              resources
//	offsets*.go   `odradek offsets` lists the offsets of partitions, and `odradek delete-records`
//	              advances the log start offset
//
// Read topics.go first.
package topics
