package wire

import (
	"odradek/core/assert"

	"github.com/twmb/franz-go/pkg/kmsg"
)

// ParseOffsetCommit reads the body of an OffsetCommit into a request, over what it held
// before. A client commits the same partitions of the same topics all the time: their
// lists are used again, and so is every string that says what it said the last time, so
// that it costs no allocation. Nothing in the result aliases body, and every string is
// UTF-8: see DecodeText. Decoded metadata may be longer than TextBytesMax: whoever checks
// its length answers with an error code, as Kafka does.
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
// After an error the request must not be looked at. Errors: ErrMalformed,
// ErrTooLarge.
func ParseOffsetCommit(q *kmsg.OffsetCommitRequest, version int16, body []byte) error {
	api := lookup(KeyOffsetCommit)
	assert.That(api.Serves(version), "the request version is supported")
	flexible := api.Flexible(version)
	in := reader{data: body}
	q.Version, q.RetentionTimeMillis = version, -1
	renew(&q.Group, in.text(flexible))
	q.Generation = in.int32()
	renew(&q.MemberID, in.text(flexible))
	if version >= 7 {
		renewNullable(&q.InstanceID, in.nullableText(flexible))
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

// The fewest bytes that an entry takes on the wire.
const (
	commitTopicBytesMin     = 3  // empty name, no partitions, no tags, compact
	commitPartitionBytesMin = 14 // index, offset, null metadata, classic or compact with tags
)

func parseCommitTopic(in *reader, t *kmsg.OffsetCommitRequestTopic, version int16, flexible bool) {
	name, id := in.topic(version >= 10, flexible)
	renew(&t.Topic, name)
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
		renewNullable(&p.Metadata, decodeText(in.nullable(in.textLength(flexible))))
		if flexible {
			in.skipTags()
		}
	}
	if flexible {
		in.skipTags()
	}
}

// renew makes a string say what text says.
func renew(value *string, text []byte) {
	if *value != string(text) {
		*value = string(text)
	}
}

// renewNullable is renew for a string that may be null, as text is then nil. What the old
// pointer led to is never changed.
func renewNullable(value **string, text []byte) {
	switch {
	case text == nil:
		*value = nil
	case *value == nil || **value != string(text):
		made := string(text)
		*value = &made
	}
}

// reuse gives a list of count elements, which hold what they held before.
func reuse[T any](list []T, count int) []T {
	if count > cap(list) || cap(list) > entriesKept {
		return make([]T, count)
	}
	return list[:count]
}
