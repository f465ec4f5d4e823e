package namelist

import (
	"iter"
	"slices"

	"odradek/core/assert"
	"odradek/core/order"
)

// Approximate memory of a list in a Pool, and of a name apart from its text.
const (
	listBytes = 128
	nameBytes = 24
)

// Sorted returns a new list of the given names.
func Sorted(names []string) []string {
	list := append([]string(nil), names...)
	slices.Sort(list)
	return slices.Compact(list)
}

// Equal compares two lists, in constant time if they are shared.
func Equal(a, b []string) bool { return compare(a, b) == 0 }

func compare(a, b []string) int {
	if len(a) != len(b) || len(a) == 0 || &a[0] == &b[0] {
		return len(a) - len(b)
	}
	return slices.Compare(a, b)
}

// Bytes returns the approximate memory of names.
func Bytes(names []string) (bytes int) {
	for _, name := range names {
		bytes += nameBytes + len(name)
	}
	return bytes
}

// Pool counts the users of each distinct list. The zero value is empty.
type Pool struct {
	lists *order.Map[[]string, *entry]
	bytes int
}

type entry struct {
	list  []string
	users int
}

func (p *Pool) entry(list []string) *entry {
	if p.lists == nil {
		return nil
	}
	e, _ := p.lists.Get(list)
	return e
}

// Find returns the pool's copy of a list and its number of users, or list itself and 0.
func (p *Pool) Find(list []string) (shared []string, users int) {
	if e := p.entry(list); e != nil {
		return e.list, e.users
	}
	return list, 0
}

// Add changes the number of a list's users, and reports whether the list entered or left the pool.
func (p *Pool) Add(list []string, delta int) (changed bool) {
	if p.lists == nil {
		p.lists = order.NewMap[[]string, *entry](compare)
	}
	e := p.entry(list)
	if e == nil {
		assert.That(delta > 0, "only a list in the pool loses users")
		p.lists.Put(list, &entry{list, delta})
		p.bytes += listBytes + Bytes(list)
		return true
	}
	e.users += delta
	if e.users > 0 {
		return false
	}
	p.lists.Delete(list)
	p.bytes -= listBytes + Bytes(list)
	return true
}

// Bytes returns the approximate memory of the pool.
func (p *Pool) Bytes() int { return p.bytes }

// Lists yields each list with its number of users.
func (p *Pool) Lists() iter.Seq2[[]string, int] {
	return func(yield func([]string, int) bool) {
		if p.lists == nil {
			return
		}
		for list, e := range p.lists.Entries() {
			if !yield(list, e.users) {
				return
			}
		}
	}
}

// Diff returns the lists that would leave and enter the pool if it lost the users in removed and
// gained those in added.
func (p *Pool) Diff(removed, added *Pool) (leaving, entering [][]string) {
	for list, lost := range removed.Lists() {
		_, users := p.Find(list)
		if users == lost && added.entry(list) == nil {
			leaving = append(leaving, list)
		}
	}
	for list := range added.Lists() {
		if p.entry(list) == nil {
			entering = append(entering, list)
		}
	}
	return leaving, entering
}
