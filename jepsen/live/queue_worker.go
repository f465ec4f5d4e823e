package live

import (
	"context"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"syscall"
	"time"
)

// jobScript processes a job. On success it appends the job to the ledger, whose path is $0.
const jobScript = `read -r kind number
case $kind in
poison) exit 1 ;;
invalid) exit 65 ;;
flaky) [ "$ODRADEK_DELIVERY_COUNT" -gt 1 ] || exit 1 ;;
slow) sleep 0.3 ;;
long) sleep 3 ;;
esac
echo "$ODRADEK_PARTITION $ODRADEK_OFFSET $kind $number" >>"$0"`

const ledgerFile = "succeeded.txt"

// jobValue returns the value of the nth job, which determines what jobScript does.
func jobValue(n int) []byte {
	kind := "plain"
	switch {
	case n%199 == 0:
		kind = "long"
	case n%47 == 0:
		kind = "invalid"
	case n%31 == 0:
		kind = "poison"
	case n%11 == 0:
		kind = "flaky"
	case n%7 == 0:
		kind = "slow"
	}
	return fmt.Appendf(nil, "%s %d", kind, n)
}

func alwaysFails(value string) bool {
	return strings.HasPrefix(value, "poison ") || strings.HasPrefix(value, "invalid ")
}

// workerProcess is a running odradek queues work.
type workerProcess struct {
	command *exec.Cmd
	log     string
	// exited is closed when the process has exited.
	exited chan struct{}
}

// startWorker adds a worker and waits until it has connected. From then on it must survive any
// broker failure.
func (r *queueRun) startWorker(ctx context.Context) error {
	base := filepath.Join(r.Dir, fmt.Sprint("worker-", 1+len(r.workers)+r.result.WorkerKills))
	events, err := os.Create(base + ".json")
	if err != nil {
		return err
	}
	defer events.Close()
	log, err := os.Create(base + ".log")
	if err != nil {
		return err
	}
	defer log.Close()
	w := &workerProcess{log: log.Name(), exited: make(chan struct{}),
		command: r.command(context.WithoutCancel(ctx), "work", "--json", "--concurrency", "8",
			"--reject-status", "65", "--", "sh", "-c", jobScript, filepath.Join(r.Dir, ledgerFile))}
	w.command.Stdout, w.command.Stderr = events, log
	if err := w.command.Start(); err != nil {
		return err
	}
	go func() { // exits with the process
		_ = w.command.Wait() // stop reads the status
		close(w.exited)
	}()
	r.workers = append(r.workers, w)
	return until(ctx, "a worker has started", func(context.Context) bool {
		info, err := log.Stat()
		return err == nil && info.Size() > 0
	})
}

// stop signals the worker and waits for it. It fails if the worker had already exited, or does not
// exit cleanly on SIGTERM.
func (w *workerProcess) stop(signal syscall.Signal) error {
	if err := w.command.Process.Signal(signal); err != nil {
		return fmt.Errorf("a worker exited unexpectedly; see %s", w.log)
	}
	select {
	case <-w.exited:
	case <-time.After(stepTimeout):
		return fmt.Errorf("a worker did not stop; see %s", w.log)
	}
	if state := w.command.ProcessState; signal == syscall.SIGTERM && !state.Success() {
		return fmt.Errorf("a worker stopped with %v; see %s", state, w.log)
	}
	return nil
}
