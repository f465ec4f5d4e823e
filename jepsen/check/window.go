package check

import (
	"cmp"
	"slices"

	"odradek/core/kafka"
	"odradek/core/order"

	"github.com/anishathalye/porcupine"
)

// window is a part of a partition's history that starts and ends with no operation in flight:
//
//	          cut                      cut
//	|--append--|  |--append--|          |  |--read--|
//	 |--read--|       |-------read-----||
//
// All earlier operations have completed, so the window starts at the highest end offset observed so
// far.
type window struct {
	view       *view
	operations []porcupine.Operation
	// from and to are the first call and the last return.
	from, to Event
	// begin is the highest end offset observed before the window, and end the highest observed up to
	// its last operation.
	begin, end kafka.Offset
	// gaps are the offset ranges with unknown writers, and unseen is the number of unread batches that
	// may have been written there.
	gaps   []gap
	unseen int
	// places holds the known positions of all batches of the partition, sorted by base offset. Records
	// read below the begin offset are checked against them.
	places []place
	chosen bool
	result porcupine.CheckResult
}

// claim is an operation's observation of the log, and the input to the Porcupine model.
type claim struct {
	kind claimKind
	// records and base are an append's records and, if known, its base offset.
	records []Hash
	base    kafka.Offset
	// end and read are the end offset and the records that a read returned.
	end  kafka.Offset
	read []Record
}

type claimKind uint8

const (
	claimsAppend claimKind = iota
	claimsEnd
	// mayAppend is the append of a batch that was never read. It either fills part of a gap or has no
	// effect in this window.
	mayAppend
)

// operation is a claim with its call and return events.
type operation struct {
	claim
	call, ret Event
}

// reach returns the log end offset that the operation implies.
func (o *operation) reach() kafka.Offset {
	if o.kind == claimsEnd {
		return o.end
	}
	return o.base + kafka.Offset(len(o.records))
}

// operations returns a partition's claims, sorted by call. steps must be sorted by position. sound
// is false if a batch was read before it was sent; such a history cannot be searched, and
// checkLinearizable reports it.
//
// An unacknowledged batch may first be read long after it was sent. Treating the batch as in flight
// until then would prevent splitting the history into windows. The batch must have been appended
// before any operation at a higher offset completed, so the earliest such completion is used as the
// batch's return event. Shortening an operation in this way can only make the search stricter.
func (v *view) operations(places []place, steps []step) (all []operation, sound bool) {
	above, completed := len(steps), Never
	for i := len(places) - 1; i >= 0; i-- {
		at := &places[i]
		p := v.of(at)
		for above > 0 && steps[above-1].position >= 2*int64(v.end(at)) {
			above--
			completed = min(completed, steps[above].before)
		}
		if len(p.Records) == 0 {
			continue
		}
		ret := at.before
		if !at.acknowledged && completed > p.Call {
			ret = min(ret, completed)
		}
		all = append(all, operation{claim{kind: claimsAppend, records: p.Records,
			base: at.base}, p.Call, ret})
	}
	for _, l := range v.lists {
		if !l.Earliest && !v.rules.Elections {
			all = append(all, operation{claim{kind: claimsEnd, end: l.Offset}, l.Call, l.Return})
		}
	}
	for _, f := range v.fetches {
		if !v.rules.StaleFetch {
			all = append(all, operation{claim{kind: claimsEnd, end: f.HighWatermark,
				read: f.Records}, f.Call, f.Return})
		}
	}
	for _, s := range v.scans {
		all = append(all, operation{claim{kind: claimsEnd, end: s.End, read: s.Records},
			s.Call, s.Return})
	}
	order.Sort(all, func(a, b operation) int {
		return cmp.Or(cmp.Compare(a.call, b.call), cmp.Compare(a.ret, b.ret))
	})
	return all, !slices.ContainsFunc(all, func(o operation) bool { return o.ret < o.call })
}

// windows splits a partition's history. Every window but the last has at least operationsMin
// operations.
func (v *view) windows(operationsMin int) []*window {
	places, marks := v.sortedPlaces(), v.marks()
	steps := v.steps(places, marks)
	sortSteps(steps)
	all, sound := v.operations(places, steps)
	if !sound {
		return nil
	}
	gaps := slices.DeleteFunc(v.gaps(places, boundaries(marks), steps),
		func(g gap) bool { return g.seen })
	var list []*window
	end := kafka.Offset(0)
	for first := 0; first < len(all); {
		w := &window{view: v, from: all[first].call, begin: end, places: places}
		next := first
		for ; next < len(all); next++ {
			if next-first >= operationsMin && all[next].call > w.to {
				break
			}
			w.to = max(w.to, all[next].ret)
			end = max(end, all[next].reach())
		}
		w.end = end
		w.setOperations(all[first:next])
		w.addUnseen(gaps)
		list = append(list, w)
		first = next
	}
	return list
}

// setOperations converts operations to Porcupine's form.
func (w *window) setOperations(all []operation) {
	w.operations = make([]porcupine.Operation, len(all))
	for i := range all {
		w.operations[i] = porcupine.Operation{ClientId: i, Input: &all[i].claim,
			Call: int64(all[i].call), Return: int64(all[i].ret)}
	}
}

// addUnseen adds a mayAppend operation for each unread batch that could fill one of the window's
// gaps. Such a batch may take effect at any time after it was sent, so an earlier batch can stand
// in for a later one of the same size. addUnseen therefore adds only the earliest batches of each
// size, as many as the gaps can hold. The same batch may be added to several windows, which makes
// the search more lenient than the check in gaps.go.
func (w *window) addUnseen(gaps []gap) {
	for _, g := range gaps {
		if g.from < w.end && g.to > w.begin {
			w.gaps = append(w.gaps, g)
		}
	}
	if len(w.gaps) == 0 {
		return
	}
	offered := map[int]kafka.Offset{} // number of batches added so far, by their record count
	for i, p := range w.view.produces {
		capacity, inTime := kafka.Offset(0), false
		for _, g := range w.gaps {
			inTime = inTime || p.Call < g.before
			capacity += (g.to - g.from) / kafka.Offset(max(1, len(p.Records)))
		}
		for range w.view.unseen(i) {
			if p.Call > w.to || !inTime || offered[len(p.Records)] >= capacity {
				break
			}
			offered[len(p.Records)]++
			w.unseen++
			w.operations = append(w.operations, porcupine.Operation{ClientId: len(w.operations),
				Input: &claim{kind: mayAppend, records: p.Records}, Call: int64(p.Call),
				Return: int64(Never)})
		}
	}
}

// fits reports whether the window is small enough to search in reasonable time.
func (w *window) fits() bool {
	if len(w.operations) > windowOperationsMax || w.unseen > windowUnseenMax {
		return false
	}
	type moment struct {
		at   int64
		open int
	}
	moments := make([]moment, 0, 2*len(w.operations))
	for i := range w.operations {
		moments = append(moments, moment{w.operations[i].Call, 1},
			moment{w.operations[i].Return, -1})
	}
	order.Sort(moments, func(a, b moment) int { return cmp.Compare(a.at, b.at) })
	open := 0
	for _, m := range moments {
		if open += m.open; open > windowOpenMax {
			return false
		}
	}
	return true
}

// search looks for an order of the operations that explains every response.
func (w *window) search(s Search) porcupine.CheckResult {
	begin := &state{end: w.begin, window: w}
	equal := func(a, b any) bool { return a.(*state).same(b.(*state)) }
	hash := func(s any) uint64 { return s.(*state).hash }
	var model porcupine.Model
	if w.unseen == 0 {
		model = porcupine.Model{Equal: equal, Hash: hash,
			Init: func() any { return begin },
			Step: func(s, input, _ any) (bool, any) {
				after := s.(*state).after(input.(*claim))
				return after != nil, after
			}}
	} else {
		model = (&porcupine.NondeterministicModel{Equal: equal, Hash: hash,
			Init: func() []any { return []any{begin} },
			Step: func(s, input, _ any) []any { return s.(*state).possible(input.(*claim)) },
		}).ToModel()
	}
	return s.Order(model, w.operations)
}

// state is an immutable log in the Porcupine model. It is a linked list: each state holds the last
// batch appended in the window, and points to the state before that append.
type state struct {
	// end is the offset after batch, and hash covers all records appended in the window.
	end    kafka.Offset
	hash   uint64
	batch  []Hash
	before *state
	window *window
}

func (s *state) same(other *state) bool { return s.end == other.end && s.hash == other.hash }

// after returns the state after an operation, or nil if the operation cannot come next.
func (s *state) after(c *claim) *state {
	switch {
	case c.kind == claimsEnd && c.end == s.end && s.contains(c.read):
		return s
	case c.kind == claimsAppend && c.base == s.end:
		return s.append(c.records)
	}
	return nil
}

// possible returns the states that may follow an operation.
func (s *state) possible(c *claim) []any {
	if c.kind != mayAppend {
		if after := s.after(c); after != nil {
			return []any{after}
		}
		return nil
	}
	until := s.end + kafka.Offset(len(c.records))
	for i := range s.window.gaps {
		if g := &s.window.gaps[i]; s.end >= g.from && until <= g.to {
			return []any{s, s.append(c.records)}
		}
	}
	return []any{s}
}

func (s *state) append(batch []Hash) *state {
	hash := s.hash
	for _, record := range batch {
		hash = (hash ^ uint64(record)) * 0x9E3779B97F4A7C15
		hash ^= hash >> 29
	}
	return &state{s.end + kafka.Offset(len(batch)), hash, batch, s, s.window}
}

// contains reports whether the log contains the records that a read returned.
func (s *state) contains(read []Record) bool {
	for i := len(read) - 1; i >= 0; i-- {
		offset := read[i].Offset
		if offset >= s.end || i > 0 && !s.window.follows(read[i-1].Offset, offset) {
			return false
		}
		for s.before != nil && offset < s.before.end {
			s = s.before
		}
		if s.before == nil {
			return s.window.containedBefore(read[:i+1])
		}
		if s.batch[offset-s.before.end] != read[i].Hash {
			return false
		}
	}
	return true
}

// follows reports whether a read may return the second offset directly after the first.
func (w *window) follows(before, at kafka.Offset) bool {
	return before == at-1 || w.view.rules.Compacted && before < at
}

// containedBefore checks records that were appended before the window began. It reports whether
// each is at the offset that w.places gives for it.
func (w *window) containedBefore(read []Record) bool {
	for i, record := range read {
		if i > 0 && !w.follows(read[i-1].Offset, record.Offset) {
			return false
		}
		at, found := slices.BinarySearchFunc(w.places, record.Offset,
			func(p place, offset kafka.Offset) int { return cmp.Compare(p.base, offset) })
		if !found {
			at--
		}
		if at < 0 {
			return false
		}
		p := &w.places[at]
		batch := w.view.of(p).Records
		if index := int(record.Offset - p.base); index >= len(batch) || batch[index] != record.Hash {
			return false
		}
	}
	return true
}
