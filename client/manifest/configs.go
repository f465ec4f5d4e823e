package manifest

import (
	"math"
	"strconv"

	"odradek/client/gateway"
)

// segmentBytes is small, because brokers compact and delete only closed segments.
const segmentBytes = 64 << 20

// InternalConfigs returns the configs with which every version has created its internal topics.
// Their timestamps are event times, which the broker must neither replace nor reject.
func InternalConfigs() []gateway.TopicConfig {
	unlimited := strconv.FormatInt(math.MaxInt64, 10)
	return []gateway.TopicConfig{
		{Name: "message.timestamp.type", Value: "CreateTime"},
		{Name: "message.timestamp.before.max.ms", Value: unlimited},
		{Name: "message.timestamp.after.max.ms", Value: unlimited},
		{Name: "segment.bytes", Value: strconv.Itoa(segmentBytes)},
	}
}
