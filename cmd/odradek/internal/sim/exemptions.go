package sim

import (
	"fmt"
	"io"

	"odradek/cmd/internal/cli"
	"odradek/sim"
	"odradek/sim/exempt"
)

// exemptionUses returns how often a run has used each exemption, including the unused ones.
func exemptionUses(report *sim.Report) map[string]uint64 {
	uses := map[string]uint64{}
	for _, name := range exempt.Names() {
		uses[name] = 0
	}
	for _, site := range report.Sites {
		if name, ok := exempt.NameOf(site.Name); ok {
			uses[name] = site.Hit
		}
	}
	return uses
}

// exemptionTally sums the uses of each exemption over several runs.
type exemptionTally map[string]exemptionCount

type exemptionCount struct{ runs, uses, firstSeed uint64 }

func (t exemptionTally) add(report *sim.Report) {
	for name, uses := range exemptionUses(report) {
		if uses == 0 {
			continue
		}
		count := t[name]
		if count.runs == 0 || report.Seed < count.firstSeed {
			count.firstSeed = report.Seed
		}
		count.runs++
		count.uses += uses
		t[name] = count
	}
}

func (t exemptionTally) print(out io.Writer) {
	table := cli.Table{Columns: []string{"exemption", "runs", "uses", "first_seed"}}
	for _, name := range exempt.Names() {
		count := t[name]
		var firstSeed any
		if count.runs > 0 {
			firstSeed = count.firstSeed
		}
		table.Add(name, count.runs, count.uses, firstSeed)
	}
	fmt.Fprintf(out, "\n%s", table.Aligned())
}
