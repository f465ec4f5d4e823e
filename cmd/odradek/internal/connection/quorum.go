package connection

import (
	"context"
	"errors"
	"fmt"
	"sync"
	"sync/atomic"
	"syscall"
	"time"

	"github.com/spf13/cobra"
	"github.com/twmb/franz-go/pkg/kgo"

	"odradek/client/admin"
	"odradek/cmd/internal/cli"
	"odradek/cmd/odradek/internal/clierr"
)

const (
	// checkInterval is the minimum time between checks while the quorum is not known to be lost.
	checkInterval = 5 * time.Second
	// exitDelayMax is how long a command that has failed waits for the result of a check.
	exitDelayMax = 10 * time.Second
)

// StrictTimeout is the key of an annotation for commands whose exit a check must never delay,
// because probes and scripts rely on their timeouts.
const StrictTimeout = "strict timeout"

// quorumWatch checks the controller quorum when a command's requests stall or fail. It sends
// nothing while they succeed.
type quorumWatch struct {
	ctx      context.Context
	announce func(message string)
	// sentChange is set once a request that can change the cluster has been written.
	sentChange atomic.Bool
	checks     sync.WaitGroup

	mutex     sync.Mutex
	options   []kgo.Opt // nil until the command connects
	last      admin.OutageDiagnosis
	checkedAt time.Time
	checking  bool
	finished  bool
}

type watchKey struct{}

// WatchQuorum calls execute, which runs command with the given context. If the command's clients
// are held up by a lost quorum, it warns on stderr and adds the diagnosis to the command's error.
func WatchQuorum(ctx context.Context, c *cli.Console, command *cobra.Command,
	execute func(context.Context) error) error {
	isSet := func(name string) bool {
		flag := command.Flags().Lookup(name)
		return flag != nil && flag.Value.String() == "true"
	}
	watching, cancel := context.WithCancel(ctx)
	w := &quorumWatch{ctx: watching, announce: func(message string) {
		if isSet("json") && command.Flags().Lookup("log-level") != nil {
			return // stderr is a JSON log
		}
		if cli.NewProgress(c).Enabled() {
			fmt.Fprint(c.RawErr(), "\r\x1b[K") // erase any progress line
		}
		fmt.Fprintln(c.Err, message)
	}}
	defer w.checks.Wait()
	defer cancel()
	err := execute(context.WithValue(ctx, watchKey{}, w))
	if !needsDiagnosis(err) || command.Annotations[StrictTimeout] != "" {
		cancel()
	} else if admin.IsOutageSymptom(err) {
		w.suspect()
	}
	defer time.AfterFunc(exitDelayMax, cancel).Stop()
	return explain(err, w.finish(), w.sentChange.Load() && !isSet("dry-run"))
}

// needsDiagnosis reports whether a check could add anything to the message for a command's result.
func needsDiagnosis(err error) bool {
	return err != nil && !errors.Is(err, syscall.EPIPE) && !errors.Is(err, cli.ErrLogged) &&
		!errors.As(err, new(*cli.UsageError)) && !errors.As(err, new(*clierr.UnreachableError))
}

// watchOptions returns the options that connect a client to the context's watch, if there is one.
// The watch checks the cluster of the first caller.
func (k *Connector) watchOptions(ctx context.Context, seeds []string) []kgo.Opt {
	w, ok := ctx.Value(watchKey{}).(*quorumWatch)
	if !ok {
		return nil
	}
	w.mutex.Lock()
	defer w.mutex.Unlock()
	if w.options == nil {
		w.options = k.options(seeds)
	}
	return []kgo.Opt{kgo.WithHooks(&symptoms{watch: w, pending: map[requestKind]*time.Timer{}})}
}

// suspect starts a check, unless one is running, is recent or was denied.
func (w *quorumWatch) suspect() {
	w.mutex.Lock()
	defer w.mutex.Unlock()
	if w.options == nil || w.finished || w.checking || w.last.State == admin.OutageCheckDenied ||
		time.Since(w.checkedAt) < checkInterval {
		return
	}
	w.checking = true
	w.checks.Go(func() { // WatchQuorum cancels it and waits
		for w.record(admin.DiagnoseOutage(w.ctx, w.options)) {
		}
	})
}

// record announces a change of state, and reports whether to check again. Checks follow each other
// while the quorum is lost, so that this state ends as soon as there is a leader.
func (w *quorumWatch) record(d admin.OutageDiagnosis) (again bool) {
	w.mutex.Lock()
	defer w.mutex.Unlock()
	if w.ctx.Err() != nil {
		return false // a cancelled check has no result
	}
	switch wasLost := w.last.State == admin.OutageConfirmed; {
	case w.finished:
	case d.State == admin.OutageConfirmed && !wasLost:
		w.announce("warning: " + d.Summary() + "\nhint: " + d.Remedy())
	case d.State == admin.NoOutage && wasLost:
		w.announce("the controller quorum has a leader again")
	}
	w.last, w.checkedAt, w.checking = d, time.Now(), d.State == admin.OutageConfirmed && !w.finished
	return w.checking
}

// finish returns the diagnosis for a command that has ended, and waits for a check in progress.
func (w *quorumWatch) finish() admin.OutageDiagnosis {
	w.mutex.Lock()
	w.finished = true
	d := w.last
	w.mutex.Unlock()
	if d.State == admin.OutageConfirmed {
		return d
	}
	w.checks.Wait()
	return w.last
}

// explain adds to a command's error what is known about the quorum and about the command's change.
func explain(err error, d admin.OutageDiagnosis, sentChange bool) error {
	var notes []error
	if sentChange && admin.IsOutageSymptom(err) && !errors.As(err, new(*clierr.UnreachableError)) {
		notes = append(notes,
			errors.New("a change that was already sent may still be applied; check before repeating it"))
	}
	if d.State == admin.OutageConfirmed && err != nil {
		notes = append(notes, &cli.Error{Message: d.Summary(), Hint: d.Remedy()})
	} else if d.State == admin.OutageCheckDenied && admin.IsOutageSymptom(err) {
		notes = append(notes, &cli.Error{
			Message: "cannot check the controller quorum without Describe on the cluster",
			Hint:    "ask an administrator to run `odradek cluster health`"})
	}
	if notes == nil {
		return err
	}
	return errors.Join(err, errors.Join(notes...))
}
