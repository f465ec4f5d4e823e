package metadata

import (
	"bytes"
	"encoding/binary"
	"slices"

	"github.com/twmb/franz-go/pkg/kmsg"

	"odradek/broker/internal/session"
	"odradek/core/kafka"
	"odradek/core/metadata/image"
	"odradek/core/task"
)

const (
	// pageWeight is the average number of topics and partitions in a page, which take about 32 KiB.
	pageWeight = 1024
	// A page ends at pageSpread times the average weight, and is shared from 1/pageSpread of it.
	pageSpread = 16
	// hashFactor is 2^64 divided by the golden ratio.
	hashFactor = 0x9e3779b97f4a7c15
)

// builder assembles one response from pages.
type builder struct {
	cache         *cache
	brokers       []*image.Broker
	all           bool
	averageWeight int

	// entries, their weight and their hash describe the unfinished page.
	entries []entry
	weight  int
	hash    uint64
	// private holds the bytes that follow the response's chunks and belong to no page.
	private  encoder
	topics   int
	response session.SharedResponse
}

func newBuilder(r *request) *builder {
	b := &builder{cache: r.handler.cache, brokers: slices.Collect(r.image.Brokers()), all: r.all,
		averageWeight: r.handler.World.Limit("entries of a Metadata page", 1, pageWeight),
		private:       encoder{describer: &r.describer, version: r.body.Version}}
	b.response.Tail = make([][]byte, 1) // for the number of topics
	return b
}

func (b *builder) add(t *task.Task, e entry) {
	id := binary.LittleEndian.Uint64(e.topic.ID[:])
	weight := 1 + e.topic.PartitionCount()
	b.topics++
	b.entries = append(b.entries, e)
	b.weight += weight
	b.hash = (b.hash ^ id ^ uint64(e.operations)) * hashFactor
	isBoundary := int(uint32(id)%uint32(b.averageWeight)) < weight
	if isBoundary || b.weight >= pageSpread*b.averageWeight {
		b.endPage(t)
	}
}

func (b *builder) addFailed(t *task.Task, result *kmsg.MetadataResponseTopic) {
	b.endPage(t)
	b.topics++
	b.private.topic(result, nil)
	b.response.AddErrors(kafka.ErrorCode(result.ErrorCode), 1)
}

func (b *builder) endPage(t *task.Task) {
	if b.weight*pageSpread < b.averageWeight {
		b.private.entries(b.entries)
	} else {
		p := b.page()
		b.endPrivate()
		b.response.Tail = append(b.response.Tail, p.bytes)
		b.response.AddErrors(kafka.ErrLeaderNotAvailable, p.leaderless)
	}
	t.Pace(1 + b.weight/8)
	b.entries = b.entries[:0]
	b.weight = 0
	b.hash = 0
}

// page returns the encoded entries. It does not yield, so concurrent requests encode a page once.
func (b *builder) page() *page {
	c := b.cache
	key := pageKey{b.hash, b.private.version, b.private.listener}
	p := c.pages[key]
	reused := p != nil && slices.Equal(p.entries, b.entries) && slices.Equal(p.brokers, b.brokers)
	c.ctx.World.Trace.Sometimes("a page of a Metadata response is reused", reused)
	if reused {
		return p
	}
	e := encoder{describer: b.private.describer, version: key.version, bytes: c.scratch[:0]}
	e.entries(b.entries)
	c.scratch = e.bytes
	p = &page{entries: slices.Clone(b.entries), brokers: b.brokers, bytes: bytes.Clone(e.bytes),
		leaderless: e.leaderless}
	c.offer(key, p, b.all)
	return p
}

func (b *builder) endPrivate() {
	if len(b.private.bytes) > 0 {
		b.response.Tail = append(b.response.Tail, b.private.bytes)
		b.private.bytes = nil
	}
}

// finish returns the response, which takes all fields other than the topics from head.
func (b *builder) finish(t *task.Task, head kmsg.MetadataResponse) *session.SharedResponse {
	b.endPage(t)
	b.private.trailer(&head)
	b.endPrivate()
	b.response.AddErrors(kafka.ErrLeaderNotAvailable, b.private.leaderless)

	count := encoder{version: head.Version}
	count.length(b.topics)
	b.response.Tail[0] = count.bytes

	empty := encoder{version: head.Version}
	empty.length(0)
	empty.trailer(&head)
	head.Topics = nil
	b.response.Response = &head
	b.response.ReplacedBytes = len(empty.bytes)
	return &b.response
}
