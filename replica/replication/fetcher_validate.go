package replication

import (
	"errors"
	"fmt"
	"time"

	"odradek/core/batch"
	"odradek/core/kafka"
)

// A follower validates every fetch response. It rejects batches that cannot follow its log, and
// fetches the same offset again after a pause. The repeated fetch makes the leader verify its own
// copy of those batches (fetch/verify.go).

// rejectPause is how long a partition is left out of fetch requests after a rejected response.
// Other partitions of the same leader continue.
const rejectPause = 200 * time.Millisecond

// errBadResponse marks a response that the follower rejects.
var errBadResponse = errors.New("invalid fetch response")

func badResponse(format string, args ...any) error {
	return fmt.Errorf("%w: %s", errBadResponse, fmt.Sprintf(format, args...))
}

// rejectResponse logs a rejected response and pauses the partition.
func (p *partition) rejectResponse(err error) {
	p.manager.repairs.Rejected++
	p.manager.World.Log.Warn("rejected a fetch response from the leader", p.LogAttrs(
		"leader", p.Leader(), "offset", p.Log.LogEndOffset(), "error", err)...)
	p.pauseFetching()
}

// pauseFetching leaves the partition out of fetch requests briefly, or until the leader changes.
func (p *partition) pauseFetching() {
	p.health.pausedUntil = p.manager.World.Loop.Now().Plus(rejectPause)
	p.health.pausedEpoch = p.Epoch()
}

// isPaused reports whether the follower must not fetch now.
func (p *partition) isPaused() bool {
	if d := p.currentDiscard(); d != nil && !d.safe {
		return true
	}
	return p.health.resigning || p.bootstrap.loading ||
		p.manager.World.Loop.Now() < p.health.pausedUntil && p.health.pausedEpoch == p.Epoch()
}

// checkBatch validates a fetched batch. It rejects a batch whose leader epoch is above that of the
// request, because the leader of that later epoch may have truncated the preceding records
// (KAFKA-18723).
func (f *fetched) checkBatch(b batch.Batch, rest []byte) error {
	if err := b.Check(); err != nil {
		return badResponse("%v", err)
	}
	if b.LeaderEpoch() > f.requested.leaderEpoch {
		return badResponse("a batch has the future leader epoch %d", b.LeaderEpoch())
	}
	return f.checkHeader(b, rest)
}

// checkHeader checks the fields of a fetched batch that its CRC does not cover. rest is the
// remainder of the response.
func (f *fetched) checkHeader(b batch.Batch, rest []byte) error {
	l := f.hosted.Log
	base, end := b.BaseOffset(), l.LogEndOffset()
	gap := base > max(end, f.requested.offset)
	last := kafka.NoLeaderEpoch
	if end > l.LogStartOffset() {
		last = l.EpochAt(end - 1)
	}
	switch {
	case base < 0 || b.NextOffset() <= max(base, end):
		return badResponse("a batch has base offset %d", base)
	case gap && !f.hosted.Rules.CompactedTopic && int64(base) > f.response.HighWatermark:
		return badResponse("a batch at offset %d leaves a gap above the high watermark", base)
	case b.LeaderEpoch() < last && b.LeaderEpoch() != kafka.NoLeaderEpoch:
		return badResponse("leader epoch %d follows epoch %d", b.LeaderEpoch(), last)
	case len(rest) < batch.HeaderSize:
		return nil
	}
	switch next := batch.Batch(rest); {
	case gap && next.BaseOffset() < b.NextOffset():
		return badResponse("the batch at offset %d overlaps the next one", base)
	case b.LeaderEpoch() > max(last, next.LeaderEpoch()) && next.LeaderEpoch() >= 0:
		return badResponse("leader epoch %d precedes epoch %d", b.LeaderEpoch(), next.LeaderEpoch())
	}
	return nil
}
