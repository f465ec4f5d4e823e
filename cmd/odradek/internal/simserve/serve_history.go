package simserve

import (
	"cmp"
	"context"
	"fmt"
	"io"
	"os"

	"odradek/cmd/internal/cli"
	"odradek/sim/apprun"
)

// sharesHistory reports whether several seeds compete for the file of --history. Each then writes
// to a temporary file, and that of the decisive seed is copied.
func (s *serveSetup) sharesHistory() bool {
	return s.first != s.last && !cli.OutputPerSeed(s.history)
}

// startHistory begins the seed's history, if --history is set.
func (r *seedRun) startHistory() (err error) {
	switch {
	case r.history == "" || r.control:
		return nil
	case r.sharesHistory():
		r.historyFile, err = createUnnamed()
	default:
		r.historyFile, err = cli.CreateOutput(cli.OutputForSeed(r.history, r.seed))
	}
	if err != nil {
		return historyError(err)
	}
	r.capture = apprun.StartCapture(r.run.Cluster, apprun.CaptureConfig{
		Out:    r.historyFile,
		Source: fmt.Sprintf("sim serve, seed %d", r.seed),
		Fed:    r.check.Inputs,
		Abort:  func(err error) { r.abort(historyError(err)) },
	})
	return nil
}

// createUnnamed creates a file that disappears when it is closed.
func createUnnamed() (*os.File, error) {
	file, err := os.CreateTemp("", "odradek-history-")
	if err != nil {
		return nil, err
	}
	return file, os.Remove(file.Name())
}

// finishHistory makes the final reads, even after an interrupt. It returns the temporary file, if
// the history is in one.
func (r *seedRun) finishHistory(ctx context.Context) *os.File {
	if r.capture == nil {
		return nil
	}
	r.run.Quiesce("making the final reads for the history")
	err := r.capture.Finish(context.WithoutCancel(ctx))
	if err == nil && r.sharesHistory() {
		return r.historyFile
	}
	r.reportHistory(r.seed, cmp.Or(err, r.historyFile.Close()))
	return nil
}

// keepHistory copies an outcome's temporary file, if it has one.
func (c *campaign) keepHistory(o *outcome) {
	if o.history == nil {
		return
	}
	defer o.discardHistory()
	c.reportHistory(o.Report.Seed, cli.WriteOutput(c.history, func(out io.Writer) error {
		if _, err := o.history.Seek(0, io.SeekStart); err != nil {
			return err
		}
		_, err := io.Copy(out, o.history)
		return err
	}))
}

// discardHistory accepts a nil outcome.
func (o *outcome) discardHistory() {
	if o != nil && o.history != nil {
		o.history.Close()
	}
}

func (c *campaign) reportHistory(seed uint64, err error) {
	if err != nil {
		c.fail(historyError(err))
		return
	}
	path := cli.OutputForSeed(c.history, seed)
	c.out.text(fmt.Sprintf("The history of seed %d is in %s.", seed, path))
}

func historyError(err error) error { return fmt.Errorf("write the history: %w", err) }
