package produce

import (
	"math"
	"time"

	"odradek/controller"
	"odradek/core/batch"
	"odradek/core/kafka"
	"odradek/core/wire"
)

// When the memory for client state is full, a partition rejects the producers that it does not
// know. The error is NOT_ENOUGH_REPLICAS, after which every client retries the same batch.
// Evicting a known producer instead would allow duplicates.
//
// An unknown producer may start at any sequence, because its state may have expired. If memory
// became free between two pipelined batches, the second would therefore overtake the first. Once a
// partition has rejected a producer, it admits only sequence 0, or the retry of the lowest sequence
// that it remembers rejecting. Forgetting a rejection is safe, and costs the client another retry.

const (
	// rejectionsMax bounds each of the two generations of remembered rejections.
	rejectionsMax = 4096
	// rejectionLifetime ends the wait for a batch that its producer has abandoned.
	rejectionLifetime = 30 * time.Second
)

type newProducer struct {
	partition kafka.TopicPartition
	id        kafka.ProducerID
	epoch     kafka.ProducerEpoch
}

type rejection struct {
	sequence kafka.Sequence
	until    kafka.Instant
}

// rejections has the first rejected batch of the most recently rejected producers.
type rejections struct{ newer, older map[newProducer]rejection }

func (r *rejections) get(key newProducer) (rejection, bool) {
	if found, ok := r.newer[key]; ok {
		return found, true
	}
	found, ok := r.older[key]
	return found, ok
}

func (r *rejections) put(key newProducer, value rejection) {
	if r.newer == nil || len(r.newer) == rejectionsMax {
		r.older = r.newer
		r.newer = map[newProducer]rejection{}
	}
	r.newer[key] = value
}

// admit decides on a batch from a producer that the log does not know, and sets the outcome if it
// rejects the batch.
func (p *partition) admit(b batch.Batch, clientID []byte,
	outcome *wire.ProduceResponsePartition) bool {
	h := p.handler
	key := newProducer{p.Partition, b.ProducerID(), b.ProducerEpoch()}
	sequence := b.BaseSequence()
	first, known := h.rejections.get(key)
	inOrder := !p.hasRejected || sequence == 0 || (known && sequence == first.sequence)
	if controller.IsInternal(p.Topic) || (inOrder && p.AdmitsProducer(clientID)) {
		return true
	}
	p.hasRejected = true
	now := h.World.Loop.Now()
	// Sequences wrap around, so compare them by their distance.
	isLater := (first.sequence-sequence)&math.MaxInt32 > math.MaxInt32/2
	if !known || !isLater || now >= first.until {
		h.rejections.put(key, rejection{sequence, now.Plus(rejectionLifetime)})
	}
	outcome.Error = kafka.ErrNotEnoughReplicas
	outcome.ErrorMessage = "the broker has no memory for another producer of this partition; reuse " +
		"producers, lower producer.id.expiration.ms or raise client.state.max.bytes"
	return false
}
