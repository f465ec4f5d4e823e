package source

import "slices"

// columnSlot is a column that a change can have.
type columnSlot struct {
	number int
	// kept reports that the change has the column if it has a later one, and certain that it has it.
	kept, certain bool
}

// Align returns the numbers that each column of a change can have. The stream has only the names
// that the columns had then, in the order of their numbers. That order decides unless columns have
// been dropped or omitted. surveyed reports that the last survey shows the change's transaction.
func (r *hidingRegistry) Align(oid uint32, names []string, commit uint64, surveyed bool) [][]int {
	t := r.tables[oid]
	if t == nil {
		return make([][]int, len(names))
	}
	numbers := placeColumns(t.slots(commit, surveyed && t.Gone == 0, len(names)), len(names))
	if slices.ContainsFunc(numbers, func(n []int) bool { return n == nil }) {
		// The publication has had a column list between two surveys.
		numbers = placeColumns(t.slots(commit, false, len(names)), len(names))
	}
	narrowed := t.narrow(numbers, names)
	// A hidden column that the names leave no place for may have taken the name of a dropped one.
	for i := range t.Columns {
		placed := slices.ContainsFunc(narrowed, func(n []int) bool { return slices.Contains(n, i+1) })
		if placed || len(r.HiddenAs(oid, i+1)) == 0 {
			continue
		}
		for position := range names {
			if slices.Contains(numbers[position], i+1) {
				narrowed[position] = append(narrowed[position], i+1)
			}
		}
	}
	return narrowed
}

// slots returns the columns that a change can have. Unless the history is complete, any column may
// have been dropped, and count others added.
func (t *tableHistory) slots(commit uint64, complete bool, count int) (slots []columnSlot) {
	for i, c := range t.Columns {
		if c.Gone == 0 || commit < c.Gone {
			kept := complete && c.Gone == 0 && !c.Omissible
			slots = append(slots, columnSlot{number: i + 1, kept: kept, certain: kept && c.Since <= commit})
		}
	}
	if !complete {
		for i := range count {
			slots = append(slots, columnSlot{number: len(t.Columns) + i + 1})
		}
	}
	return slots
}

// placeColumns returns the numbers that each of count columns can have, by position alone.
func placeColumns(slots []columnSlot, count int) [][]int {
	var keptBefore, certainAfter int
	for _, s := range slots {
		if s.certain {
			certainAfter++
		}
	}
	numbers := make([][]int, count)
	for i, s := range slots {
		if s.certain {
			certainAfter--
		}
		first := max(keptBefore, count-(len(slots)-i))
		last := min(i, count-1-certainAfter)
		for position := first; position <= last; position++ {
			numbers[position] = append(numbers[position], s.number)
		}
		if s.kept {
			keptBefore++
		}
	}
	return numbers
}

// narrow prefers the numbers that have had a column's name, unless that contradicts their order.
func (t *tableHistory) narrow(numbers [][]int, names []string) [][]int {
	narrowed := make([][]int, len(names))
	lowest := 0
	for i, name := range names {
		named := slices.DeleteFunc(slices.Clone(numbers[i]), func(number int) bool {
			return number > len(t.Columns) || !t.Columns[number-1].knownAs(name)
		})
		if len(named) == 0 {
			named = slices.Clone(numbers[i])
		}
		narrowed[i] = slices.DeleteFunc(named, func(number int) bool { return number <= lowest })
		if len(narrowed[i]) == 0 {
			return numbers
		}
		lowest = narrowed[i][0]
	}
	for i := len(names) - 2; i >= 0; i-- {
		highest := slices.Max(narrowed[i+1])
		narrowed[i] = slices.DeleteFunc(narrowed[i], func(number int) bool { return number >= highest })
	}
	return narrowed
}
