package harness

import (
	"errors"
	"strings"
	"time"

	"odradek/core/batch"
	"odradek/core/journal"
	"odradek/core/kafka"
	"odradek/sim/campaign/internal/shape"
	"odradek/sim/cluster"
)

// failedStartsMin is the number of failed startups after healing that count as a permanent failure.
const failedStartsMin = 10

// FailsToStart reports whether startup fails permanently because essential data is corrupt or the
// journals are missing after a crash. A single node has no replica to repair from.
func (n *Node) FailsToStart() bool {
	if !n.Run.Healed || n.Up() || n.Incarnations() <= n.StartsAtHeal+failedStartsMin {
		return false
	}
	last := n.LastWord()
	crashed := n.Run.Shape.Shutdown != shape.CleanShutdown
	return (n.Run.Shape.BitRot || n.JournalIncomplete) && cluster.IsCorruption(last) ||
		n.JournalRemoved && crashed && errors.Is(last, journal.ErrMissing)
}

// OutsideChecksum reports whether a byte of a segment is in a batch's base offset or leader epoch.
// Kafka's format excludes these from the CRC, so a reader of the batch alone cannot detect their
// corruption.
func OutsideChecksum(name string, content []byte, at kafka.Position) bool {
	if !strings.HasSuffix(name, ".log") {
		return false
	}
	for from := 0; from+batch.HeaderSize <= len(content); {
		b, _, err := batch.Next(content[from:])
		if err != nil {
			return false
		}
		if in := int(at) - from; in < len(b) {
			return in < baseOffsetEnd || in >= leaderEpochAt && in < LeaderEpochEnd
		}
		from += len(b)
	}
	return false
}

// Byte positions of the batch fields outside the CRC.
const (
	baseOffsetEnd  = 8
	leaderEpochAt  = 12
	LeaderEpochEnd = 16
)

// sealedAfter is how long a shard's journal must have been idle before a crash for its last frame
// to be sealed, that is, marked as complete. The broker seals the frame after one idle second; the
// extra second allows for a brief stall.
const sealedAfter = 2 * time.Second

// detectUnsealedCorruption sets n.endCorrupt if a bit has flipped in the last, unsealed frame of a
// shard's journal. A single node cannot distinguish such a flip from a torn write, so the run
// allows it to lose acknowledged records silently. Fetched data must still be correct.
func (n *Node) detectUnsealedCorruption() {
	stored := n.Disk()
	for _, bit := range stored.FlippedBits() {
		name, _, found := strings.Cut(bit.Name, "-")
		if !found || !strings.HasPrefix(name, "journal/") || bit.Through == 0 {
			continue
		}
		last, before := stored.LastThrough(name + "-")
		if last == bit.Through && before < sealedAfter {
			n.endCorrupt = true
			n.Run.Recorder.MarkLoss()
		}
	}
}
