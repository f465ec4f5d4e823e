package sim

import (
	"fmt"
	"sort"
	"strings"
	"time"

	"odradek/cmd/internal/cli"
	"odradek/core/base/units"
	"odradek/sim/explore"
)

const (
	// findingsPerFailure limits the files for runs that fail in the same way.
	findingsPerFailure = 3
	// The coverage is sampled at intervals of 1/samplesPerSearch of the total search time so far, so
	// that the history grows only logarithmically.
	samplesPerSearch = 100
	// jsonProgressInterval is the time between progress lines with --json.
	jsonProgressInterval = 10 * time.Second
)

// exploreReport prints the progress, findings and summary of a search.
type exploreReport struct {
	*exploration
	status *cli.Status
	// began is when this search began. before is the corpus's last sample at that time.
	began, printedAt time.Time
	before           explore.Sample

	completedRuns, failures int
	simulated               time.Duration
	// bySignature counts the runs that failed in each way.
	bySignature map[string]int
}

func newExploreReport(r *exploration) *exploreReport {
	now, corpus := r.console.Now(), r.dir.corpus
	p := &exploreReport{exploration: r, status: cli.NewStatus(r.console), began: now,
		printedAt: now, bySignature: map[string]int{}}
	if n := len(corpus.History); n > 0 {
		p.before = corpus.History[n-1]
		fmt.Fprintf(r.console.Err, "Continuing the corpus in %s: %s from %s of search.\n", r.dirName,
			units.Plural(int64(p.before.Total()), "feature"), units.Elapsed(p.before.Elapsed))
	}
	if n := len(corpus.Stale); n > 0 {
		fmt.Fprintf(r.console.Err, "The corpus has %s from another build. Their features count once "+
			"they have been repeated.\n", units.Plural(int64(n), "run"))
	}
	return p
}

func (p *exploreReport) elapsed() time.Duration { return p.console.Now().Sub(p.began) }

// count adds a run to the totals, and reports whether to save it as a finding.
func (p *exploreReport) count(o explore.Outcome) bool {
	p.completedRuns++
	p.simulated += o.Simulated
	if o.Passed() {
		return false
	}
	p.failures++
	p.bySignature[o.Signature]++
	return p.bySignature[o.Signature] <= findingsPerFailure
}

// sample appends the current coverage to the corpus's history.
func (p *exploreReport) sample() {
	corpus := p.dir.corpus
	corpus.History = append(corpus.History,
		explore.Sample{Elapsed: p.before.Elapsed + p.elapsed(), Coverage: corpus.Coverage()})
}

func (p *exploreReport) finding(path string, o explore.Outcome) {
	if *p.asJSON {
		_ = p.printJSON(map[string]string{"type": "finding", "file": path, "rule": o.Rule,
			"reason": o.Reason}) // finish reports output that cannot be written
		return
	}
	p.status.Clear()
	fmt.Fprintf(p.console.Out, "%s: odradek sim run %s\n  %s\n", o.Verdict,
		cli.Quote("--replay", path), cli.Escape(o.Summary()))
}

// unsaved prints a finding that could not be written, so that it is not lost.
func (p *exploreReport) unsaved(recipe explore.Recipe, o explore.Outcome) {
	p.status.Clear()
	fmt.Fprintf(p.console.Err, "%s: %s\nCannot write the finding. Save this line in a file for "+
		"sim run --replay:\n%s\n", o.Verdict, cli.Escape(o.Summary()),
		explore.Finding{Recipe: recipe, Hash: o.Hash})
}

func (p *exploreReport) progress() {
	corpus, elapsed := p.dir.corpus, p.elapsed()
	total := p.before.Elapsed + elapsed
	if n := len(corpus.History); n == 0 ||
		total-corpus.History[n-1].Elapsed >= total/samplesPerSearch {
		p.sample()
	}
	if now := p.console.Now(); *p.asJSON && now.Sub(p.printedAt) >= jsonProgressInterval {
		p.printedAt = now
		_ = p.printTotals("progress") // finish reports output that cannot be written
	} else if !*p.asJSON {
		clock := elapsed.Round(time.Second).String()
		if p.time > 0 {
			clock += " of " + p.time.String()
		}
		features := len(corpus.Features)
		p.status.Set(fmt.Sprintf("%s: %s, %s (%s new), %d failed", clock,
			units.Plural(int64(p.completedRuns), "run"), units.Plural(int64(features), "feature"),
			units.Count(int64(features-p.before.Total())), p.failures))
	}
}

// finish prints the summary. It returns an error if the output cannot be written.
func (p *exploreReport) finish() error {
	if p.status.Clear(); *p.asJSON {
		return p.printTotals("summary")
	}
	corpus, out := p.dir.corpus, p.console.Out
	reached := corpus.Coverage()
	fmt.Fprintf(out, "\nFeatures reached over time\n%s\n", plotCoverage(corpus.History))
	fmt.Fprintf(out, "%s simulated %s in %s. ", units.Plural(int64(p.completedRuns), "run"),
		units.Duration(p.simulated), units.Elapsed(p.elapsed()))
	if p.failures == 0 {
		fmt.Fprintln(out, "None failed.")
	} else {
		fmt.Fprintf(out, "%d did not pass, in %d different way(s); see %s.\n", p.failures,
			len(p.bySignature), p.dir.path(findingsDir))
	}
	_, err := fmt.Fprintf(out,
		"The corpus in %s covers %s, %s of fault and transition, and %s (%s new).\n",
		p.dirName, units.Plural(int64(reached.Transitions), "transition"),
		units.Plural(int64(reached.Pairs), "pair"), units.Plural(int64(reached.States), "cluster state"),
		units.Count(int64(reached.Total()-p.before.Total())))
	return err
}

func (p *exploreReport) printTotals(kind string) error {
	return p.printJSON(struct {
		Type        string `json:"type"`
		Runs        int    `json:"runs"`
		Failures    int    `json:"failures"`
		ElapsedMs   int64  `json:"elapsed_ms"`
		SimulatedMs int64  `json:"simulated_ms"`
		explore.Coverage
	}{kind, p.completedRuns, p.failures, p.elapsed().Milliseconds(), p.simulated.Milliseconds(),
		p.dir.corpus.Coverage()})
}

func (p *exploreReport) printJSON(line any) error {
	text, _ := cli.EncodeJSON(line) // strings and numbers can always be encoded
	_, err := fmt.Fprintln(p.console.Out, text)
	return err
}

// plotCoverage draws a history, which must not be empty.
func plotCoverage(history []explore.Sample) string {
	last := history[len(history)-1]
	area := plotArea(last.Total(), "0", units.Count(int64(last.Total())), func(column int) int {
		at := last.Elapsed * time.Duration(column+1) / plotColumns
		after := sort.Search(len(history), func(i int) bool { return history[i].Elapsed > at })
		if after == 0 {
			return 0
		}
		return history[after-1].Total()
	})
	return fmt.Sprintf("%s%*s └%s\n%*s  0s%*s\n", area, plotMargin, "",
		strings.Repeat("─", plotColumns), plotMargin, "", plotColumns-2,
		units.Elapsed(last.Elapsed))
}
