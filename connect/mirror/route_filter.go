package mirror

import (
	"errors"
	"math"
	"slices"

	"github.com/twmb/franz-go/pkg/kgo"
)

// The files route_*.go prevent cycles among mirrors that keep topic names. Each copy carries
// headers that name the logs it has passed through, and is not copied to a log that still has it.
//
// Applications pass headers on to the records that they derive, so headers alone prove nothing. A
// record is a mirror's copy only if it passes three tests:
//
//   - It is transactional, and its transactional ID is that of the connector that its last hop
//     names. If the ID cannot be found, its contents decide, or else a policy (route_author.go).
//   - It is in the partition that its last hop names.
//   - It has a higher source offset than the earlier copies of its stream. A derived record comes
//     after the copy whose headers it has, so it fails this test even if it is identical.
//
// A derived transactional record is still taken for a copy if its transactional ID is not listed,
// and it equals a copy in the same partition that the mirror has not read. The target has had that
// record. A record from another connector's task is also taken for a copy if it has only the origin
// header, or an unread hop of version 0.4.

// routeVerdict is what a mirror does with a record.
type routeVerdict uint8

// The verdicts.
const (
	verdictCopy    routeVerdict = iota
	verdictDerived              // copy it without the route headers, which are another record's
	verdictEcho                 // the target has had it
)

// routeFilter classifies the records of one source partition, in order.
type routeFilter struct {
	routeStream
	TargetCluster string
	// SharedID is set if the source cluster has the same ID.
	SharedID bool
	// Signature is that of the connector, and Verbatim is set if its copies equal their originals.
	Signature signature
	Verbatim  bool
	// Compacted is set if the source may remove a copy before it is read.
	Compacted    bool
	Unidentified routePolicy
	// Rerouted is set if a transform chooses the target topic. Every copy that has been in the target
	// cluster is then an echo. The copies of such a connector name only their source log.
	Rerouted bool
	// RefillEnd is the source's end offset at a time when the target was empty. No earlier record is
	// an echo.
	RefillEnd int64
	Seen      seenHops
	// Lost is the ID of the latest stream of which the target has lost an original, or zero. Logs
	// lose their ends, so it has also lost the later originals of that stream.
	Lost uint32
}

// routeEvidence answers a routeFilter's queries.
type routeEvidence struct {
	// Lookup is partitionLog.Lookup for the target partition.
	Lookup func(offset int64) (*kgo.Record, error)
	// Feeds reports whether a mirror may have copied the target partition to the source partition.
	Feeds func() (bool, error)
	// InTarget reports whether a log is one of the target cluster's.
	InTarget func(logTag) (bool, error)
	// WarnOfTrust is called if a record is taken for an echo because of a cluster ID alone.
	WarnOfTrust func()
	// TransactionalID and MayHaveWorkers are those of the source's cluster.
	TransactionalID func(producer int64) (string, error)
	MayHaveWorkers  func(group string) (bool, error)
}

// suspect is a copy that has been in the target partition.
type suspect struct {
	hop
	verdict *routeVerdict
}

// Classify returns a verdict for each record. After an error, f is unchanged.
func (f *routeFilter) Classify(
	records []*kgo.Record, evidence routeEvidence,
) ([]routeVerdict, error) {
	verdicts, seen := make([]routeVerdict, len(records)), slices.Clone(f.Seen)
	var suspects []suspect
	var doubtful []int
	authors := authors{evidence: evidence, producer: -1}
	for i, r := range records {
		p := f.pathOf(r.Headers)
		if p.origins == 0 {
			continue
		}
		by, err := authors.of(r, &p)
		if err != nil {
			return nil, err
		}
		if by == authorUnidentified && p.hasLast {
			by = f.infer(r, p.last, seen)
		}
		if by == authorUnidentified {
			doubtful = append(doubtful, i)
		}
		switch {
		case !f.isCopy(r, &p, by != authorApplication, &seen):
			verdicts[i] = verdictDerived
		case r.Offset < f.RefillEnd:
		case p.departed:
			suspects = append(slices.Grow(suspects, len(records)-i), suspect{p.departure, &verdicts[i]})
		case p.bareOrigin > 0:
			if verdicts[i], err = f.classifyByOrigins(r, p.origins, evidence); err != nil {
				return nil, err
			}
		}
	}
	lost := f.Lost
	if err := evidence.findEchoes(suspects, &lost); err != nil {
		return nil, err
	}
	for _, i := range doubtful {
		if verdicts[i] != verdictEcho || f.Unidentified == policySkip {
			continue
		}
		if restamped, err := f.isRestamped(records[i], evidence); err != nil {
			return nil, err
		} else if restamped {
			continue
		}
		if f.Unidentified != policyForward {
			return nil, unidentifiedError{records[i].Offset, records[i].ProducerID}
		}
		verdicts[i] = verdictDerived
	}
	f.Seen, f.Lost = seen, lost
	return verdicts, nil
}

// MayBeEcho reports whether a record's headers say that it has been in the target.
func (f *routeFilter) MayBeEcho(r *kgo.Record) bool {
	p := f.pathOf(r.Headers)
	return p.departed || p.bareOrigin > 0
}

// isCopy reports whether r was written by a mirror, and not by an application. mirrorLike is set
// if its producer may be a mirror.
func (f *routeFilter) isCopy(r *kgo.Record, p *routePath, mirrorLike bool, seen *seenHops) bool {
	switch {
	case !p.hasLast:
		return mirrorLike
	case p.last.To != f.From:
		// Another tool may have carried it here, unchanged.
		return p.departed && p.departure.checksum == recordChecksum(r)
	}
	return mirrorLike && seen.advance(streamMark{p.last.ID, p.last.offset})
}

// findEchoes marks the suspects whose originals the target still has, or has removed by retention
// or compaction. It has lost the others in a restore or a truncation.
func (e routeEvidence) findEchoes(suspects []suspect, lost *uint32) error {
	if len(suspects) == 0 {
		return nil
	}
	// Logs lose their ends, so if the last original is there, so are the others of its stream.
	last := suspects[len(suspects)-1]
	original, err := e.Lookup(last.offset)
	if err != nil && !errors.Is(err, errPastEnd) {
		return err
	}
	intact, end := original != nil && last.describes(original), int64(math.MaxInt64)
	for _, s := range suspects {
		if intact && s.ID == last.ID && s.offset <= last.offset {
			*s.verdict = verdictEcho
		} else if s.offset < end {
			switch original, err := e.Lookup(s.offset); {
			case errors.Is(err, errPastEnd):
				end, *lost = s.offset, s.ID
			case err != nil:
				return err
			case original == nil && s.ID != *lost, original != nil && s.describes(original):
				*s.verdict = verdictEcho
			default:
				*lost = s.ID
			}
		}
	}
	return nil
}
