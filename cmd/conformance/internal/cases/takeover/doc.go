// Package takeover has the kafka-directory/* cases. They start Apache Kafka from the class path and
// pass its log directory to Odradek and back. Records, configs, groups and offsets must be
// identical at each step. There is one case for each state in which Kafka can leave a directory,
// and one for a directory that Odradek created.
package takeover
