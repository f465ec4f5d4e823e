package jepsen

import (
	"fmt"
	"strings"
	"time"

	"odradek/cmd/internal/cli"
	"odradek/core/base/units"
	"odradek/jepsen/live"
)

// describeRound summarizes a round for the progress line.
func describeRound(r live.Round) string {
	if r.Restart == 0 {
		return fmt.Sprintf("failover in %v", units.RoundDuration(r.Takeover))
	}
	text := fmt.Sprintf("last restart %v", units.RoundDuration(r.Restart))
	if r.Recovery != (live.Recovery{}) {
		text += fmt.Sprintf(" (%s)", r.Recovery)
	}
	if r.Takeover > 0 {
		text = fmt.Sprintf("failover in %v, %s", units.RoundDuration(r.Takeover), text)
	}
	return text
}

// restartParts lists the durations in the report. name is the value of the JSON field "part" and
// must not change. label is used in the text report.
var restartParts = []struct {
	name, label string
	of          func(live.Round) time.Duration
}{
	{"takeover from a killed node", "failover after kill -9",
		func(r live.Round) time.Duration { return failoverTime(r, r.Killed > 0) }},
	{"takeover from a frozen node", "failover after SIGSTOP",
		func(r live.Round) time.Duration {
			return failoverTime(r, r.Killed == 0 && !r.Stopped && !r.Isolated)
		}},
	{"takeover from a node that is cut off", "failover after a network partition",
		func(r live.Round) time.Duration { return failoverTime(r, r.Isolated) }},
	{"pause while a node is stopped and started", "pause during a controlled restart",
		func(r live.Round) time.Duration { return failoverTime(r, r.Stopped) }},
	{"restart", "restart", func(r live.Round) time.Duration { return r.Restart }},
	{"journal replay", "  journal replay",
		func(r live.Round) time.Duration { return r.Recovery.Replay }},
	{"logs made whole", "  log recovery", func(r live.Round) time.Duration { return r.Recovery.Logs }},
	{"opening", "  opening", func(r live.Round) time.Duration { return r.Recovery.Opening }},
}

// failoverTime returns the round's failover time if wanted is true, and otherwise 0.
func failoverTime(r live.Round, wanted bool) time.Duration {
	if !wanted {
		return 0
	}
	return r.Takeover
}

// report prints the figures and the verdict.
func (o *killOptions) report(k *live.Killed) {
	kills, recoveries := 0, 0
	for _, r := range k.Rounds {
		kills, recoveries = kills+r.Killed, recoveries+r.InRecovery
	}
	out := o.console.Out
	fmt.Fprintf(out, "%d kills under load, %d more in recovery, in %v\n",
		kills, recoveries, k.Took.Round(time.Second))
	for _, part := range restartParts {
		all := k.Times(part.of)
		if len(all) == 0 {
			continue
		}
		fmt.Fprintf(out, "%s: median %v, 99%% within %v, longest %v\n", part.label,
			units.RoundDuration(all[len(all)/2]), units.RoundDuration(all[len(all)*99/100]),
			units.RoundDuration(all[len(all)-1]))
	}
	fmt.Fprintf(out, "%s acknowledged, %d of unknown outcome, %d read at the end\n",
		units.Plural(int64(k.Acknowledged), "record"), k.Unknown, k.Read)
	if o.Groups.Count > 0 {
		fmt.Fprintf(out, "%s of %s acknowledged\n", units.Plural(int64(k.Commits), "commit"),
			units.Plural(int64(o.Groups.Count), "group"))
	}
	if o.Transactions.Producers > 0 {
		fmt.Fprintf(out, "%s committed, %d aborted, %d of unknown outcome\n",
			units.Plural(int64(k.Ended.Committed), "transaction"), k.Ended.Aborted, k.Ended.Unknown)
	}
	fmt.Fprintf(out, "Porcupine: %s, %s linearized\n", k.Linearizable,
		units.Plural(int64(k.Searched), "operation"))
	fmt.Fprintf(out, "verdict: %s\n", strings.TrimSpace(k.Verdict.String()))
}

// reportRows prints the report as JSON, with one row for each of restartParts.
func (o *killOptions) reportRows(k *live.Killed) error {
	rows := &cli.Table{Columns: []string{"part", "median us", "p99 us", "longest us", "rounds",
		"acknowledged", "unknown", "read", "transactions committed", "transactions aborted",
		"transactions unknown", "verdict", "linearizable", "searched"}}
	for _, part := range restartParts {
		all := k.Times(part.of)
		if len(all) == 0 {
			continue
		}
		rows.Add(part.name, all[len(all)/2].Microseconds(),
			all[len(all)*99/100].Microseconds(), all[len(all)-1].Microseconds(), int64(len(all)),
			int64(k.Acknowledged), int64(k.Unknown), int64(k.Read), int64(k.Ended.Committed),
			int64(k.Ended.Aborted), int64(k.Ended.Unknown), k.Verdict.Result.String(),
			k.Linearizable.String(), int64(k.Searched))
	}
	return o.console.Print(rows, true)
}
