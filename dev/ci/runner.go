package main

import (
	"context"
	"errors"
	"fmt"
	"io"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"sync"
	"syscall"
	"time"
)

// stopTimeout is how long a target may take to exit after a signal.
const stopTimeout = 5 * time.Second

var errTimedOut = errors.New("the target has reached its time limit")

// runner runs targets. It prints each one's output in one piece, and saves the results after each,
// so that an interrupted run can be continued.
type runner struct {
	dir     string
	timeout time.Duration
	// foregroundEnded is closed when the foreground sequence has ended.
	foregroundEnded chan struct{}

	mutex sync.Mutex // guards the fields below
	all   []*target
	out   io.Writer
}

// run runs the selected targets. The failure of a target is not an error.
func (r *runner) run(ctx context.Context, selected []*target) error {
	if len(selected) == 0 {
		return nil
	}
	lock, err := r.lock()
	if err != nil {
		return err
	}
	defer lock.Close()

	var foreground, background []*target
	for _, t := range selected {
		*t = target{Name: t.Name, Packages: t.Packages, Background: t.Background, Status: notRun,
			BudgetSeconds: t.BudgetSeconds}
		if t.Background {
			background = append(background, t)
		} else {
			foreground = append(foreground, t)
		}
	}
	// A run that is killed during the build must not leave the earlier results behind.
	if err := saveResults(r.dir, r.all); err != nil {
		return err
	}
	// The binary is built once, because it must not be replaced while another target runs it.
	binary := &target{Name: "binary"}
	if err := r.runTarget(ctx, binary); err != nil || binary.Status != passed {
		return err
	}
	r.foregroundEnded = make(chan struct{})
	done := make(chan error)
	go func() { done <- r.runSequence(ctx, background) }()
	err = r.runSequence(ctx, foreground)
	close(r.foregroundEnded)
	return errors.Join(err, <-done)
}

// lock excludes other runs in this checkout, with which this one would share the files in bin.
func (r *runner) lock() (*os.File, error) {
	if err := os.MkdirAll(r.dir, 0o755); err != nil {
		return nil, err
	}
	parent, err := os.Open(filepath.Dir(r.dir))
	if err != nil {
		return nil, err
	}
	if err := syscall.Flock(int(parent.Fd()), syscall.LOCK_EX|syscall.LOCK_NB); err != nil {
		parent.Close()
		return nil, fmt.Errorf("lock %s: %w; wait for the other run in this checkout", parent.Name(), err)
	}
	return parent, nil
}

func (r *runner) runSequence(ctx context.Context, targets []*target) error {
	for _, t := range targets {
		if ctx.Err() != nil {
			break
		}
		if err := r.runTarget(ctx, t); err != nil {
			return err
		}
	}
	return nil
}

func (r *runner) runTarget(ctx context.Context, t *target) error {
	log, err := os.Create(filepath.Join(r.dir, t.Name+".log"))
	if err != nil {
		return err
	}
	defer log.Close()
	r.mutex.Lock()
	fmt.Fprintf(r.out, "--- make %s: started, output in %s\n", t.Name, log.Name())
	r.mutex.Unlock()

	limited, cancel := context.WithCancelCause(ctx)
	defer cancel(nil)
	go func() {
		if r.awaitTimeout(limited, t) {
			cancel(errTimedOut)
		}
	}()
	start := time.Now()
	state, err := runGroup(limited, makeCommand(t), log)
	if err != nil {
		return err
	}
	output, err := os.ReadFile(log.Name())
	if err != nil {
		return err
	}

	r.mutex.Lock()
	defer r.mutex.Unlock()
	switch {
	case ctx.Err() != nil:
		t.Status = interrupted
	case limited.Err() != nil:
		t.Status = timedOut
	case state.Success():
		t.Status = passed
	default:
		t.Status = failed
	}
	t.Seconds = int(time.Since(start).Seconds())
	t.CPUSeconds = int((state.UserTime() + state.SystemTime()).Seconds())
	fmt.Fprintf(r.out, "%s--- make %s: %s after %d s\n", output, t.Name, t.Status, t.Seconds)
	return saveResults(r.dir, r.all)
}

// awaitTimeout waits until a target has used up its time, and returns false if ctx is done first.
// The foreground can starve a background target, whose time therefore counts only after that.
func (r *runner) awaitTimeout(ctx context.Context, t *target) bool {
	if t.Background {
		select {
		case <-r.foregroundEnded:
		case <-ctx.Done():
			return false
		}
	}
	select {
	case <-time.After(r.timeout):
		return true
	case <-ctx.Done():
		return false
	}
}

func makeCommand(t *target) []string {
	words := []string{"make", "--no-print-directory", t.Name,
		"PACKAGES=" + strings.Join(t.Packages, " ")}
	if t.Name != "binary" {
		words = append(words, "--assume-old=binary")
	}
	if t.Background {
		words = append([]string{"nice", "-n", "10"}, words...)
	}
	return words
}

// runGroup runs a command in a process group of its own, and leaves no process of it behind.
func runGroup(ctx context.Context, words []string, log *os.File) (*os.ProcessState, error) {
	command := exec.CommandContext(ctx, words[0], words[1:]...)
	command.Stdout, command.Stderr = log, log
	command.SysProcAttr = &syscall.SysProcAttr{Setpgid: true}
	command.Cancel = func() error {
		signal := syscall.SIGTERM
		if context.Cause(ctx) == errTimedOut {
			signal = syscall.SIGQUIT // Go programs print their goroutines, which shows what hangs
		}
		return syscall.Kill(-command.Process.Pid, signal)
	}
	command.WaitDelay = stopTimeout
	err := command.Run()
	if command.ProcessState == nil {
		return nil, err
	}
	_ = syscall.Kill(-command.Process.Pid, syscall.SIGKILL) // fails if the group is empty
	return command.ProcessState, nil
}
