package controller

import (
	"odradek/core/kafka"
	"odradek/core/metadata/record"
)

// Per-request and per-cluster limits.
const (
	// partitionsPerRequestMax limits the partitions that one request creates across all topics. Their
	// records must fit into one metadata batch. Kafka has the same limit.
	partitionsPerRequestMax = 10_000
	// recordsPerRequestMax limits the records of one request, which are committed together. Kafka has
	// the same limit.
	recordsPerRequestMax = 10_000
	// recordBytesPerRequestMax limits the total size of one request's records. Names may be long, and
	// a metadata batch must fit into the journal.
	recordBytesPerRequestMax = 8 << 20
	// partitionsPerTopicMax keeps partition numbers to five digits. With six, the directory name for a
	// topic with the longest name would exceed file system limits.
	partitionsPerTopicMax = 100_000
	// partitionsMax limits the cluster's partitions. Each needs a directory, open files and memory,
	// possibly all on one node.
	partitionsMax = 200_000
	// configuredGroupsMax limits the groups with overrides. Clients can configure groups that do not
	// exist, and each stays in the metadata.
	configuredGroupsMax = 100_000
	// configuredNamesBytesMax limits the total size of the names of groups with overrides. Each name
	// may be 32 KB.
	configuredNamesBytesMax = 32 << 20
	// settingsMax limits the settings of one resource. For a topic or group, settings beyond the limit
	// are simply dropped: there are fewer known settings than this, so validation is certain to find
	// an unknown one and fail. A broker may store unknown settings, so checkBroker enforces the limit
	// with an error.
	settingsMax = 1000
	// configValueBytesMax is the longest value that the metadata log can store. A request cannot
	// contain a longer one, but can build one by appending to a list.
	configValueBytesMax = 1<<15 - 1
)

// checkRecords rejects a whole request whose records are too many or too large.
func checkRecords(records []record.Record) *fault {
	var size recordsSize
	return size.check(records)
}

// recordsSize checks the limits on a growing list of records, and encodes each record only once.
type recordsSize struct {
	records, bytes int
	encoded        []byte
	// extra raises the limit on the number of records.
	extra int
}

// check adds the records appended since the last call, and checks the limits.
func (s *recordsSize) check(records []record.Record) *fault {
	countMax := recordsPerRequestMax + s.extra
	for len(records) <= countMax && s.bytes <= recordBytesPerRequestMax &&
		s.records < len(records) {
		s.encoded = record.Append(s.encoded[:0], records[s.records])
		s.records++
		s.bytes += len(s.encoded)
	}
	if len(records) > countMax || s.bytes > recordBytesPerRequestMax {
		return faultf(kafka.ErrPolicyViolation, "Unable to perform excessively large batch operation.")
	}
	return nil
}
