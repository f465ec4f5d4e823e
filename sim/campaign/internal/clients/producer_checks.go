package clients

import (
	"slices"

	"odradek/core/batch"
	"odradek/core/kafka"
	"odradek/core/metadata/config"
	"odradek/jepsen/check"
	"odradek/sim/campaign/internal/harness"
	"odradek/sim/campaign/internal/shape"
)

// checkProducerID checks that no producer ID is assigned twice.
func (p *Producers) checkProducerID(a *harness.Actor, id kafka.ProducerID) {
	if slices.Contains(p.ids, id) && !a.ExcusesLoss() {
		a.Violation("P-UniqueID", "No producer ID is assigned twice.", "%d was assigned before", id)
	}
	p.ids = append(p.ids, id)
}

// checkRejection checks that the rejection of a batch is justified.
func checkRejection(r *harness.Run, a *harness.Actor, t *harness.Topic, b batch.Batch, called int64,
	code kafka.ErrorCode) {
	if r.Tolerates(code) {
		return
	}
	switch code {
	case kafka.ErrOutOfOrderSequenceNumber:
		return
	case kafka.ErrInvalidTimestamp:
		if hasInvalidTime(r, t, b, check.Event(called)) {
			return
		}
	case kafka.ErrMessageTooLarge:
		// This error is justified if the batch exceeds the limit, or if the broker may have recompressed
		// it to a larger size.
		recompresses := slices.ContainsFunc(r.Shape.Settings,
			func(e config.Entry) bool { return e.Name == config.CompressionType })
		if len(b) > r.Shape.MessageBytesMax || recompresses || t.Overrides(config.CompressionType) {
			return
		}
	case kafka.ErrUnknownTopicOrPartition, kafka.ErrUnknownTopicID:
		if t.DeleteSent != check.Never || check.Event(called) <= max(t.Created, t.PartitionsSince) {
			return
		}
	}
	a.FailOnLoss("%s: a valid batch of %d bytes was rejected with %v", t.Name, len(b), code)
}

// hasInvalidTime reports whether a batch's timestamps can be too far from a broker's clock.
func hasInvalidTime(r *harness.Run, t *harness.Topic, b batch.Batch, called check.Event) bool {
	limit := func(name string) kafka.Timestamp { // the admin may reset the topic's own value
		own := r.Shape.Number(name, r.Shape.SettingsOf(t.Name)...)
		return kafka.Timestamp(min(own, r.Shape.Number(name)))
	}
	earliest, latest := r.Clocks(r.Recorder.TimeOf(called), r.World.Now())
	return b.MaxTimestamp()-earliest > limit(shape.TimestampAfterMax) ||
		latest-b.BaseTimestamp() > limit(shape.TimestampBeforeMax)
}
