package reach

import (
	"cmp"
	"slices"

	"odradek/sim/coverage"
)

// TargetPercent is the share of one campaign's runs that should reach each branch.
const TargetPercent = 2

// Status compares a branch with the target.
type Status string

// The statuses.
const (
	// Reached branches meet the target.
	Reached Status = "reached"
	// Unreachable branches are outside what the simulator runs, for a listed reason.
	Unreachable Status = "unreachable"
	// NotYet branches miss the target until a workload produces what their reason names.
	NotYet Status = "not yet"
	// Unexplained branches miss the target without a reason.
	Unexplained Status = "unexplained"
	// NotMeasured branches had no counter in any of the measurements.
	NotMeasured Status = "not measured"
)

// Share is a branch and the campaign that reaches it most often.
type Share struct {
	Branch
	// Best is the zero value if no run reached the branch.
	Best Campaign
	// Hits of the campaign's Runs reached the branch.
	Hits, Runs int
	Status     Status
	// Reason is set if Status is Unreachable or NotYet.
	Reason string
}

// Report holds the shares of all branches.
type Report struct {
	Shares []Share
	// Stale lists the rules that explain no branch, except those for packages that are not selected.
	Stale []Rule
	// Skipped lists the tallies that do not count for some branches, because they overlap another.
	Skipped []Tally
}

// Report compares measurements with the target.
func (s *Source) Report(tallies []Tally) *Report {
	r, used, skipped := &Report{}, map[int]bool{}, make([]bool, len(tallies))
	for _, b := range s.Branches {
		share := bestShare(b, totals(&b, tallies, skipped))
		if share.Status == NotMeasured {
			for i, rule := range s.rules {
				used[i] = used[i] || rule.covers(&b) // the branch may need the rule
			}
		} else if share.Status != Reached {
			// A single run that reaches a branch disproves that it is unreachable.
			i := slices.IndexFunc(s.rules, func(rule Rule) bool {
				return rule.covers(&b) && (share.Hits == 0 || rule.status == NotYet)
			})
			if b.annotation != "" && share.Hits == 0 {
				share.Status, share.Reason = Unreachable, b.annotation
			} else if i >= 0 {
				share.Status, share.Reason, used[i] = s.rules[i].status, s.rules[i].Reason, true
			}
		}
		r.Shares = append(r.Shares, share)
	}
	slices.SortStableFunc(r.Shares, func(a, b Share) int {
		return cmp.Or(cmp.Compare(a.File, b.File), cmp.Compare(a.Line, b.Line))
	})
	for i, rule := range s.rules {
		applies := func(file string) bool { return matches(rule.file, file) }
		if !used[i] && !slices.ContainsFunc(s.omitted, applies) {
			r.Stale = append(r.Stale, rule)
		}
	}
	for i, t := range tallies {
		if skipped[i] {
			r.Skipped = append(r.Skipped, t)
		}
	}
	return r
}

// bestShare finds the campaign with the highest share. A single run never meets the target, so that
// a short campaign does not meet it by chance.
func bestShare(b Branch, campaigns []Share) Share {
	if len(campaigns) == 0 {
		return Share{Branch: b, Status: NotMeasured}
	}
	best := Share{Branch: b, Status: Unexplained}
	for _, share := range campaigns {
		share.Status = Unexplained
		if share.Hits > 1 && share.Hits*100 >= share.Runs*TargetPercent {
			share.Status = Reached
		}
		higher := share.Hits*max(best.Runs, 1) > best.Hits*share.Runs
		if higher && share.Status == best.Status || share.Status == Reached && best.Status != Reached {
			best = share
		}
	}
	return best
}

// annotation returns the reason of the //sim:unreached directive that covers a branch, or "".
func annotation(b Branch, text string) (string, error) {
	read := func(string) (string, error) { return text, nil }
	block := coverage.Block{File: b.File, From: b.Line, FromColumn: 1, To: b.Line, Statements: 1}
	gaps, err := coverage.New([]coverage.Block{block}, read)
	if err != nil || len(gaps.Gaps) == 0 {
		return "", err
	}
	return gaps.Gaps[0].Reason, nil
}
