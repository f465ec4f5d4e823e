package metadata

import (
	"encoding/binary"

	"github.com/twmb/franz-go/pkg/kmsg"

	"odradek/controller"
	"odradek/core/kafka"
	"odradek/core/metadata/image"
)

// flexibleFrom is the first version of Metadata with compact lengths and tagged fields.
const flexibleFrom = 9

// encoder writes the topics of a response directly from the image, without allocating for each
// partition as package kmsg would.
type encoder struct {
	*describer
	version int16
	bytes   []byte
	// leaderless counts the partitions that were written with LEADER_NOT_AVAILABLE.
	leaderless int
}

func (e *encoder) entries(entries []entry) {
	for _, one := range entries {
		outline := one.outline()
		e.topic(&outline, one.topic.Partitions())
	}
}

func (e *encoder) topic(outline *kmsg.MetadataResponseTopic, partitions []*image.Partition) {
	e.int16(outline.ErrorCode)
	e.name(outline.Topic)
	if e.version >= 10 {
		e.bytes = append(e.bytes, outline.TopicID[:]...)
	}
	if e.version >= 1 {
		e.bool(outline.IsInternal)
	}
	e.length(len(partitions))
	for i, p := range partitions {
		e.partition(i, p)
	}
	if e.version >= 8 {
		e.int32(outline.AuthorizedOperations)
	}
	e.noTags()
}

func (e *encoder) partition(index int, p *image.Partition) {
	offline := controller.OfflineReplicas(e.image, p)
	leader, code := e.leaderOf(p, offline)
	if code != kafka.None {
		e.leaderless++
	}
	e.int16(int16(code))
	e.int32(int32(index))
	e.int32(int32(leader))
	if e.version >= 7 {
		e.int32(int32(p.LeaderEpoch))
	}
	e.brokers(p.Replicas)
	e.brokers(p.ISR)
	if e.version >= 5 {
		e.brokers(offline)
	}
	e.noTags()
}

// trailer writes the fields that follow the topics.
func (e *encoder) trailer(r *kmsg.MetadataResponse) {
	if e.version >= 8 && e.version <= 10 {
		e.int32(r.AuthorizedOperations)
	}
	if e.version >= 13 {
		e.int16(r.ErrorCode)
	}
	e.noTags()
}

// name writes a topic name, which can be nil only from version 12.
func (e *encoder) name(name *string) {
	if name == nil {
		e.length(-1)
		return
	}
	if e.version >= flexibleFrom {
		e.length(len(*name))
	} else {
		e.int16(int16(len(*name)))
	}
	e.bytes = append(e.bytes, *name...)
}

func (e *encoder) brokers(ids []kafka.BrokerID) {
	e.length(len(ids))
	for _, id := range ids {
		e.int32(int32(id))
	}
}

func (e *encoder) length(n int) {
	if e.version >= flexibleFrom {
		e.bytes = binary.AppendUvarint(e.bytes, uint64(n+1))
	} else {
		e.int32(int32(n))
	}
}

func (e *encoder) noTags() {
	if e.version >= flexibleFrom {
		e.bytes = append(e.bytes, 0)
	}
}

func (e *encoder) bool(v bool) {
	if v {
		e.bytes = append(e.bytes, 1)
	} else {
		e.bytes = append(e.bytes, 0)
	}
}

func (e *encoder) int16(v int16) { e.bytes = binary.BigEndian.AppendUint16(e.bytes, uint16(v)) }

func (e *encoder) int32(v int32) { e.bytes = binary.BigEndian.AppendUint32(e.bytes, uint32(v)) }
