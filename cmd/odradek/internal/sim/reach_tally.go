package sim

import (
	"cmp"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"slices"
)

// seedRange is an inclusive range of seeds.
type seedRange struct {
	First uint64 `json:"first"`
	Last  uint64 `json:"last"`
}

// tally is the measurement of one campaign.
type tally struct {
	reachCampaign
	Seeds seedRange `json:"seeds"`
	Runs  int       `json:"runs"`
	// Failed counts those of the runs that failed.
	Failed int `json:"failed,omitempty"`
	// Reached counts the runs that reached each branch with a counter, by codeBranch.ID.
	Reached map[string]int `json:"reached"`
}

// newTally returns a tally without runs.
func (s *reachSource) newTally(c reachCampaign, seeds seedRange) tally {
	t := tally{reachCampaign: c, Seeds: seeds, Reached: map[string]int{}}
	for _, b := range s.Branches {
		t.Reached[b.ID] = 0
	}
	return t
}

// String returns the flags that select the tally's runs.
func (t tally) String() string {
	return fmt.Sprintf("%s --seeds %d-%d", t.reachCampaign, t.Seeds.First, t.Seeds.Last)
}

// BranchesReached counts the branches that at least one run reached.
func (t tally) BranchesReached() (n int) {
	for _, runs := range t.Reached {
		n += min(runs, 1)
	}
	return n
}

// measures reports whether the tally's build had a counter in a branch. Branches with the same
// condition are identified by their order, so their number must be the same too.
func (t tally) measures(b *codeBranch) bool {
	_, hasLast := t.Reached[branchID(b, b.repeats)]
	_, hasMore := t.Reached[branchID(b, b.repeats+1)]
	return hasLast && !hasMore
}

// overlaps reports whether two tallies have a run in common.
func (t tally) overlaps(other tally) bool {
	return t.reachCampaign == other.reachCampaign &&
		t.Seeds.First <= other.Seeds.Last && other.Seeds.First <= t.Seeds.Last
}

// totals adds up the tallies of each campaign for one branch. No run counts twice: of tallies that
// overlap, only the longest counts, or the last of the longest. totals marks the others in skipped.
func totals(b *codeBranch, tallies []tally, skipped []bool) (sums []branchShare) {
	var candidates, counted []int
	for i, t := range tallies {
		if t.measures(b) {
			candidates = append(candidates, i)
		}
	}
	slices.SortFunc(candidates, func(i, j int) int {
		return cmp.Or(cmp.Compare(tallies[j].Runs, tallies[i].Runs), cmp.Compare(j, i))
	})
	for _, i := range candidates {
		if slices.ContainsFunc(counted, func(j int) bool { return tallies[i].overlaps(tallies[j]) }) {
			skipped[i] = true
		} else {
			counted = append(counted, i)
		}
	}
	slices.Sort(counted)
	for _, i := range counted {
		t := tallies[i]
		n := slices.IndexFunc(sums, func(s branchShare) bool { return s.Best == t.reachCampaign })
		if n < 0 {
			n, sums = len(sums), append(sums, branchShare{codeBranch: *b, Best: t.reachCampaign})
		}
		sums[n].Hits += t.Reached[b.ID]
		sums[n].Runs += t.Runs
	}
	return sums
}

// writeTally appends a tally to a file of JSON lines, with a single write.
func writeTally(w io.Writer, t tally) error { return json.NewEncoder(w).Encode(t) }

// decodeTallies returns the tallies that writeTally wrote.
func decodeTallies(r io.Reader) (list []tally, err error) {
	for lines := json.NewDecoder(r); ; {
		var t tally
		err := lines.Decode(&t)
		if errors.Is(err, io.EOF) {
			return list, nil
		}
		if err = cmp.Or(err, t.validate()); err != nil {
			return nil, fmt.Errorf("line %d: %w", len(list)+1, err)
		}
		list = append(list, t)
	}
}

func (t tally) validate() error {
	if t.Workload == "" || t.Nodes < 1 || t.Runs < 1 || t.Reached == nil {
		return errors.New("not a measurement from --save")
	}
	if t.Seeds.Last-t.Seeds.First != uint64(t.Runs-1) {
		return fmt.Errorf("%s cannot have %d runs", t, t.Runs)
	}
	for id, runs := range t.Reached {
		if runs < 0 || runs > t.Runs {
			return fmt.Errorf("%d of %d runs cannot have reached %s", runs, t.Runs, id)
		}
	}
	return nil
}
