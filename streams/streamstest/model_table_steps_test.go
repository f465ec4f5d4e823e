package streamstest_test

import (
	"slices"

	"odradek/streams"
)

// table returns a random table with about the given number of steps.
//
// If a stream looks its rows up, the table stems only from topics of rows, whose times differ from
// those of all events. Otherwise the result would depend on the order of concurrent records.
func (a *application) table(steps int, lookedUp bool) modelTable {
	if steps <= 0 {
		return a.toTable(a.source(rowsRole))
	}
	if !lookedUp && oneIn(a.random, 3) {
		return a.aggregate(a.stream(steps - 1))
	}
	t := a.table(steps-1, lookedUp)
	if oneIn(a.random, 6) {
		a.writeTable(t)
	}
	switch choice := a.random.IntN(7); {
	case choice < 2:
		return a.view(t)
	case choice < 3:
		return a.regroup(t)
	case choice < 5 || lookedUp: // the library rejects a lookup in the result of a foreign-key join
		return a.joinTables(t, a.table(a.random.IntN(2), lookedUp))
	}
	return a.joinForeignKey(t, a.table(a.random.IntN(2), false))
}

// with returns the result of a step that computes its rows from those of t.
func (t modelTable) with(
	next *streams.Table[string, int64], compute func([]modelRecord) rows,
) modelTable {
	return modelTable{next, func(time int64) rows { return compute(t.at(time).records()) }, t.origins}
}

func (a *application) toTable(s modelStream) modelTable {
	a.keepRows(s)
	for _, in := range s.sources {
		in.feedsTable = true
	}
	at := func(time int64) rows { return latest(until(s.records, time)) }
	return modelTable{s.ToTable(a.step("ToTable")), at, s.origins}
}

func (a *application) aggregate(s modelStream) modelTable {
	if s.ordered && oneIn(a.random, 2) {
		return a.toTable(s)
	}
	grouped, s := a.group(s)
	t := modelTable{origins: s.origins}
	if len(s.placedBy) > 1 { // the library may repartition merged topics
		t.placedBy = slices.Concat(s.placedBy, repartitioned)
	}
	add := sum
	switch a.random.IntN(3) {
	case 0:
		add = count
		t.Table = grouped.Count(a.step("Count"))
	case 1:
		t.Table = grouped.Reduce(a.step("Reduce"), add)
	default:
		if s.ordered {
			add = chain
		}
		adder := func(_ string, value, total int64) int64 { return add(total, value) }
		t.Table = streams.Aggregate(grouped, a.step("Aggregate"), nil, adder, streams.Decimal)
	}
	t.at = func(time int64) rows { return fold(until(s.records, time), add) }
	return t
}

func (a *application) view(t modelTable) modelTable {
	if oneIn(a.random, 2) {
		a.step("Table.Filter")
		common := func(in []modelRecord) rows { return latest(filter(in, isCommon)) }
		return t.with(t.Filter(isCommon), common)
	}
	a.step("MapTableValues")
	scrambled := func(r modelRecord) []int64 { return []int64{scramble(r.value)} }
	return t.with(streams.MapTableValues(t.Table, scramble),
		func(in []modelRecord) rows { return latest(flatMapValues(in, scrambled)) })
}

// regroup sums the rows of each group. It filters out the groups that have lost their last row.
func (a *application) regroup(t modelTable) modelTable {
	name := a.step("GroupTableBy")
	group := func(k string, v int64) (string, int64) { return a.keys.ofValue(k, v), v }
	subtract := func(total, value int64) int64 { return total - genuine(value) }
	sums := streams.GroupTableBy(t.Table, name, group, streams.String, streams.Decimal).
		Reduce(name, sum, subtract).
		Filter(func(_ string, total int64) bool { return total != 0 })
	t.placedBy = repartitioned
	return t.with(sums, func(in []modelRecord) rows {
		return fold(rekey(in, only(a.keys.ofValue)), sum)
	})
}

func (a *application) joinTables(l, r modelTable) modelTable {
	kind := pick(a.random, inner, left, outer)
	a.step(kind, " JoinTables")
	t := modelTable{origins: a.byKey(l.origins, r.origins)}
	t.at = func(time int64) rows { return joinRows(l.at(time), r.at(time), kind) }
	switch kind {
	case inner:
		t.Table = streams.JoinTables(l.Table, r.Table, combine)
	case left:
		t.Table = streams.LeftJoinTables(l.Table, r.Table, combineLeft)
	case outer:
		t.Table = streams.OuterJoinTables(l.Table, r.Table, combineOuter)
	}
	return t
}

func (a *application) joinForeignKey(l, r modelTable) modelTable {
	kind := pick(a.random, inner, left)
	name := a.step(kind, " JoinForeignKey")
	a.byKey(origins{placedBy: repartitioned}, r.origins)
	key := func(k string, v int64) (string, bool) { return a.keys.ofValue(k, v), true }
	t := modelTable{origins: l.origins}
	t.at = func(time int64) rows {
		referenced := r.at(time)
		find := func(row modelRecord) int64 { return referenced.get(a.keys.ofValue(row.key, row.value)) }
		return latest(lookUp(l.at(time).records(), kind, find))
	}
	if kind == inner {
		t.Table = streams.JoinForeignKey(l.Table, r.Table, name, key, combine, streams.Decimal)
	} else {
		t.Table = streams.LeftJoinForeignKey(l.Table, r.Table, name, key, combineLeft, streams.Decimal)
	}
	return t
}
