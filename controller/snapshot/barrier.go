package snapshot

import (
	"odradek/controller"
	"odradek/core/kafka"
	"odradek/core/metadata/record"
)

// barrierFrom is the first metadata.version that Odradek 0.3 misreads, 4.4-IV1: it would ignore
// ACLs with a CIDR range. The level cannot be lowered.
const barrierFrom = 32

// Barrier returns the records that keep Odradek 0.3 and earlier from loading metadata of the given
// level, or nil if they may load it. As controllers or standalone nodes, those releases check no
// feature levels, but they exit at an unknown record type.
//
// The records change nothing. Apache Kafka rejects the unregistration of an unknown controller, so
// a registration precedes it.
func Barrier(level int16) []record.Record {
	if level < barrierFrom {
		return nil
	}
	return []record.Record{
		&record.RegisterControllerRecord{ControllerID: kafka.NoBroker},
		&record.UnregisterControllerRecord{ControllerID: kafka.NoBroker},
	}
}

// WithBarrier appends the Barrier of any metadata.version that records set.
func WithBarrier(records []record.Record) []record.Record {
	for _, r := range records {
		if f, ok := r.(*record.FeatureLevelRecord); ok && f.Name == controller.MetadataVersionFeature {
			records = append(records, Barrier(f.Level)...)
		}
	}
	return records
}
