package observe

import (
	"fmt"
	"slices"

	"odradek/core/coordinator/txn/record"
	"odradek/core/kafka"
)

// describeLostMarkers continues a sentence about removed entries with the first transaction that
// has lost its outcome with its marker. It returns "" if there is none.
func (o *Observer) describeLostMarkers(r *replicaView, removed []entry) string {
	var logs [][]entry
	for _, source := range o.sourcesFor(r) {
		logs = append(logs, source.certainEntries())
	}
	if len(logs) == 0 {
		logs = append(logs, r.entries)
	}
	for _, e := range removed {
		if !e.control || o.isWritingMarkers(e.producer) {
			continue
		}
		if now := changedOutcome(e, logs); now != "" {
			return fmt.Sprintf("; without its %s marker, a transaction is %s", e.marker(), now)
		}
	}
	return ""
}

// isWritingMarkers reports whether a coordinator still retries the markers of a producer.
func (o *Observer) isWritingMarkers(producer kafka.ProducerID) bool {
	for _, t := range o.transactions {
		if t.ProducerID == producer {
			return t.State == record.PrepareCommit || t.State == record.PrepareAbort
		}
	}
	return false
}

// changedOutcome returns what has become of a marker's transaction. It returns "" if any of the
// logs agrees with the marker, or if none has the transaction's records.
func changedOutcome(marker entry, logs [][]entry) (now string) {
	isMarker := func(e entry) bool { return e.control && e.producer == marker.producer }
	for _, entries := range logs {
		last := lastBefore(marker, entries)
		if last < 0 || entries[last].control {
			continue
		}
		switch next := slices.IndexFunc(entries[last:], isMarker); {
		case next < 0:
			now = "open again"
		case entries[last+next].commits == marker.commits:
			return ""
		case marker.commits:
			now = "now aborted"
		default:
			now = "now committed"
		}
	}
	return now
}

// lastBefore returns the index of the last entry that a marker's producer wrote before it, or -1.
func lastBefore(marker entry, entries []entry) int {
	end, _ := search(entries, marker.offset)
	for i, e := range slices.Backward(entries[:end]) {
		if e.producer == marker.producer && e.epoch <= marker.epoch {
			return i
		}
	}
	return -1
}
