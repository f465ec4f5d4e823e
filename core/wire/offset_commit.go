package wire

import (
	"odradek/core/assert"

	"github.com/twmb/franz-go/pkg/kmsg"
)

// ParseOffsetCommit decodes an OffsetCommit request body into q, overwriting its contents. A client
// commits the same partitions repeatedly, so q's slices and unchanged strings are reused to avoid
// allocations. The result does not alias body, and its strings are valid UTF-8 (see DecodeText).
// Conversion to UTF-8 may make an offset's metadata longer than TextBytesMax. That is not a parse
// error: as in Kafka, the coordinator rejects such metadata with an error code.
//
//	group: text   generation: int32   member_id: text
//	instance_id: nullable text           v7+
//	retention_ms: int64                  v2-4
//	topics: array of
//	    name: text (v2-9) or topic_id: uuid (v10+)
//	    partitions: array of
//	        index: int32   offset: int64
//	        leader_epoch: int32          v6+
//	        metadata: nullable text   [tags]
//	    [tags]
//	[tags]                               compact and tagged from v8
//
// On ErrMalformed or ErrTooLarge the contents of q are undefined.
func ParseOffsetCommit(q *kmsg.OffsetCommitRequest, version int16, body []byte) error {
	api := lookup(KeyOffsetCommit)
	assert.That(api.Serves(version), "the request version is supported")
	flexible := api.Flexible(version)
	in := reader{data: body}
	q.Version, q.RetentionTimeMillis = version, -1
	setString(&q.Group, in.text(flexible))
	q.Generation = in.int32()
	setString(&q.MemberID, in.text(flexible))
	if version >= 7 {
		setNullable(&q.InstanceID, in.nullableText(flexible))
	} else {
		q.InstanceID = nil
	}
	if version <= 4 {
		q.RetentionTimeMillis = in.int64()
	}
	entries := in.count(flexible, commitTopicBytesMin)
	if entries > KmsgElementsMax {
		return ErrTooLarge
	}
	q.Topics = reuse(q.Topics, entries)
	for i := range q.Topics {
		parseCommitTopic(&in, &q.Topics[i], version, flexible)
		if entries += len(q.Topics[i].Partitions); entries > KmsgElementsMax {
			return ErrTooLarge
		}
	}
	if flexible {
		in.skipTags()
	}
	if in.failed {
		return ErrMalformed
	}
	return nil
}

// Minimum encoded sizes of the entries.
const (
	commitTopicBytesMin     = 3  // empty compact name (1), empty partition array (1), empty tags (1)
	commitPartitionBytesMin = 14 // index (4), offset (8), null metadata (2, or 1 plus empty tags)
)

func parseCommitTopic(in *reader, t *kmsg.OffsetCommitRequestTopic, version int16, flexible bool) {
	name, id := in.topic(version >= 10, flexible)
	setString(&t.Topic, name)
	t.TopicID = id
	count := in.count(flexible, commitPartitionBytesMin)
	t.Partitions = reuse(t.Partitions, min(count, KmsgElementsMax+1))
	for i := range t.Partitions {
		p := &t.Partitions[i]
		p.Partition, p.Offset = in.int32(), in.int64()
		p.Timestamp, p.LeaderEpoch = -1, -1
		if version >= 6 {
			p.LeaderEpoch = in.int32()
		}
		setNullable(&p.Metadata, decodeText(in.nullable(in.textLength(flexible))))
		if flexible {
			in.skipTags()
		}
	}
	if flexible {
		in.skipTags()
	}
}

// setString sets *value to text, allocating only if they differ.
func setString(value *string, text []byte) {
	if *value != string(text) {
		*value = string(text)
	}
}

// setNullable is like setString for a nullable string; nil text means null. It never modifies the
// string that the old pointer refers to.
func setNullable(value **string, text []byte) {
	switch {
	case text == nil:
		*value = nil
	case *value == nil || **value != string(text):
		copied := string(text)
		*value = &copied
	}
}

// reuse returns a slice of count elements, which may hold their previous values.
func reuse[T any](list []T, count int) []T {
	if count > cap(list) || cap(list) > entriesKept {
		return make([]T, count)
	}
	return list[:count]
}
