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

// A dead letter that its topic would reject is changed, and has one or both of these headers.
const (
	// HeaderErrorTruncated marks a dead letter that was shortened: first its value, then its original
	// headers, and last its key. It holds the original sizes in bytes, such as
	// "key=3 value=1530000 headers=0". The complete record is at [HeaderErrorOffset] of the input.
	HeaderErrorTruncated = task.HeaderTruncated // __streams.errors.truncated
	// HeaderErrorReplaced holds the original fields that were replaced, such as
	// "key=null timestamp=4102444800000". In a compacted topic, a null key becomes the input's
	// "topic-partition-offset". A timestamp outside the topic's bounds becomes the current time.
	HeaderErrorReplaced = task.HeaderReplaced // __streams.errors.replaced
)
