package ledger

import (
	"errors"
	"maps"
	"slices"
	"time"
)

// TransitMax is how long a record that was sent with acks=0 may take to reach its leader. Until
// then its absence proves nothing.
const TransitMax = time.Second

var (
	errUnconfirmed = errors.New("records sent with acks=0 may still be in transit; wait 1s")
	errElecting    = errors.New("a new leader has yet to learn of its election; wait a moment")
)

// Entry is a copy of a record in a leader's log.
type Entry struct {
	Record *Record
	Offset int64
	// Epoch is the leader epoch of the append.
	Epoch int32
	// Open and Aborted describe the record's transaction according to the log's markers.
	Open, Aborted bool
	// Compacted or Deleted is set if the log no longer has the copy because of compaction, or
	// because the log start offset has passed it. Such a copy is not lost.
	Compacted, Deleted bool
}

// Audit is the result of comparing the producers' records with the logs.
type Audit struct {
	// Lost are the acknowledged records that their leader lacks, in the order of sending. A
	// transactional record counts only if its commit was acknowledged too, and then also if the log
	// has aborted it.
	Lost []*Record
	// InTransit, if not nil, is why further missing records may still reach their leader.
	InTransit error
	// Duplicated counts each record's copies after its first.
	Duplicated int
	// Reordered counts the records whose first copy follows a record that the same process sent
	// later.
	Reordered int
	// Aborted counts the records that a log has only in aborted transactions.
	Aborted int
}

// Audit checks the selected records. If a log is unavailable it returns an error, along with the
// findings for the other logs.
func (l *Ledger) Audit(f Filter) (a Audit, err error) {
	written := l.written(f)
	for _, p := range sortedPartitions(written) {
		entries, unavailable := l.cluster.Log(p)
		if unavailable != nil {
			err = unavailable
			continue
		}
		present, aborted := a.scan(entries, f)
		for _, r := range written[p] {
			if present[r] {
				continue
			}
			if aborted[r] {
				a.Aborted++
			}
			a.noteMissing(r, l.cluster)
		}
	}
	slices.SortFunc(a.Lost, func(a, b *Record) int { return a.ID - b.ID })
	return a, err
}

// written groups the selected records that a request has carried.
func (l *Ledger) written(f Filter) map[Partition][]*Record {
	written := map[Partition][]*Record{}
	for _, r := range l.records {
		if r.Attempts > 0 && f.matches(r) {
			written[r.Partition] = append(written[r.Partition], r)
		}
	}
	return written
}

// Written returns the partitions to which any record has been sent, in order.
func (l *Ledger) Written() []Partition { return sortedPartitions(l.written(Filter{})) }

// scan counts the duplicated and reordered records of one log.
func (a *Audit) scan(entries []Entry, f Filter) (present, aborted map[*Record]bool) {
	present = make(map[*Record]bool, len(entries))
	aborted = map[*Record]bool{}
	newest := map[Source]int{}
	for _, e := range entries {
		switch r := e.Record; {
		case !f.matches(r):
		case e.Aborted:
			aborted[r] = true
		case present[r]:
			a.Duplicated++
		default:
			present[r] = true
			if r.ID < newest[r.Source] {
				a.Reordered++
			}
			newest[r.Source] = max(newest[r.Source], r.ID)
		}
	}
	return present, aborted
}

func (a *Audit) noteMissing(r *Record, cluster Cluster) {
	switch {
	case r.Outcome != Acknowledged:
	case r.Transaction != nil && !r.Transaction.Committed:
	case r.mayBeInTransit(cluster.Now()):
		a.InTransit = errUnconfirmed
	case cluster.Follows(r.Partition):
		a.InTransit = errElecting
	default:
		a.Lost = append(a.Lost, r)
	}
}

func (r *Record) mayBeInTransit(now time.Duration) bool {
	return r.Unconfirmed && now-r.Ended < TransitMax
}

func sortedPartitions[V any](m map[Partition]V) []Partition {
	return slices.SortedFunc(maps.Keys(m), Partition.Compare)
}
