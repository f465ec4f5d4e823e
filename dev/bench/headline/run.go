package main

import (
	"bytes"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"os"
	"os/exec"
	"slices"
	"strings"
	"syscall"
	"time"
)

const (
	// kafkaProgram runs a node of Apache Kafka, and kafkaName is its name in a benchmark's output.
	kafkaName    = "apache-kafka.sh"
	kafkaProgram = "jepsen/live/" + kafkaName
	// baselineName is the name of -baseline in a benchmark's output.
	baselineName = "baseline"
	// resumeAge is the age up to which -resume keeps a result.
	resumeAge = 24 * time.Hour
)

// runner runs benchmarks and records their results.
type runner struct {
	root, binary, dir string
	setup             setup
	results           results
	// baseline is another build of Odradek, or empty. Its figures go only to out.
	baseline string
	log, out io.Writer
}

// isRecent reports whether a result is recent, and from this machine and version of Kafka. It
// ignores Odradek's version, which changes as soon as a result modifies the checkout.
func (r *runner) isRecent(name string) bool {
	old := r.results[name]
	return time.Since(old.Date) < resumeAge && old.Machine == r.setup.Machine &&
		old.Kafka == r.setup.Kafka
}

// runAll runs the benchmarks for the named results. It continues after a failure.
func (r *runner) runAll(ctx context.Context, names []string) error {
	var failures []error
	planned := plan(names)
	for i, b := range planned {
		fmt.Fprintf(r.log, "== %d of %d: odradek bench %s\n", i+1, len(planned), b.arguments)
		if err := r.run(ctx, b); err != nil {
			failures = append(failures, fmt.Errorf("odradek bench %s: %w", b.arguments, err))
		}
		if ctx.Err() != nil {
			failures = append(failures, errors.New("interrupted"))
			break
		}
	}
	if len(failures) > 0 {
		failures = append(failures, errors.New("finished results are saved; RESUME=1 runs the others"))
	}
	return errors.Join(failures...)
}

// run runs a benchmark, and saves the results that it has finished, even if it then fails.
func (r *runner) run(ctx context.Context, b benchmark) error {
	arguments := slices.Concat([]string{"bench"}, strings.Fields(b.arguments))
	if b.rivals != noRivals {
		arguments = append(arguments, "--against", kafkaProgram)
	}
	command := "odradek " + strings.Join(arguments, " ")
	if b.rivals == kafkaAndBaseline && r.baseline != "" {
		arguments = append(arguments, "--baseline", r.baseline)
	}
	output, err := r.execute(ctx, arguments)
	for _, name := range b.names {
		rows := b.rowsOf(name, output)
		finished := result{Date: time.Now().UTC().Truncate(time.Second), setup: r.setup,
			Command: command, Rows: slices.DeleteFunc(slices.Clone(rows), isBaseline)}
		if lines, invalid := linesOf(results{name: finished}); invalid == nil {
			r.results[name] = finished
			r.printRatios(lines, rows)
		} else if err == nil {
			err = invalid
		}
	}
	return errors.Join(err, r.results.save(r.root), r.results.publish(r.root))
}

func isBaseline(r row) bool { return r["measured"] == baselineName }

// printRatios compares each line with the baseline, if that has a row for it.
func (r *runner) printRatios(lines []line, rows []row) {
	for _, l := range lines {
		for _, one := range rows {
			if isBaseline(one) && one.has(l.where) {
				fmt.Fprintf(r.out, "%s: %s / %s of the baseline = %.2f\n", l.plainLabel(),
					formatNumber(l.odradek), formatNumber(l.value(one)), l.odradek/l.value(one))
			}
		}
	}
}

// execute runs the binary, and returns the rows that it has printed.
func (r *runner) execute(ctx context.Context, arguments []string) (rows []row, _ error) {
	arguments = slices.Concat(arguments, []string{"--json", "--dir", r.dir})
	command := exec.CommandContext(ctx, r.binary, arguments...)
	// The benchmark must receive exactly one interrupt, after which it deletes its nodes' data.
	command.SysProcAttr = &syscall.SysProcAttr{Setpgid: true}
	command.Cancel = func() error { return command.Process.Signal(os.Interrupt) }
	command.Stderr = r.log
	output, err := command.Output()
	for text := range bytes.Lines(output) {
		var one row
		if invalid := json.Unmarshal(text, &one); invalid != nil {
			return nil, errors.Join(err, fmt.Errorf("parse its output: %w", invalid))
		}
		rows = append(rows, one)
	}
	return rows, err
}
