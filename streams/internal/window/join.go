package window

import (
	"cmp"
	"slices"

	"odradek/streams/internal/store"
)

// segmentsPerLookupMax limits how many time segments one lookup reads. The segment length is fixed
// when the store is created, so that the join window spans at most 3 segments. A window that is
// widened later spans more.
const segmentsPerLookupMax = 256

// Side is an input of a join.
type Side uint8

// The order of these values makes unmatched right records precede left records with the same time.
const (
	Right Side = iota
	Left
)

func (s Side) other() Side { return 1 - s }

func (s Side) space() byte { return [...]byte{Left: spaceLeft, Right: spaceRight}[s] }

// JoinSpec defines a join. Arrays are indexed by Side, and durations are in milliseconds.
type JoinSpec struct {
	Reach [2]int64 // how much later than a record of this side its partner may be
	Outer [2]bool  // whether unmatched records of this side are emitted
	Grace int64
}

func (s *JoinSpec) size() int64 { return s.Reach[Left] + s.Reach[Right] }

// retention returns how long a side's records are kept, apart from the grace. Kafka Streams retains
// records for size-1, which is too short if the other side's reach is 0 or less.
func (s *JoinSpec) retention(side Side) int64 { return max(s.size()-1, s.Reach[side]) }

// Joiner is the part of a join that knows the Go types of keys and values. It holds the current
// record.
type Joiner interface {
	// Matched emits the join of the current record, which is from side, with other.
	Matched(side Side, other []byte, time int64)
	// Unmatched emits the current record without a partner.
	Unmatched(side Side)
	// Closed emits an earlier record whose window has closed without a partner.
	Closed(side Side, key, value []byte, time int64)
}

// Join is the stream-stream join of one task. It keeps one list of records per
// side, key and segment of time, so it finds partners by point lookups. If the
// joiner panics, the caller must roll the store back.
type Join struct {
	operator
	spec    JoinSpec
	limits  joinLimits
	joiner  Joiner
	records []record
}

// NewJoin returns a join whose state is in s.
func NewJoin(spec JoinSpec, s *store.Store, joiner Joiner) *Join {
	return &Join{operator: operator{store: s}, spec: spec, joiner: joiner}
}

// Process joins and stores the joiner's current record, whose key or value is nil if
// it is null. It reports whether the record was too late to be stored.
func (j *Join) Process(side Side, key, value []byte, time int64) (late bool, err error) {
	observed, err := j.beginJoin(time)
	if err != nil {
		return false, err
	}
	if key == nil || value == nil {
		j.save()
		if value != nil && j.spec.Outer[side] {
			j.joiner.Unmatched(side)
		}
		return false, nil
	}
	if observed == j.observed && j.closed(side, j.trigger) {
		j.emitUnmatched(nil)
	}
	j.match(side, key, record{time, value})
	j.advanceSide(side, observed)
	if late = time < j.retainedFrom(side); !late {
		j.appendToList(j.key.byTime(side.space(), time/j.segmentMillis, key), record{time, value})
	}
	if time > max(j.stored[side], j.limits.ahead) {
		j.limits.ahead = time
		j.saveLimits()
	}
	j.save()
	// The record is also late if only an earlier grace has closed its partners' windows.
	other := side.other()
	missed := max(time-j.spec.Reach[other], j.keptFrom(other)) < j.limits.closed[other]
	return late || missed, nil
}

// Advance emits the unmatched records whose windows have closed by time, and expires
// both sides.
func (j *Join) Advance(time int64) error {
	if _, err := j.beginJoin(time); err != nil {
		return err
	}
	if j.closed(Left, j.due) || j.spec.Outer[Right] && j.closed(Right, j.due) {
		j.emitUnmatched(nil)
	}
	j.advanceSide(Left, time)
	j.advanceSide(Right, time)
	j.save()
	return nil
}

func (j *Join) beginJoin(time int64) (observed int64, err error) {
	if observed, err = j.begin(joined, time); err != nil {
		return 0, err
	}
	if j.segmentMillis == 0 {
		j.segmentMillis = j.spec.size()/2 + 1
	}
	if j.spec.size() > j.segmentMillis*segmentsPerLookupMax {
		return 0, ErrLayout
	}
	j.loadLimits()
	return observed, nil
}

// closed reports whether the window of a record with the given side and time has closed, so that
// the record no longer waits for a partner.
func (j *Join) closed(side Side, time int64) bool {
	return time+j.spec.Reach[side]+j.spec.Grace < j.observed
}

// keptFrom returns the lowest time of a side's records that the current grace retains. Expiry
// follows the highest record time of that side alone, so a lagging input keeps its records.
func (j *Join) keptFrom(side Side) int64 {
	return max(j.stored[side]-j.spec.retention(side)-j.spec.Grace, 0)
}

// retainedFrom returns the lowest time of a side's records that can still match.
func (j *Join) retainedFrom(side Side) int64 { return max(j.keptFrom(side), j.limits.closed[side]) }

func (j *Join) advanceSide(side Side, time int64) {
	j.stored[side] = max(j.stored[side], time)
	if horizon := j.keptFrom(side) / j.segmentMillis; horizon > j.expired[side] {
		j.expire(side.space(), &j.expired[side], horizon, expiriesPerStepMax, j.deleteList)
	}
}

// match emits a result for each partner of a record. An outer record without a partner is stored as
// pending, or emitted at once if its window has closed. Kafka Streams ignores the grace here, and
// so reports a record as unmatched although its partner arrives in time.
func (j *Join) match(side Side, key []byte, r record) {
	other := side.other()
	interval := Window{r.time - j.spec.Reach[other], r.time + j.spec.Reach[side]}
	partners := j.find(other, key, interval)
	for _, partner := range partners {
		if j.spec.Outer[other] && partner.time >= j.due {
			if list, _, found := j.store.Get(j.key.pending(partner.time, other, key)); found {
				j.deleteList(j.key, list)
			}
		}
		j.joiner.Matched(side, partner.value, max(r.time, partner.time))
	}
	if len(partners) > 0 || !j.spec.Outer[side] {
		return
	}
	if j.closed(side, r.time) {
		j.joiner.Unmatched(side)
		return
	}
	j.appendToList(j.key.pending(r.time, side, key), r)
	j.due, j.trigger = min(j.due, r.time), min(j.trigger, r.time)
}

// find returns a key's records in the closed interval, by time and then arrival.
func (j *Join) find(side Side, key []byte, interval Window) []record {
	newest := max(j.stored[side], j.limits.ahead)
	interval = Window{max(interval.Start, j.retainedFrom(side)), min(interval.End, newest)}
	j.records = j.records[:0]
	last := interval.End / j.segmentMillis
	for segment := interval.Start / j.segmentMillis; segment <= last; segment++ {
		list, _, _ := j.store.Get(j.key.byTime(side.space(), segment, key))
		j.records = j.readList(j.records, j.key, list, interval)
	}
	slices.SortStableFunc(j.records, func(a, b record) int { return cmp.Compare(a.time, b.time) })
	return j.records
}

// emitUnmatched emits and deletes the pending records whose windows have closed.
//
// It also sets j.trigger: Process scans again once the window of a record with that time has
// closed. As in Kafka Streams, trigger is the time of the last entry read, and the scan stops one
// entry after it has seen an open window on both sides. This rule determines the order of the
// output, so it must match Kafka Streams. If stop is set, the scan also ends at the first time for
// which that returns true.
func (j *Join) emitUnmatched(stop func(time int64) bool) {
	from := j.due
	j.due, j.trigger = never, never
	var open [2]bool
	j.scanFrom(spacePending, from, func(listKey, list []byte, _ int64) bool {
		time, rest := parseByTime(listKey)
		side, key := Side(rest[0]), rest[1:]
		j.trigger = min(time, j.observed) // a record that is ahead must not delay the next scan
		if open[Left] && open[Right] {
			return false
		}
		if stop != nil && stop(time) {
			j.due = min(j.due, time)
			return false
		}
		j.records = j.readList(j.records[:0], listKey, list, Window{time, time})
		if !j.closed(side, time) {
			open[side], j.due = true, min(j.due, time)
			return !open[side.other()] || len(j.records) == 1
		}
		for _, r := range j.records {
			if !j.spec.Outer[side] {
				break // the records date from when this side of the join was outer
			}
			j.joiner.Closed(side, key, r.value, time)
		}
		j.deleteList(listKey, list)
		return true
	})
}
