package observe

import (
	"fmt"
	"slices"
	"strings"

	"odradek/core/base/readable"
	"odradek/core/base/units"
	"odradek/core/kafka"
	"odradek/replica"
)

// An event names at most recordsNamed records, with labelRunesMax characters of each key and value.
const (
	recordsNamed  = 5
	labelRunesMax = 20
)

// narrateRemoval reports records that a replica has lost. The format takes the records and the
// partition's name.
func (o *Observer) narrateRemoval(r *replicaView, removed []entry, format string) {
	if len(removed) == 0 {
		return
	}
	text := fmt.Sprintf(format, describeEntries(removed), r.name())
	acknowledged, missing := o.countAcknowledged(r, removed)
	text += describeLoss(len(removed), acknowledged, missing)
	switch undone := o.describeLostMarkers(r, removed); {
	case missing > 0 || undone != "":
		o.narrate(KindLoss, r.node.Name(), "%s%s", text, undone)
	case acknowledged > 0:
		o.narrate(KindTruncation, r.node.Name(), "%s; another replica has what was acknowledged", text)
	default:
		o.narrate(KindTruncation, r.node.Name(), "%s; none was acknowledged", text)
	}
}

// describeLoss continues a sentence about removed records, or returns "" if none is missing.
func describeLoss(removed, acknowledged, missing int) string {
	including := ", including " + units.Plural(int64(acknowledged), "acknowledged record")
	switch {
	case missing == 0:
		return ""
	case missing < acknowledged:
		return fmt.Sprintf("%s, of which the partition now lacks %d", including, missing)
	case missing < removed:
		return including
	case removed == 1:
		return "; it was acknowledged"
	}
	return "; all were acknowledged"
}

// countAcknowledged counts the acknowledged records among those that a replica has removed, and
// how many of them the partition now lacks. A retry may have stored a record at another offset.
func (o *Observer) countAcknowledged(r *replicaView, removed []entry) (acknowledged, missing int) {
	surviving := map[string]bool{}
	for _, source := range o.sourcesFor(r) {
		for _, e := range source.certainEntries() {
			if !e.corrupt {
				surviving[e.identity()] = true
			}
		}
		for offset, e := range o.cleaned[r.id] {
			if _, kept := search(source.entries, offset); !kept && offset < source.log.LogEndOffset() {
				surviving[e.identity()] = true // retention and compaction are not losses
			}
		}
	}
	for _, e := range removed {
		if !o.mark(r, e).Acknowledged {
			continue
		}
		acknowledged++
		if !surviving[e.identity()] {
			missing++
		}
	}
	return acknowledged, missing
}

// sourcesFor returns the replicas from which r's records could return: the leader if that is
// another node with an intact log, and otherwise all the others.
func (o *Observer) sourcesFor(r *replicaView) (sources []*replicaView) {
	p := o.metadata.Partition(r.id)
	if p == nil {
		return nil
	}
	for _, id := range p.Replicas {
		other := o.node(id).replicas[r.id]
		if other == nil || other == r || other.log == nil {
			continue
		}
		if id == p.Leader && !other.isCorrupt() {
			return []*replicaView{other}
		}
		sources = append(sources, other)
	}
	return sources
}

func (r *replicaView) isCorrupt() bool {
	return slices.ContainsFunc(r.entries, func(e entry) bool { return e.corrupt })
}

// certainEntries omits what a power loss since the last sample may have destroyed.
func (r *replicaView) certainEntries() []entry {
	if r.node.Disk().PowerLosses() == r.powerLosses {
		return r.entries
	}
	// The segments also have what the kernel had written back.
	stored := segmentReader{node: r.reader.node, dir: r.reader.dir}
	stored.read(kafka.Offset(r.state.LogEndOffset), nil)
	flushed, _ := search(r.entries, max(stored.next, kafka.Offset(r.state.FlushedOffset)))
	return r.entries[:flushed]
}

// narrateCompaction reports only for the leader, because the followers do the same.
func (o *Observer) narrateCompaction(r *replicaView, removed []entry) {
	if len(removed) > 0 && r.state.Role == replica.Leader.String() {
		o.narrate(KindCleanup, r.node.Name(), "compacts %s, removing %s", r.name(),
			describeEntries(removed))
	}
}

// narrateDeletion reports only for the leader, like narrateCompaction.
func (o *Observer) narrateDeletion(r *replicaView, removed []entry) {
	if len(removed) > 0 && r.state.Role == replica.Leader.String() {
		o.narrate(KindCleanup, r.node.Name(), "deletes %s; %s now starts at offset %d",
			describeEntries(removed), r.name(), r.state.LogStartOffset)
	}
}

// describeEntries returns a phrase such as "2 records (a, b)".
func describeEntries(entries []entry) string {
	count := units.Plural(int64(len(entries)), "record")
	if len(entries) > recordsNamed {
		return fmt.Sprintf("%s (offsets %d to %d)", count, entries[0].offset,
			entries[len(entries)-1].offset)
	}
	var labels []string
	for _, e := range entries {
		labels = append(labels, e.label())
	}
	return fmt.Sprintf("%s (%s)", count, strings.Join(labels, ", "))
}

// label returns a record as a scenario writes it.
func (e entry) label() string {
	if e.control {
		return e.marker() + " marker"
	}
	label := shorten(e.Value)
	if e.Value == nil {
		label = "null"
	}
	if e.Key != nil {
		label = shorten(e.Key) + ":" + label
	}
	return label
}

func shorten(text []byte) string {
	short := fmt.Sprintf("%.*s", labelRunesMax, text)
	if len(short) < len(text) {
		short += "..."
	}
	return readable.Line(short)
}

func (e entry) marker() string {
	if e.commits {
		return "commit"
	}
	return "abort"
}

// identity is the same for all copies of a record. Producers put a unique ID in a header.
func (e entry) identity() string { return fmt.Sprintf("%q %q %q", e.Key, e.Value, e.Headers) }
