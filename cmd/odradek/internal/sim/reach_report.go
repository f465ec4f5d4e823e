package sim

import (
	"cmp"
	"slices"

	"odradek/sim/coverage"
)

// targetPercent is the share of one campaign's runs that should reach each branch.
const targetPercent = 2

// reachStatus compares a branch with the target.
type reachStatus string

// The statuses.
const (
	// statusReached branches meet the target.
	statusReached reachStatus = "reached"
	// statusUnreachable branches are outside what the simulator runs, for a listed reason.
	statusUnreachable reachStatus = "unreachable"
	// statusNotYet branches miss the target until a workload produces what their reason names.
	statusNotYet reachStatus = "not yet"
	// statusUnexplained branches miss the target without a reason.
	statusUnexplained reachStatus = "unexplained"
	// statusNotMeasured branches had no counter in any of the measurements.
	statusNotMeasured reachStatus = "not measured"
)

// branchShare is a branch and the campaign that reaches it most often.
type branchShare struct {
	codeBranch
	// Best is the zero value if no run reached the branch.
	Best reachCampaign
	// Hits of the campaign's Runs reached the branch.
	Hits, Runs int
	Status     reachStatus
	// Reason is set if Status is statusUnreachable or statusNotYet.
	Reason string
}

// reachReport holds the shares of all branches.
type reachReport struct {
	Shares []branchShare
	// Stale lists the rules that explain no branch, except those for packages that are not selected.
	Stale []reachRule
	// Skipped lists the tallies that do not count for some branches, because they overlap another.
	Skipped []tally
}

// Report compares measurements with the target.
func (s *reachSource) Report(tallies []tally) *reachReport {
	r, used, skipped := &reachReport{}, map[int]bool{}, make([]bool, len(tallies))
	for _, b := range s.Branches {
		share := bestShare(b, totals(&b, tallies, skipped))
		if share.Status == statusNotMeasured {
			for i, rule := range s.rules {
				used[i] = used[i] || rule.covers(&b) // the branch may need the rule
			}
		} else if share.Status != statusReached {
			// A single run that reaches a branch disproves that it is unreachable.
			i := slices.IndexFunc(s.rules, func(rule reachRule) bool {
				return rule.covers(&b) && (share.Hits == 0 || rule.status == statusNotYet)
			})
			if b.annotation != "" && share.Hits == 0 {
				share.Status, share.Reason = statusUnreachable, b.annotation
			} else if i >= 0 {
				share.Status, share.Reason, used[i] = s.rules[i].status, s.rules[i].Reason, true
			}
		}
		r.Shares = append(r.Shares, share)
	}
	slices.SortStableFunc(r.Shares, func(a, b branchShare) int {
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
func bestShare(b codeBranch, campaigns []branchShare) branchShare {
	if len(campaigns) == 0 {
		return branchShare{codeBranch: b, Status: statusNotMeasured}
	}
	best := branchShare{codeBranch: b, Status: statusUnexplained}
	for _, share := range campaigns {
		share.Status = statusUnexplained
		if share.Hits > 1 && share.Hits*100 >= share.Runs*targetPercent {
			share.Status = statusReached
		}
		higher := share.Hits*max(best.Runs, 1) > best.Hits*share.Runs
		firstToReach := share.Status == statusReached && best.Status != statusReached
		if (higher && share.Status == best.Status) || firstToReach {
			best = share
		}
	}
	return best
}

// annotation returns the reason of the //sim:unreached directive that covers a branch, or "".
func annotation(b codeBranch, text string) (string, error) {
	read := func(string) (string, error) { return text, nil }
	block := coverage.Block{File: b.File, From: b.Line, FromColumn: 1, To: b.Line, Statements: 1}
	gaps, err := coverage.New([]coverage.Block{block}, read)
	if err != nil || len(gaps.Gaps) == 0 {
		return "", err
	}
	return gaps.Gaps[0].Reason, nil
}
