package leaderepoch

import (
	"fmt"
	"strconv"
	"strings"

	"odradek/core/kafka"
	"odradek/core/log/internal/textfile"
)

// Encode returns the text of leader-epoch-checkpoint, with an epoch and its start offset on each
// line.
func (c *Cache) Encode() []byte {
	text := textfile.CheckpointHeader(len(c.Entries))
	for _, s := range c.Entries {
		text = fmt.Appendf(text, "%d %d\n", s.Epoch, s.Start)
	}
	return text
}

// Parse decodes the text of leader-epoch-checkpoint. ok is false if it is malformed or out of
// order.
func Parse(text string) (entries []Entry, ok bool) {
	lines, err := textfile.CheckpointLines(text)
	if err != nil {
		return nil, false
	}
	for _, line := range lines {
		epoch, start, found := strings.Cut(line, " ")
		e, err1 := strconv.ParseInt(epoch, 10, 32)
		s, err2 := strconv.ParseInt(start, 10, 64)
		if !found || err1 != nil || err2 != nil || e < 0 || s < 0 {
			return nil, false
		}
		one := Entry{kafka.LeaderEpoch(e), kafka.Offset(s)}
		if n := len(entries); n > 0 && (entries[n-1].Epoch >= one.Epoch ||
			entries[n-1].Start >= one.Start) {
			return nil, false
		}
		entries = append(entries, one)
	}
	return entries, true
}

// Covers reports whether a checkpoint is consistent with the epochs found in the batches. Both must
// have the same latest epoch, and looking up the first batch of each epoch in the checkpoint must
// return that epoch.
func Covers(checkpoint, batches []Entry) bool {
	known := Cache{Entries: checkpoint}
	if known.Latest() != (&Cache{Entries: batches}).Latest() {
		return false
	}
	for i, b := range batches {
		if known.At(b.Start) != b.Epoch {
			return false
		}
		if i > 0 && known.At(batches[i-1].Start) != batches[i-1].Epoch {
			return false
		}
	}
	return true
}
