package connect

import (
	"fmt"
	"math"
)

// Ancestry is the history of a partition that `odradek remote restore` has restored. A restore
// gives the topic a new ID. It can lose the last records, whose offsets new records then reuse.
type Ancestry struct {
	// Ancestors are the topic's earlier IDs, oldest first. There is at least one.
	Ancestors []Ancestor
	// GroupTopicID is the topic ID to which the group's offset and metadata refer. While it is an
	// ancestor's, later commits may have been lost, so the target may have any restored record. It
	// becomes the current ID once the sink has passed those records, or an operator sets the offset.
	GroupTopicID [16]byte

	lossReported bool
}

// Ancestor is an earlier ID of a restored topic.
type Ancestor struct {
	TopicID [16]byte
	// End is the offset below which the partition has the same records as it had with TopicID.
	End int64
}

// SharedEnd returns the offset below which the partition has the same records as in the topic with
// an ID, or math.MaxInt64 for the current ID. related is false for an ID that the topic never had.
func (o SinkOffset) SharedEnd(topicID [16]byte) (end int64, related bool) {
	if topicID == o.TopicID {
		return math.MaxInt64, true
	}
	for _, a := range o.ancestors() {
		if a.TopicID == topicID {
			return a.End, true
		}
	}
	return 0, false
}

// TopicIDAt returns the ID that the topic had when the record at an offset was produced. With the
// partition and the offset, it forms a key that no restore changes and no other record gets.
func (o SinkOffset) TopicIDAt(offset int64) [16]byte {
	for _, a := range o.ancestors() {
		if offset < a.End {
			return a.TopicID
		}
	}
	return o.TopicID
}

func (o SinkOffset) ancestors() []Ancestor {
	if o.Ancestry == nil {
		return nil
	}
	return o.Ancestry.Ancestors
}

// TranslateOffset returns where a sink continues in the partition of o, if its target has stored
// the offset next with topicID. If the target has records that a restore has lost, it reports the
// loss and returns the restored end. It returns NoOffset and false for an ID that the topic never
// had. It may be called only from a method of the sink.
func (t *Task) TranslateOffset(o SinkOffset, topicID [16]byte, next int64) (int64, bool) {
	end, related := o.SharedEnd(topicID)
	if !related {
		return NoOffset, false
	}
	if next > end && !o.Ancestry.lossReported {
		o.Ancestry.lossReported = true
		t.ReportLoss("topic "+o.Topic, fmt.Errorf("%v: offsets %d to at least %d were consumed but "+
			"not restored; only the target has those records, and new ones reuse their offsets",
			o.TopicPartition, end, next-1))
	}
	return min(next, end), true
}
