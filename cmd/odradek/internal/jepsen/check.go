package jepsen

import (
	"bufio"
	"bytes"
	"context"
	"errors"
	"fmt"
	"io"
	"os"
	"syscall"
	"time"

	"github.com/spf13/cobra"

	"odradek/cmd/internal/cli"
	"odradek/cmd/internal/gctune"
	"odradek/cmd/odradek/internal/clierr"
	"odradek/jepsen/history"
	"odradek/jepsen/history/checker"
)

const (
	// exitUndecided is the exit status for a history that neither passes nor fails.
	exitUndecided = 3
	// checkGCPercent trades time for memory, because the whole history stays on the heap.
	checkGCPercent = 50
)

type checkOptions struct {
	checker.Options
	view    checker.View
	html    string
	timeout time.Duration
	asJSON  *bool
}

func checkCommand(c *cli.Console) *cobra.Command {
	var o checkOptions
	command := &cobra.Command{
		Use:   "check FILE",
		Short: "Check a history file for lost records and linearizability",
		Long: `Check a history for lost, duplicated and reordered records, and search for a
linearization with Porcupine. FILE is JSON Lines, as --history writes it, or the history.edn of
Jepsen's or Maelstrom's Kafka workload; - is standard input. See docs/lab/histories.md.

The exit status is 0 for a pass, 1 for an anomaly, 2 for a file that is malformed or cannot be
read or written, and 3 if the history is undecided, for example because it is truncated. A history
in which nothing was read stays undecided, even with --allow-unread.

--html draws the first anomaly or, without one, the operations around the first fault.

--json prints one object. result and linearizable are each pass, fail or undecided. anomalies and
permitted have up to three examples of each name (name, partition, message, lines), and counts and
permitted_counts the totals. undecided has the reasons, and records counts what became of the
acknowledged records.`,
		Example: cli.Examples(
			"odradek jepsen check history.jsonl --html history.html",
			"odradek jepsen check store/latest/history.edn --allow-unread"),
		Args: cli.Args(1, 1, "a history file"),
		RunE: func(command *cobra.Command, args []string) error {
			return o.run(command.Context(), c, args[0])
		},
	}
	flags := command.Flags()
	flags.StringVar(&o.html, "html", "", "write Porcupine's page to this `file`")
	flags.IntVar(&o.view.Anomaly, "anomaly", 0, "draw the anomaly with this `number`, not the first")
	flags.IntVar(&o.view.Line, "around", 0, "draw the operations around this `line` of the history")
	flags.BoolVar(&o.WeakAcks, "weak-acks", false, "permit the anomalies that acks=1 explains")
	flags.BoolVar(&o.AllowUnread, "allow-unread", false,
		"pass even if the reads stop before the last records, as they often do with Maelstrom, or "+
			"before the last fault")
	flags.BoolVar(&o.Strict, "strict", false, "permit no anomaly, even if the history's rules do")
	flags.DurationVar(&o.timeout, "timeout", 10*time.Minute, "stop as undecided after this time")
	o.asJSON = cli.JSONFlag(command)
	return command
}

func (o *checkOptions) validate(path string) error {
	switch {
	case o.view != (checker.View{}) && o.html == "":
		return cli.Usagef("--anomaly and --around require --html")
	case o.view.Anomaly != 0 && o.view.Line != 0:
		return cli.Usagef("give either --anomaly or --around")
	case o.view.Anomaly < 0 || o.view.Line < 0 || o.timeout <= 0:
		return cli.Usagef("--anomaly, --around and --timeout must be positive")
	case o.Strict && o.WeakAcks:
		return cli.Usagef("give either --strict or --weak-acks")
	}
	if path == "-" {
		path = "/dev/stdin"
	}
	inputs := []cli.OutputFile{{Flag: "the history", Path: path}}
	return cli.CheckOutputs(inputs, cli.OutputFile{Flag: "--html", Path: o.html})
}

func (o *checkOptions) run(ctx context.Context, c *cli.Console, path string) error {
	if err := o.validate(path); err != nil {
		return err
	}
	gctune.SetGCPercent(checkGCPercent)
	status := cli.NewStatus(c)
	o.Progress = func(step string) { status.Set(cli.Escape(step)) }
	report, err := o.checkFile(ctx, c.In, path)
	status.Clear()
	if ctx.Err() != nil {
		return cli.ErrInterrupted
	}
	if err != nil {
		return &cli.StatusError{Status: cli.ExitUsage, Err: err}
	}
	verdict := finishCheck(c, report, *o.asJSON)
	if o.html == "" {
		return verdict
	}
	var page bytes.Buffer
	err = report.WriteView(&page, o.view)
	if err == nil {
		err = os.WriteFile(o.html, page.Bytes(), 0o666)
	}
	if err != nil {
		return &cli.StatusError{Status: cli.ExitUsage, Err: clierr.Wrap("--html", err)}
	}
	return verdict
}

func (o *checkOptions) checkFile(
	ctx context.Context, in io.Reader, path string,
) (*checker.Report, error) {
	name := "standard input"
	if path != "-" {
		file, err := os.Open(path)
		if err != nil {
			return nil, cli.FileError(err)
		}
		defer file.Close()
		in, name = file, path
	}
	ctx, cancel := context.WithTimeout(ctx, o.timeout)
	defer cancel()
	input := interruptible(ctx, in)
	defer input.Close()
	buffered := bufio.NewReader(input)
	prefix, _ := buffered.Peek(buffered.Size()) // the pipe repeats any error
	read := history.Read
	if detectEDN(prefix) {
		read = readEDN
	}
	source := func(visit func(history.Event) error) error { return read(buffered, visit) }
	report, err := checker.CheckSource(ctx, source, o.Options)
	if err != nil {
		return nil, fmt.Errorf("%s: %w", name, err)
	}
	return report, nil
}

// interruptible returns a reader that fails when ctx ends, even while in is blocked.
func interruptible(ctx context.Context, in io.Reader) io.ReadCloser {
	reader, writer := io.Pipe()
	context.AfterFunc(ctx, func() { writer.CloseWithError(ctx.Err()) })
	go func() {
		_, err := io.Copy(writer, in)
		writer.CloseWithError(err)
	}()
	return reader
}

// finishCheck prints a report, and returns the error that gives its result's exit status.
func finishCheck(c *cli.Console, report *checker.Report, asJSON bool) error {
	err := printReport(c, report, asJSON)
	switch {
	case err != nil && !errors.Is(err, syscall.EPIPE):
		return &cli.StatusError{Status: cli.ExitUsage, Err: err}
	case report.Result == checker.Fail:
		return cli.ErrLogged
	case report.Result == checker.Undecided:
		return &cli.StatusError{Status: exitUndecided, Err: errors.New("the history is undecided")}
	}
	return nil
}

func printReport(c *cli.Console, report *checker.Report, asJSON bool) error {
	if !asJSON {
		return report.WriteText(c.Out)
	}
	text, err := cli.EncodeJSON(report)
	if err == nil {
		_, err = fmt.Fprintln(c.Out, text)
	}
	return err
}
