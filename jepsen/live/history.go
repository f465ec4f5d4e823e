package live

import (
	"context"
	"errors"
	"fmt"
	"io"
	"iter"
	"os"
	"path/filepath"
	"time"

	"odradek/jepsen/check"
	"odradek/jepsen/history"
	"odradek/jepsen/history/checker"
)

// salvageTimeout limits the final reads of a run that has failed or was interrupted, in addition to
// the startup time of foreign brokers.
const salvageTimeout = 20 * time.Second

// fault records the start of a fault on some brokers.
func (r *recorder) fault(kind string, victims ...*Process) {
	r.mutex.Lock()
	defer r.mutex.Unlock()
	for _, p := range victims {
		id := int64(len(r.faults) + 1)
		r.active = append(r.active, id)
		r.annotate(history.Event{Type: history.Fault, ID: id, Process: p.name(),
			Text: kind + " " + p.name()})
	}
}

// healed records the end of all faults.
func (r *recorder) healed() {
	r.mutex.Lock()
	defer r.mutex.Unlock()
	for _, id := range r.active {
		r.annotate(history.Event{Type: history.Heal, ID: id})
	}
	r.active = nil
}

// annotate adds an event after the latest call or return. The caller holds the mutex.
func (r *recorder) annotate(e history.Event) {
	r.tick()
	e.Time = r.times[r.events-1]
	r.faults = append(r.faults, history.Numbered{At: r.events, Event: e})
}

// export yields the history of the logs.
func (r *recorder) export() iter.Seq[history.Event] {
	conversion := history.Conversion{
		Time:         func(e check.Event) time.Duration { return r.times[max(e-1, 0)] },
		Extra:        r.faults,
		Transactions: &r.transacted,
	}
	return func(yield func(history.Event) bool) {
		r.mutex.Lock()
		defer r.mutex.Unlock()
		conversion.Events(&r.history)(yield)
	}
}

// writeHistory does nothing if out is nil. failure is why the run ended early, or nil.
func (r *killRun) writeHistory(out io.Writer, failure error) error {
	if out == nil {
		return nil
	}
	r.checking("writing the history")
	w := history.NewWriter(out, fmt.Sprintf("jepsen kill of %s, nodes=%d, seed %d",
		filepath.Base(r.Binary), len(r.cluster.processes), r.Seed))
	for event := range r.recorder.export() {
		w.Write(event)
	}
	if failure != nil {
		w.Write(history.Event{Type: history.Incomplete, Text: "the run ended early: " + failure.Error()})
	}
	if err := w.Close(); err != nil {
		return fmt.Errorf("write the history: %v", err) // a closed pipe must not count as success
	}
	return nil
}

// salvage tries to make the final reads of a run that has ended early, which may prove a loss.
func (r *killRun) salvage(ctx context.Context) {
	ctx, cancel := context.WithTimeout(context.WithoutCancel(ctx), salvageTimeout+2*r.slowStart)
	defer cancel()
	r.recorder.fault("kill", r.cluster.processes...)
	if r.cluster.restart(ctx) == nil {
		r.recorder.healed()
		_ = r.scan(ctx) // the history is incomplete either way
	}
}

// abandon ends a run that has failed with err, and returns the error of Kill.Run.
func (r *killRun) abandon(err error) error {
	err = errors.Join(err, r.cluster.close())
	return errors.Join(err, r.writeHistory(r.History, err))
}

func (r *killRun) checking(step string) {
	if r.Checking != nil {
		r.Checking(step)
	}
}

// search adds the verdict of `odradek jepsen check` to the result. That cites lines, so a run that
// does not pass keeps its history in its directory.
func (r *killRun) search(ctx context.Context) error {
	report, err := r.recorder.checkHistory(ctx, checker.Options{Progress: r.Checking})
	if err != nil {
		return fmt.Errorf("check the history: %w", err)
	}
	if err := ctx.Err(); err != nil {
		return err
	}
	r.result.addReport(report)
	if r.result.Verdict.Result == check.Pass {
		return nil
	}
	file, err := os.Create(filepath.Join(r.Dir, "history.jsonl"))
	if err != nil {
		return err
	}
	return errors.Join(r.writeHistory(file, nil), file.Close())
}

func (k *Killed) addReport(report *checker.Report) {
	k.Searched = report.Searched
	switch report.Linearizable {
	case checker.Pass:
		k.Linearizable = check.Pass
	case checker.Fail:
		k.Linearizable = check.Fail
	default:
		k.Linearizable = check.Undecided
	}
	verdict := check.Verdict{Open: report.Undecided}
	for _, a := range report.Anomalies {
		verdict.Violations = append(verdict.Violations, check.Violation{Check: a.Name,
			Sentence: a.Partition + ": " + a.Message, About: a.Partition, Came: a.Message})
	}
	k.Verdict.Add(verdict)
}
