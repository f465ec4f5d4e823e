// Package groups has the groups/* cases, and the long checks groups-many and groups-kill-9.
//
// The cases run franz-go, sarama, kcat, confluent-kafka, kafka-python, kafkajs and the Java
// consumers in one group. Each member prints its assignments, records and commits, and package
// history checks the combined output. -keep DIR saves that output.
//
// groups-many needs one open file per partition. If the limit is below about 12,000, it uses fewer
// partitions than -partitions and reports this.
//
// Read cases.go first, then run.go.
package groups
