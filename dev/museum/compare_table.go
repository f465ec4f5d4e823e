package main

import (
	"fmt"
	"io"
	"strings"
	"text/tabwriter"

	"odradek/core/base/units"
)

// searchStatus is the result of a search for one bug.
type searchStatus uint8

const (
	notFound searchStatus = iota
	// alone means that a run fails with only this bug enabled, and passes without it.
	alone
	// together means that a run fails only if certain other bugs are enabled too.
	together
	// stopped means that the bug was disabled after an endless run that does not count.
	stopped
)

func (s *compareSearch) statusOf(b *compareBug) searchStatus {
	switch f := s.tallies[b].found; {
	case f == nil:
		return notFound
	case f.result.Verdict == endless && !s.CountsEndless:
		return stopped
	case len(f.others) > 0:
		return together
	}
	return alone
}

// count returns the number of bugs with a status.
func (s *compareSearch) count(wanted searchStatus) (n int) {
	for _, b := range s.Bugs {
		if s.statusOf(b) == wanted {
			n++
		}
	}
	return n
}

// cell describes the result of the search for one bug.
func (s *compareSearch) cell(b *compareBug) string {
	t := s.tallies[b]
	switch s.statusOf(b) {
	case alone:
		return fmt.Sprintf("found at %s, run %d", units.Elapsed(t.found.after), t.found.runs)
	case together:
		return fmt.Sprintf("with other bugs at %s, run %d", units.Elapsed(t.found.after), t.found.runs)
	case stopped:
		return fmt.Sprintf("endless at %s, not counted", units.Elapsed(t.found.after))
	}
	if b.Problem != "" {
		return "not searched: " + b.Problem
	}
	return fmt.Sprintf("- (%d of %d runs reach it)", t.reached, t.enabled)
}

// reached returns the number of bugs that a run reached. A run that crashes its process cannot
// report what it reached, so a bug that was found counts too.
func (s *compareSearch) reached() (n int) {
	for _, b := range s.Bugs {
		if t := s.tallies[b]; t.reached > 0 || t.found != nil {
			n++
		}
	}
	return n
}

// printComparison prints the results of searches for the same bugs, side by side.
func printComparison(out io.Writer, searches []*compareSearch) error {
	w := tabwriter.NewWriter(out, 0, 0, 3, ' ', 0)
	row := func(label string, cell func(*compareSearch) any) {
		cells := []string{label}
		for _, s := range searches {
			cells = append(cells, fmt.Sprint(cell(s)))
		}
		fmt.Fprintln(w, strings.Join(cells, "\t"))
	}
	bugs := searches[0].Bugs
	row("bug", func(s *compareSearch) any { return s.Method.Name })
	for _, b := range bugs {
		row(b.Name, func(s *compareSearch) any { return s.cell(b) })
	}
	row("", func(*compareSearch) any { return "" })
	row("found", func(s *compareSearch) any {
		return fmt.Sprintf("%d of %d", s.count(alone), len(bugs))
	})
	row("found only with other bugs", func(s *compareSearch) any { return s.count(together) })
	row("reached by a run", func(s *compareSearch) any { return s.reached() })
	row("failures that no bug explains", func(s *compareSearch) any { return s.unrelated })
	row("runs", func(s *compareSearch) any { return units.Count(int64(s.runs)) })
	row("CPU time", func(s *compareSearch) any { return units.Elapsed(s.used) })
	row("CPU time of replays, not charged", func(s *compareSearch) any {
		return units.Elapsed(s.replayed)
	})
	return w.Flush()
}
