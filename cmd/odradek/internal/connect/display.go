package connect

import (
	"fmt"
	"maps"
	"slices"
	"strings"
	"sync"
	"time"

	"odradek/cmd/internal/cli"
	"odradek/connect/worker"
	"odradek/core/base/units"
)

// reportInterval is the minimum time between a connector's progress reports when there is no
// terminal.
const reportInterval = 5 * time.Second

// display shows the progress of connectors along with their log. It redraws one line on a terminal,
// and otherwise prints a line for each change. It is safe for concurrent use.
type display struct {
	console *cli.Console
	asJSON  bool

	mu       sync.Mutex
	line     *cli.Progress
	latest   map[string]worker.Progress
	reported map[string]report
}

type report struct {
	worker.Progress
	at time.Time
}

func newDisplay(c *cli.Console, asJSON bool) *display {
	return &display{console: c, asJSON: asJSON, line: cli.NewProgress(c),
		latest: map[string]worker.Progress{}, reported: map[string]report{}}
}

// Write prints log lines.
func (d *display) Write(lines []byte) (int, error) {
	d.mu.Lock()
	defer d.mu.Unlock()
	d.line.Clear()
	return d.console.Err.Write(lines)
}

func (d *display) update(p worker.Progress) {
	d.mu.Lock()
	defer d.mu.Unlock()
	d.latest[p.Connector] = p
	if d.line.Enabled() && !d.asJSON {
		d.line.Show(d.summary)
		return
	}
	last := d.reported[p.Connector]
	due := d.console.Now().Sub(last.at) >= reportInterval || last.Records == 0 && p.Records > 0
	if p != last.Progress && (due ||
		p.Running != last.Running || p.FailedParts != last.FailedParts || p.Halted != last.Halted) {
		d.report(p, describe(p))
	}
}

// summary returns the progress line. It shows totals if the line would otherwise wrap.
func (d *display) summary() string {
	const columnsMax = 79
	var parts []string
	total := worker.Progress{Connector: units.Plural(int64(len(d.latest)), "connector")}
	for _, name := range slices.Sorted(maps.Keys(d.latest)) {
		p := d.latest[name]
		parts = append(parts, describe(p))
		total.Tasks += p.Tasks
		total.Running += p.Running
		total.Records += p.Records
		total.Rejected += p.Rejected
		total.Losses += p.Losses
		total.Halted += p.Halted
	}
	if line := strings.Join(parts, " | "); len(line) <= columnsMax {
		return line
	}
	return describe(total)
}

// finish reports the final counts.
func (d *display) finish() {
	d.mu.Lock()
	defer d.mu.Unlock()
	d.line.Clear()
	for _, name := range slices.Sorted(maps.Keys(d.latest)) {
		d.report(d.latest[name], name+": stopped after "+counts(d.latest[name]))
	}
}

func (d *display) report(p worker.Progress, text string) {
	d.reported[p.Connector] = report{p, d.console.Now()}
	if !d.asJSON {
		fmt.Fprintln(d.console.Err, text)
		return
	}
	row := &cli.Table{Columns: []string{"connector", "tasks", "running", "records", "rejected",
		"failures", "error", "losses", "halted", "failed parts"}}
	row.Add(p.Connector, p.Tasks, p.Running, p.Records, p.Rejected, p.Failures, optional(p.Error),
		p.Losses, p.Halted, failedParts(p))
	_ = d.console.Print(row, true) // a failure to print must not stop the connectors
}

func describe(p worker.Progress) string {
	text := p.Connector + ": " + counts(p)
	if parts := failedParts(p); len(parts) == 1 {
		text += fmt.Sprintf(", %q failed", parts[0])
	} else if len(parts) > 1 {
		text += fmt.Sprintf(", %d parts failed", len(parts))
	} else if p.Running < p.Tasks {
		text += fmt.Sprintf(", %d of %s running", p.Running, units.Plural(int64(p.Tasks), "task"))
	}
	if p.Halted > 0 {
		text += fmt.Sprintf(", %d halted", p.Halted)
	}
	return text
}

func failedParts(p worker.Progress) []string {
	return strings.FieldsFunc(p.FailedParts, func(r rune) bool { return r == '\n' })
}

func counts(p worker.Progress) string {
	text := units.Plural(p.Records, "record")
	if p.Rejected > 0 {
		text += ", " + units.Count(p.Rejected) + " rejected"
	}
	if p.Losses > 0 {
		text += ", data lost " + units.Plural(p.Losses, "time")
	}
	if p.Failures > 0 {
		text += ", " + units.Plural(int64(p.Failures), "failure")
	}
	return text
}
