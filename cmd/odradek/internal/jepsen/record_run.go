package jepsen

import (
	"context"
	"fmt"
	"io"
	"os"
	"os/signal"
	"syscall"
	"time"

	"odradek/cmd/internal/cli"
	"odradek/cmd/odradek/internal/clierr"
	"odradek/core/base/units"
)

const (
	// statusInterval is the time between progress lines when stderr is not a terminal.
	statusInterval = 5 * time.Second
	checkTimeout   = 10 * time.Minute
	// errorAge is how long the progress line shows an error.
	errorAge = 2 * time.Second
)

// run records until interruptible is done, and then continues with the final reads and the check.
func (o *recordOptions) run(interruptible context.Context) error {
	ctx, cancel := context.WithCancel(context.WithoutCancel(interruptible))
	defer cancel()
	detach := context.AfterFunc(interruptible, cancel) // until the recording has begun
	defer detach()
	notes, err := o.openNotes(ctx)
	if err != nil {
		return err
	}
	run, err := newRecorder(ctx, o.recorderConfig)
	if err != nil {
		return err
	}
	defer run.Close()
	begun := false
	err = cli.WriteOutput(o.history, func(out io.Writer) error {
		if err := run.Begin(ctx, out); err != nil {
			return err
		}
		if begun = detach(); !begun {
			return cli.ErrInterrupted
		}
		s := &recordSession{recordOptions: o, run: run, notes: readNotes(ctx, notes)}
		s.load(interruptible)
		return s.finish(ctx)
	})
	if err == nil {
		check := checkOptions{timeout: checkTimeout, asJSON: o.asJSON}
		err = check.run(ctx, o.console, o.history)
	}
	if o.keep || (begun && err != nil) {
		fmt.Fprintf(o.console.Err, "topic %s is kept\n", o.Topic)
	} else if err := run.DeleteTopic(context.WithoutCancel(ctx)); err != nil {
		fmt.Fprintf(o.console.Err, "warning: delete topic %s: %v\n", o.Topic, err)
	}
	return err
}

// openNotes returns stdin, or what is appended to the file of --notes until ctx is done.
func (o *recordOptions) openNotes(ctx context.Context) (io.Reader, error) {
	if o.notes == "" || o.notes == "-" {
		if !o.console.InTerminal {
			return o.console.In, nil
		}
		signal.Ignore(syscall.SIGTTIN) // reading would otherwise stop a background job
		// Keep reading after Ctrl-D, or the shell would later run the notes as commands.
		return followNotes(ctx, o.console.In), nil
	}
	// Without O_NONBLOCK, opening a named pipe would wait for a writer.
	file, err := os.OpenFile(o.notes, os.O_RDONLY|os.O_CREATE|syscall.O_NONBLOCK, 0o666)
	if err != nil {
		return nil, cli.Usagef("--notes: %v", cli.FileError(err))
	}
	context.AfterFunc(ctx, func() { file.Close() })
	_, _ = file.Seek(0, io.SeekEnd) // fails for a pipe, which has no old lines
	return followNotes(ctx, file), nil
}

func readNotes(ctx context.Context, in io.Reader) <-chan string {
	notes := make(chan string)
	go func() { // exits with the input, or at the first line after ctx is done
		for text := range faultNotes(in) {
			select {
			case notes <- text:
			case <-ctx.Done():
				return
			}
		}
	}()
	return notes
}

// recordSession connects a running recording to the console.
type recordSession struct {
	*recordOptions
	run   *recorder
	notes <-chan string
	began time.Time
	// stop ends the load.
	stop context.CancelFunc
}

func (s *recordSession) load(ctx context.Context) {
	ctx, s.stop = context.WithCancel(ctx)
	defer s.stop()
	limit := "until Ctrl-C"
	if s.time > 0 {
		limit = "for " + s.time.String()
		defer time.AfterFunc(s.time, s.stop).Stop()
	}
	fmt.Fprintf(s.console.Err, "recording topic %s (%s, %s) %s; inject faults now\n", s.Topic,
		units.Plural(int64(s.Partitions), "partition"), units.Plural(int64(s.run.Replicas), "replica"),
		limit)
	if s.typesNotes() {
		fmt.Fprintln(s.console.Err,
			`type a line to describe a fault, and "heal" when it ends; an empty line shows the progress`)
	}
	s.began = time.Now()
	showsProgress := !s.typesNotes() // it would break up the typed text
	s.attend(showsProgress, func() { s.run.Load(ctx) })
}

func (s *recordSession) finish(ctx context.Context) (err error) {
	fmt.Fprintf(s.console.Err, "making the final reads; the cluster has %v to recover\n", s.FinalWait)
	s.attend(true, func() { err = s.run.Finish(ctx) })
	if err != nil {
		return fmt.Errorf("write the history: %w", err)
	}
	fmt.Fprintf(s.console.Err, "wrote the history to %s: %s\n", s.history, s.counts())
	return nil
}

func (o *recordOptions) typesNotes() bool {
	return (o.notes == "" || o.notes == "-") && o.console.InTerminal
}

// attend records notes, flushes the history and shows progress while work runs.
func (s *recordSession) attend(showsProgress bool, work func()) {
	done := make(chan struct{})
	go func() {
		defer close(done)
		work()
	}()
	bar := cli.NewProgress(s.console)
	defer bar.Clear()
	if s.typesNotes() {
		bar.Disable() // it would overwrite the typed text
	}
	redraws, lines := time.Tick(cli.ProgressInterval), time.Tick(statusInterval)
	for {
		select {
		case <-done:
			return
		case text := <-s.notes:
			bar.Clear()
			fmt.Fprintln(s.console.Err, s.note(text))
		case <-redraws:
			if s.run.Flush() != nil {
				s.stop() // Finish returns the error
			}
			bar.Show(func() string { return fmt.Sprintf("%.79s", s.status()) })
		case <-lines:
			if showsProgress && !bar.Enabled() {
				fmt.Fprintln(s.console.Err, s.status())
			}
		}
	}
}

// note records a line of the notes, and returns the reply.
func (s *recordSession) note(text string) string {
	if text == "" {
		return s.status()
	}
	if err := s.run.Note(text); err != nil {
		return fmt.Sprintf("%v: %v", s.elapsed(), err)
	}
	return fmt.Sprintf("%v: noted %q", s.elapsed(), text)
}

func (s *recordSession) elapsed() time.Duration { return time.Since(s.began).Round(time.Second) }

func (s *recordSession) counts() string {
	status := s.run.Status()
	return fmt.Sprintf("%d acknowledged, %d failed, %d unknown", status.Acknowledged, status.Failed,
		status.Unknown)
}

func (s *recordSession) status() string {
	line := fmt.Sprintf("%v: %s", s.elapsed(), s.counts())
	if status := s.run.Status(); status.LastError != nil && time.Since(status.ErrorTime) < errorAge {
		line += fmt.Sprintf("; %v", clierr.RootCause(status.LastError))
	}
	return line
}
