package disk

import (
	"cmp"
	"slices"
	"strings"

	"odradek/core/order"
)

// Verb is a type of mutating disk operation.
type Verb uint8

// The verbs correspond to methods of env.Disk and env.File.
const (
	Create Verb = iota
	MakeDir
	Write
	WriteThrough
	Sync
	SyncDir
	StartWriteback
	Rename
	Remove
	Truncate
	Preallocate
	Reserve
	verbs
)

// String returns the operation's name in traces.
func (v Verb) String() string {
	return [...]string{"create", "make directory", "write", "write through", "sync",
		"sync directory", "write back", "rename", "remove", "truncate", "preallocate",
		"reserve"}[v]
}

// Lasts reports whether a crash can interrupt the operation. The other operations are atomic.
func (v Verb) Lasts() bool {
	switch v {
	case Write, WriteThrough, Sync, SyncDir, StartWriteback:
		return true
	}
	return false
}

// Place is a crash target: an operation on a kind of file, such as "sync journal". A rename belongs
// to the kind of the new name.
type Place struct {
	Verb Verb
	File string
}

// String returns the place's name, such as "sync journal". It drops "directory" from the verbs
// "make directory" and "sync directory", because the file kind already includes that word.
func (p Place) String() string {
	return strings.TrimSuffix(p.Verb.String(), " directory") + " " + p.File
}

// Moment is the timing of a crash relative to an operation.
type Moment uint8

const (
	// Before: the operation has no effect.
	Before Moment = iota
	// Amid: the operation is in flight or partly applied.
	Amid
	// After: the operation is complete, but has not returned.
	After
	moments
)

// String returns the moment's name.
func (m Moment) String() string { return [...]string{"before", "amid", "after"}[m] }

// Reached holds the counters of a place.
type Reached struct {
	Place
	// Times counts the operations started.
	Times uint64
	// Crashes counts the crashes by Moment.
	Crashes [moments]uint64
}

// fileKind holds the counters for one kind of file.
type fileKind struct {
	name string
	// places is indexed by Verb.
	places [verbs]Reached
	// deleted is the file that was freed last. A lost write can expose its blocks.
	deleted *inode
}

// kindOf returns the kind of a path, which need not exist.
func (d *Disk) kindOf(name string) *fileKind {
	k := d.kindsByName[name]
	if k == nil {
		k = d.findKind(name)
		d.kindsByName[name] = k
	}
	return k
}

func (d *Disk) findKind(name string) *fileKind {
	kind := "file"
	if d.FileKind != nil {
		kind = d.FileKind(name)
	}
	for _, k := range d.kinds {
		if k.name == kind {
			return k
		}
	}
	k := &fileKind{name: kind}
	for v := range verbs {
		k.places[v].Place = Place{v, kind}
	}
	d.kinds = append(d.kinds, k)
	return k
}

// Reached returns the places reached so far, sorted by name.
func (d *Disk) Reached() []Reached {
	var all []Reached
	for _, k := range d.kinds {
		for _, p := range k.places {
			if p.Times > 0 {
				all = append(all, p)
			}
		}
	}
	order.Sort(all, Reached.compare)
	return all
}

func (r Reached) compare(other Reached) int { return cmp.Compare(r.String(), other.String()) }

// Merge sums the counters of several disks, sorted by name.
func Merge(lists ...[]Reached) []Reached {
	all := slices.Concat(lists...)
	order.SortStable(all, Reached.compare)
	merged := all[:0]
	for _, r := range all {
		if last := len(merged) - 1; last >= 0 && merged[last].Place == r.Place {
			merged[last].Times += r.Times
			for m := range moments {
				merged[last].Crashes[m] += r.Crashes[m]
			}
			continue
		}
		merged = append(merged, r)
	}
	return merged
}

// countCrash counts a crash at the targeted place and at the places of all in-flight operations.
func (d *Disk) countCrash() {
	d.crashes++
	if d.crashCounter != nil {
		*d.crashCounter++
		d.crashCounter = nil
	}
	for _, o := range d.operations {
		if o.place != nil {
			o.place.Crashes[Amid]++
		}
	}
	for _, w := range d.writeBehinds {
		w.file.kind.places[StartWriteback].Crashes[Amid]++
	}
}
