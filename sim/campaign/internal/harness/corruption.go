package harness

import (
	"errors"
	"strings"
	"time"

	"odradek/broker"
	"odradek/core/batch"
	"odradek/core/journal"
	"odradek/core/kafka"
	"odradek/core/log"
	"odradek/sim/campaign/internal/shape"
)

// refusalsMin is how often a broker has to refuse to start, in a world that has
// healed, before its word is taken for it.
const refusalsMin = 10

// RefusesToStart reports whether the broker does not start any more since it found
// flipped bits in what it cannot do without, or its journals gone after a crash. On
// a single node there is no copy to mend it from, so saying so is all it can do.
func (n *Node) RefusesToStart() bool {
	if !n.Run.Healed || n.Up() || n.Incarnations() <= n.StartsAtHeal+refusalsMin {
		return false
	}
	last := n.LastWord()
	crashed := n.Run.Shape.Shutdown != shape.CleanShutdown
	return (n.Run.Shape.BitRot || n.JournalIncomplete) && tellsOfCorruption(last) ||
		n.JournalRemoved && crashed && errors.Is(last, journal.ErrMissing)
}

// OutsideChecksum reports whether a byte of a segment is outside of every checksum: a
// batch's base offset and leader epoch, which a leader changes without reading the
// rest. A reader of the batch alone, as whoever is sent a range of a file, can't
// know that they are wrong; that is so in Kafka's format, with every broker.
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

// Where a batch has what no checksum covers, in bytes.
const (
	baseOffsetEnd  = 8
	leaderEpochAt  = 12
	LeaderEpochEnd = 16
)

// tellsOfCorruption reports whether an error says that something is not what was
// written.
func tellsOfCorruption(err error) bool {
	for _, corrupt := range []error{journal.ErrCorrupt, log.ErrCorrupt, batch.ErrCorrupt,
		journal.ErrMissing, broker.ErrMetaProperties, broker.ErrMetadataLog} {
		if errors.Is(err, corrupt) {
			return true
		}
	}
	return false
}

// sealedAfter is how long before a crash a shard's journal must have been written
// last for its end to be sealed: the broker seals it after a second of quiet, and
// may be stalled for a moment.
const sealedAfter = 2 * time.Second

// recoveryBegins looks for bit rot that a recovery can't know from a torn commit: it is in the
// last frame of a shard's journal, and the crash was so soon that the frame was not sealed. It
// looks as one that the crash has torn then, and on a single node nothing tells the two apart.
// So acknowledged records may be gone without a word. What is read must be true all the same.
func (n *Node) recoveryBegins() {
	stored := n.Disk()
	for _, bit := range stored.FlippedBits() {
		name, _, found := strings.Cut(bit.Name, "-")
		if !found || !strings.HasPrefix(name, "journal/") || bit.Through == 0 {
			continue
		}
		last, before := stored.LastThrough(name + "-")
		if last == bit.Through && before < sealedAfter {
			n.endCorrupt = true
		}
	}
}
