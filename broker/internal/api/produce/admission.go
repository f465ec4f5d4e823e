package produce

import (
	"math"
	"time"

	"odradek/controller"
	"odradek/core/batch"
	"odradek/core/kafka"
	"odradek/replica/partitions"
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

const notAdmittedMessage = "the broker has no memory for another producer of this partition; " +
	"reuse producers, lower producer.id.expiration.ms or raise client.state.max.bytes"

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

// admits reports whether a partition knows the producer of a batch, or accepts it as a new one.
func (h *Handler) admits(hosted *partitions.Hosted, b batch.Batch, clientID []byte) bool {
	id := b.ProducerID()
	if id < 0 || hosted.Log.KnowsProducer(id) || controller.IsInternal(hosted.Topic) {
		return true
	}
	sequence := b.BaseSequence()
	first, known := h.rejections.get(newProducer{hosted.Partition, id, b.ProducerEpoch()})
	inOrder := !hosted.HasRejectedProducer || sequence == 0 || (known && sequence == first.sequence)
	return inOrder && hosted.AdmitsProducer(clientID)
}

// noteRejection keeps the later batches of a new producer from overtaking a rejected one.
func (h *Handler) noteRejection(hosted *partitions.Hosted, b batch.Batch) {
	hosted.HasRejectedProducer = true
	key := newProducer{hosted.Partition, b.ProducerID(), b.ProducerEpoch()}
	first, known := h.rejections.get(key)
	sequence := b.BaseSequence()
	now := h.World.Loop.Now()
	// Sequences wrap around, so compare them by their distance.
	isLater := (first.sequence-sequence)&math.MaxInt32 > math.MaxInt32/2
	if !known || !isLater || now >= first.until {
		h.rejections.put(key, rejection{sequence, now.Plus(rejectionLifetime)})
	}
}
