package sink

import (
	"context"
	"fmt"
	"slices"
	"strings"

	"odradek/connect"
	"odradek/connect/internal/extension"
)

const readLastOfAnyTopic = "SELECT topic_id, last_offset FROM " + lastRecordsTable +
	" WHERE (connector, topic, partition) = ($1, $2, $3)"

// ancestorIDs returns the stored forms of the IDs that a topic had before Kafka was restored.
func ancestorIDs(o connect.SinkOffset) (ids []string) {
	for _, a := range extension.Ancestors(o) {
		ids = append(ids, topicID(connect.SinkOffset{TopicID: a.TopicID}))
	}
	return ids
}

// inherit translates the database's offset, which has another topic ID, if the topic was restored
// from that one.
func (s *offsetStore) inherit(ctx context.Context, r *resumption, storedID string) error {
	o := r.group
	last, err := s.query(ctx, readLastOfAnyTopic, s.task.Connector, o.Topic, o.Partition)
	if err != nil {
		return err
	}
	ids := ancestorIDs(o)
	next := r.offset
	if len(last) > 0 && next <= 0 && !slices.Contains(ids, storedID) {
		// The restore may have replaced an empty topic, which a client had created in the meantime.
		storedID = last[0][0]
		next = last[0].integer(1) + 1
	}
	i := slices.Index(ids, storedID)
	if i < 0 {
		return nil
	}
	ancestor := o.Ancestry.Ancestors[i]
	if len(last) > 0 && last[0].integer(1) < ancestor.End {
		next = min(next, ancestor.End) // only markers and filtered records followed
	}
	r.ahead = next > ancestor.End
	if r.ahead && s.keyedByOffset() {
		return extension.HaltRestored(s.task.Connector, o, fmt.Sprintf("with the offset in the key, new "+
			"records would get the keys of lost ones, which only the database has; first move the rows "+
			"from each partition's restored end on (here, offsets %d to %d) to another table",
			ancestor.End, next-1))
	}
	r.offset, _ = s.task.TranslateOffset(o, ancestor.TopicID, next)
	r.recreated = false
	return nil
}

// keyedByOffset reports whether keys contain the record's offset. If a transform has inserted it,
// only the name of its field shows that.
func (o *options) keyedByOffset() bool {
	isOffset := func(field string) bool { return strings.Contains(strings.ToLower(field), "offset") }
	return o.keyMode == "kafka" || slices.ContainsFunc(o.keyFields, isOffset)
}

// inheritStart adapts the start of a partition's mark to a restore of Kafka.
func (r resumption) inheritStart(p *progress) {
	start := p.start
	if r.ahead {
		start = startDeleted
	} else if extension.IsStale(r.group) {
		end, _ := r.group.SharedEnd(r.group.Ancestry.GroupTopicID)
		start = min(start, end)
	}
	if start != p.start {
		p.start = start
		p.Metadata = ""
	}
}
