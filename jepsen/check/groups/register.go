package groups

import (
	"cmp"
	"slices"

	"odradek/core/kafka"
	"odradek/jepsen/check"
)

// A committed offset is a register: commits write it, fetches read it, and every value is written
// once. Each fetch thus identifies the commit that it saw, so linearizability can be checked
// without a search (Gibbons and Korach, 1997).
//
// A commit and the fetches that saw its value form a cluster. Let f be the cluster's first return,
// and s its last call. The interval between f and s is the cluster's zone. It is a forward zone if
// f comes before s, and a backward zone otherwise:
//
//	    commit    |-----|            commit |-------|
//	    fetch              |---|     fetch     |--------|
//	                    f  s                   s    f
//	forward zone:       <-->         backward: <---->
//
// The register had the value throughout a forward zone, and at some instant of a backward zone. A
// history is linearizable if and only if no fetch returns before its commit is called, no two
// forward zones overlap, and no backward zone lies within a forward zone.
//
// A commit with an unknown outcome is omitted if no fetch saw it, because it may take effect later.

// register is one partition's committed offset.
type register struct {
	partition kafka.TopicPartition
	commits   []*Commit // including rejected ones
	reads     []*Read
	deletes   []*Delete
	byValue   map[Value]*Commit
}

func splitRegisters(h *History, of func(Group) *view) {
	type key struct {
		group     Group
		partition kafka.TopicPartition
	}
	all := map[key]*register{}
	at := func(group Group, partition kafka.TopicPartition) *register {
		r := all[key{group, partition}]
		if r == nil {
			r = &register{partition: partition, byValue: map[Value]*Commit{}}
			all[key{group, partition}] = r
			of(group).registers = append(of(group).registers, r)
		}
		return r
	}
	for i := range h.Commits {
		c := &h.Commits[i]
		r, v := at(c.Group, c.Partition), of(c.Group)
		v.commits = append(v.commits, c)
		r.commits = append(r.commits, c)
		if r.byValue[c.Value] != nil {
			v.open = append(v.open, "two commits have the same value, so fetches are ambiguous: the "+
				"workload must commit distinct metadata")
		}
		r.byValue[c.Value] = c
	}
	for i := range h.Reads {
		if r := &h.Reads[i]; r.Outcome == check.OK {
			to := at(r.Group, r.Partition)
			to.reads = append(to.reads, r)
		}
	}
	for i := range h.Deletes {
		if d := &h.Deletes[i]; d.Outcome != check.Failed {
			to := at(d.Group, d.Partition)
			to.deletes = append(to.deletes, d)
		}
	}
	for group := range all {
		slices.SortFunc(of(group.group).registers, func(a, b *register) int {
			return a.partition.Compare(b.partition)
		})
	}
}

// zone is the time interval of one cluster of operations; see the top of this file.
type zone struct {
	// commit is nil for the empty value, whether initial or left by a deletion or expiry.
	commit *Commit
	// first is the operation with the earliest return, and last the one with the latest call.
	first, last check.Operation
}

func (z *zone) f() check.Event { return z.first.Return }
func (z *zone) s() check.Event { return z.last.Call }

// initial reports whether the zone belongs to the initial empty value.
func (z *zone) initial() bool { return z.commit == nil && z.first == check.Operation{} }

// forward reports whether z is a forward zone.
func (z *zone) forward() bool { return z.f() < z.s() }

func (z *zone) add(o check.Operation) {
	if o.Return < z.first.Return {
		z.first = o
	}
	if o.Call > z.last.Call {
		z.last = o
	}
}

func (z *zone) value() Value {
	if z.commit == nil {
		return None()
	}
	return z.commit.Value
}

// zones groups a register's operations into clusters. For a fetch that found no offset, mayBeEmpty
// reports whether the offset may have expired or been deleted.
func (r *register) zones(mayBeEmpty func(*Read) bool) []*zone {
	byCommit := map[*Commit]*zone{}
	var all []*zone
	put := func(c *Commit, o check.Operation) {
		z := byCommit[c]
		if z == nil {
			z = &zone{commit: c, first: o, last: o}
			byCommit[c] = z
			all = append(all, z)
		}
		z.add(o)
	}
	for _, read := range r.reads {
		c := r.byValue[read.Value]
		switch {
		case read.Value == None() && mayBeEmpty(read):
			all = append(all, &zone{first: read.Operation, last: read.Operation})
		case read.Value == None():
			put(nil, read.Operation)
		case c != nil && c.Outcome != check.Failed && c.Call < read.Return:
			put(c, read.Operation)
		}
		// Skip a value that was never committed, rejected or not sent yet: checkOffsetStable and
		// checkFencedCommit report those.
	}
	for _, c := range r.commits {
		if c.Outcome == check.OK || byCommit[c] != nil && c.Outcome == check.Unknown {
			o := c.Operation
			if c.Outcome == check.Unknown {
				o.Return = check.Never
			}
			put(c, o)
		}
	}
	for _, d := range r.deletes {
		if d.Outcome == check.OK { // a successful deletion left the register empty at some instant
			all = append(all, &zone{first: d.Operation, last: d.Operation})
		}
	}
	if z := byCommit[nil]; z != nil {
		z.add(check.Operation{}) // the register starts out empty
	}
	slices.SortFunc(all, func(a, b *zone) int {
		return cmp.Or(cmp.Compare(min(a.f(), a.s()), min(b.f(), b.s())), cmp.Compare(a.s(), b.s()))
	})
	return all
}

// conflict returns two zones that rule out a linearization, or nil.
func conflict(zones []*zone) (a, b *zone) {
	var open *zone // the forward zone with the latest end so far
	for _, z := range zones {
		if open != nil && open.commit == nil && z.commit == nil {
			continue // both zones have the empty value
		}
		if open != nil && z.forward() && z.f() < open.s() {
			return open, z
		}
		if open != nil && !z.forward() && z.s() > open.f() && z.f() < open.s() {
			return open, z
		}
		if z.forward() && (open == nil || z.s() > open.s()) {
			open = z
		}
	}
	return nil, nil
}
