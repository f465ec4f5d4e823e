package streams

import "odradek/streams/internal/task"

// The headers of a dead letter hold the fields of its [RecordError] as text. The message is
// truncated to 1,024 bytes.
const (
	HeaderErrorTopic     = task.HeaderTopic     // __streams.errors.topic
	HeaderErrorPartition = task.HeaderPartition // __streams.errors.partition
	HeaderErrorOffset    = task.HeaderOffset    // __streams.errors.offset
	HeaderErrorMessage   = task.HeaderMessage   // __streams.errors.message
)
