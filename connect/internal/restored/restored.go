package restored

import (
	"fmt"

	"odradek/connect"
)

// Ancestors returns the earlier IDs of a partition's topic, oldest first.
func Ancestors(o connect.SinkOffset) []connect.Ancestor {
	if o.Ancestry == nil {
		return nil
	}
	return o.Ancestry.Ancestors
}

// End returns the offset after the records of the latest restore, or 0 if there was none.
func End(o connect.SinkOffset) (end int64) {
	for _, a := range Ancestors(o) {
		end = max(end, a.End)
	}
	return end
}

// IsStale reports whether the group's offset, or its absence, predates a restore.
func IsStale(o connect.SinkOffset) bool {
	return o.Ancestry != nil && o.Ancestry.GroupTopicID != o.TopicID
}

// Halt stops a topic until an operator sets its offsets. A reset is not a remedy, because it looks
// like the loss of the offsets in the restore.
func Halt(connector string, o connect.SinkOffset, cause string) error {
	err := fmt.Errorf("%v was restored up to offset %d, and %s; stop the connector, set each "+
		"partition of %s to the first restored offset that the target lacks, or else to its restored "+
		"end, with `odradek connect offsets alter %s FILE` (for `connect run`, add --run and give the "+
		"connector's configuration file instead of its name), and start it again",
		o.TopicPartition, End(o), cause, o.Topic, connector)
	return &connect.TopicError{Topic: o.Topic, Err: connect.Halt(err)}
}
