package extension

import (
	"fmt"

	"odradek/connect"
)

// Three positions can disagree for a partition with a connect.Ancestry: the target's, the consumer
// group's and the restored end. The worker limits the group's offset to the restored end, and a
// sink does the same for its target's with connect.Task.TranslateOffset. A topic whose position is
// unknown halts.

// Ancestors returns the earlier IDs of a partition's topic, oldest first.
func Ancestors(o connect.SinkOffset) []connect.Ancestor {
	if o.Ancestry == nil {
		return nil
	}
	return o.Ancestry.Ancestors
}

// RestoredEnd returns the offset after the records of the latest restore, or 0 if there was none.
func RestoredEnd(o connect.SinkOffset) (end int64) {
	for _, a := range Ancestors(o) {
		end = max(end, a.End)
	}
	return end
}

// IsStale reports whether the group's offset, or its absence, predates a restore.
func IsStale(o connect.SinkOffset) bool {
	return o.Ancestry != nil && o.Ancestry.GroupTopicID != o.TopicID
}

// MayLackCommits reports whether a restore or a recovery may have lost commits after the group's.
func MayLackCommits(o connect.SinkOffset) bool { return IsStale(o) || o.InDoubtEnd > 0 }

// HaltRestored stops a topic until an operator sets its offsets.
func HaltRestored(connector string, o connect.SinkOffset, cause string) error {
	event := fmt.Sprint("was restored up to offset ", RestoredEnd(o))
	target := "the first restored offset that the target lacks, or else to its restored end"
	if o.InDoubtEnd > RestoredEnd(o) {
		event = fmt.Sprint("may have lost commits in __consumer_offsets up to offset ", o.InDoubtEnd)
		target = "the first offset that the target lacks"
	}
	err := fmt.Errorf("%v %s, and %s; stop the connector, set each partition of %s to %s, with "+
		"`odradek connect offsets alter %s FILE` (for `connect run`, add --run and give the "+
		"connector's configuration file instead of its name), and start it again",
		o.TopicPartition, event, cause, o.Topic, target, connector)
	return &connect.TopicError{Topic: o.Topic, Err: connect.Halt(err)}
}
