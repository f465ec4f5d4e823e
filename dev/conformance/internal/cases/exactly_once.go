package cases

import (
	"context"
	"errors"
	"fmt"
	"math/rand/v2"
	"os"
	"path/filepath"
	"time"

	"github.com/twmb/franz-go/pkg/kadm"
	"github.com/twmb/franz-go/pkg/kgo"

	"odradek/dev/conformance/internal/suite"
	"odradek/dev/conformance/internal/tools"
	"odradek/jepsen/live"
	"odradek/netio/wait"
)

// The two applications of the long check exactly-once, which are the values of -at-least-once.
const (
	ConnectName = "connect"
	StreamsName = "streams"
)

const (
	// stepInterval is the delay between calls of step.
	stepInterval = 100 * time.Millisecond
	// lineInterval is the time between input lines.
	lineInterval = 50 * time.Millisecond
	// killIntervalMin and killIntervalMax bound the time between kills.
	killIntervalMin, killIntervalMax = 2 * time.Second, 4 * time.Second
	// downtimeMax bounds the random time until a killed node restarts. It is chosen so that the node
	// may restart either before or after its partitions get new leaders.
	downtimeMax = 2 * time.Second
	// taskCheckInterval is how long Connect may go without a commit before supervise checks the status
	// of its task.
	taskCheckInterval = 20 * time.Second
	// stallTimeout is how long an application may go without a commit, and how long it may take to
	// catch up. It far exceeds the startup time plus the transaction timeout.
	stallTimeout = 2 * time.Minute
	// progressInterval is how often progress is printed.
	progressInterval = 30 * time.Second
)

// exactlyOnceRun is the state of runExactlyOnce. Only one goroutine uses it.
//
//	input.txt -> Connect -> lines -> Streams -> words -> Streams, store -> counts
//	                          `----------> wordChecker <---------------------'
type exactlyOnceRun struct {
	suite *suite.Suite
	// dir holds the input, and the data and logs of all processes.
	dir       string
	nodes     []*live.Process
	nodeKills int

	connect, streams *application
	worker           connectWorker

	input wordInput
	file  *os.File
	// inputEnded is set when the last line is written.
	inputEnded bool

	// consumer reads with read_committed throughout the run, and feeds checker.
	consumer *kgo.Client
	checker  *wordChecker
	// newest holds the timestamp of the latest committed record in each topic.
	newest map[string]time.Time

	started, lastProgress, lastTaskCheck time.Time
}

// runExactlyOnce runs the long check exactly-once. It needs javac and a class path with Connect and
// Streams.
//
// It runs a three-node cluster and two applications. A distributed Connect worker copies a growing
// file to a topic, and a Streams application (WordCount.java) counts its words, both with
// exactly-once semantics. For -time (default 30 minutes), one of the five processes is killed and
// restarted every 2 to 4 seconds; an application is killed only after it has committed.
// read_committed consumers during and after the run must see each line once and in order, and each
// word's count must rise in steps of 1 to its total.
//
// The kills continue after -time until the nodes and each application have been killed twice, and
// each application has left an aborted record. The check also fails if an application commits
// nothing for two minutes. Applications that exit on their own are restarted and counted. Data and
// logs are kept on failure or with -keep DIR. To see the check fail, pass -at-least-once connect or
// -at-least-once streams, which runs that application without transactions.
func runExactlyOnce(ctx context.Context, s *suite.Suite, o LongOptions) (err error) {
	if s.Java, err = tools.FindJava(ctx, s.Dir, o.ClassPath); err != nil {
		return err
	}
	if s.Keep != "" {
		if err := os.MkdirAll(s.Keep, 0o755); err != nil {
			return err
		}
	}
	dir, err := os.MkdirTemp(s.Keep, "odradek-exactly-once-")
	if err != nil {
		return err
	}
	r := &exactlyOnceRun{suite: s, newest: map[string]time.Time{}, started: time.Now()}
	r.checker = newWordChecker(&r.input)
	if r.dir, err = filepath.Abs(dir); err != nil {
		return err
	}
	r.logf("data and logs are in %s", r.dir)
	if err := errors.Join(r.run(ctx, o), r.close()); err != nil {
		r.logProgress()
		return fmt.Errorf("%s: %w; data and logs stay in %s", ExactlyOnce, err, r.dir)
	}
	fmt.Fprintf(s.Out, "pass  %s\n", ExactlyOnce)
	if s.Keep != "" {
		return nil
	}
	return os.RemoveAll(r.dir)
}

// overtimeMax is how long the kills continue after their duration, until killedEnough.
const overtimeMax = 10 * time.Minute

func (r *exactlyOnceRun) run(ctx context.Context, o LongOptions) error {
	if err := r.startCluster(ctx); err != nil {
		return err
	}
	if err := r.prepare(ctx, o.AtLeastOnce); err != nil {
		return err
	}
	if err := r.startApplications(ctx); err != nil {
		return err
	}
	r.logf("both applications have committed; killing processes for at least %v", o.Duration)
	for end := time.Now().Add(o.Duration); time.Now().Before(end) || !r.killedEnough(); {
		if time.Since(end) > overtimeMax {
			return errors.New("inconclusive: too few kills or aborted transactions")
		}
		next := time.Now().Add(killIntervalMin + rand.N(killIntervalMax-killIntervalMin))
		if err := r.killOne(ctx); err != nil {
			return err
		}
		if err := r.pause(ctx, time.Until(next)); err != nil {
			return err
		}
	}
	r.logf("stopped killing processes")
	r.logProgress()
	ends, err := r.catchUp(ctx)
	if err != nil {
		return err
	}
	r.logf("caught up; kill -9: nodes %d, %d of %s, %d of %s; unprompted exits: %s %d, %s %d",
		r.nodeKills, r.connect.kills, ConnectName, r.streams.kills, StreamsName,
		ConnectName, r.connect.failures, StreamsName, r.streams.failures)
	return r.verify(ctx, ends)
}

// killedEnough reports whether the nodes and each application were killed at least twice, and a
// transaction of each application was aborted. An application is killed only after it has
// committed, so a second kill proves progress between kills.
func (r *exactlyOnceRun) killedEnough() bool {
	killedTwice := min(r.nodeKills, r.connect.kills, r.streams.kills) >= 2
	return killedTwice && r.connect.aborted && r.streams.aborted
}

// killOne kills and restarts a node, or an application that has committed since it started.
func (r *exactlyOnceRun) killOne(ctx context.Context) error {
	var ready []*application
	for _, a := range r.applications() {
		if r.hasCommitted(a) {
			ready = append(ready, a)
		}
	}
	if pick := rand.IntN(len(ready) + 1); pick < len(ready) {
		ready[pick].process.Kill()
		ready[pick].kills++
		return ready[pick].start()
	}
	node := r.nodes[rand.IntN(len(r.nodes))]
	node.Kill()
	r.nodeKills++
	if err := r.pause(ctx, rand.N(downtimeMax)); err != nil {
		return err
	}
	_, err := node.Start(ctx)
	return err
}

// catchUp ends the input, waits until all of it is in the output and no transaction is open, and
// returns the end offsets.
func (r *exactlyOnceRun) catchUp(ctx context.Context) (ends kadm.ListedOffsets, err error) {
	ctx, cancel := context.WithTimeout(ctx, stallTimeout)
	defer cancel()
	// Wait for the last restarted application to commit, so that its resume position is checked too.
	if err := r.until(ctx, r.bothCommitted); err != nil {
		return nil, err
	}
	r.inputEnded = true
	if _, err := r.file.WriteString(r.input.addLast() + "\n"); err != nil {
		return nil, err
	}
	if err := r.until(ctx, r.checker.missing); err != nil {
		return nil, err
	}
	// Keep checking for a while. The output is complete, but a duplicate count could still arrive in
	// the next transaction.
	if err := r.pause(ctx, killIntervalMax); err != nil {
		return nil, err
	}
	err = r.until(ctx, func() (err error) {
		ends, err = r.stableEnds(ctx)
		return err
	})
	return ends, err
}

// applications returns Connect and Streams, in pipeline order.
func (r *exactlyOnceRun) applications() []*application {
	return []*application{r.connect, r.streams}
}

// hasCommitted reports whether the consumer has read a record from the application's current
// process.
func (r *exactlyOnceRun) hasCommitted(a *application) bool {
	return r.newest[a.topic].After(a.started)
}

func (r *exactlyOnceRun) bothCommitted() error {
	for _, a := range r.applications() {
		if !r.hasCommitted(a) {
			return fmt.Errorf("%s has committed nothing since its start", a.name)
		}
	}
	return nil
}

// until calls step until condition returns nil.
func (r *exactlyOnceRun) until(ctx context.Context, condition func() error) error {
	for {
		unmet := condition()
		if unmet == nil {
			return nil
		}
		if err := r.step(ctx); err != nil {
			if ctx.Err() != nil {
				err = fmt.Errorf("%w: %w", err, unmet)
			}
			return err
		}
	}
}

// pause calls step for the duration d.
func (r *exactlyOnceRun) pause(ctx context.Context, d time.Duration) error {
	for end := time.Now().Add(d); time.Now().Before(end); {
		if err := r.step(ctx); err != nil {
			return err
		}
	}
	return nil
}

// step sleeps for stepInterval, writes the input lines that are due, checks the newly committed
// records and supervises the processes.
func (r *exactlyOnceRun) step(ctx context.Context) error {
	if !wait.Sleep(ctx, stepInterval) {
		return ctx.Err()
	}
	for !r.inputEnded && len(r.input.lines) < int(time.Since(r.started)/lineInterval) {
		if _, err := r.file.WriteString(r.input.addRandom() + "\n"); err != nil {
			return err
		}
	}
	if err := r.consume(); err != nil {
		return err
	}
	if time.Since(r.lastProgress) >= progressInterval {
		r.logProgress()
	}
	for _, node := range r.nodes {
		if err := node.Ended(); err != nil {
			return fmt.Errorf("node %d: %w", node.Self.ID, err)
		}
	}
	return r.supervise(ctx)
}

// supervise restarts and counts failed applications and tasks, as an operator would. It fails if an
// application commits nothing for stallTimeout.
func (r *exactlyOnceRun) supervise(ctx context.Context) error {
	for _, a := range r.applications() {
		last, ever := r.newest[a.topic]
		if ever && time.Since(last) > stallTimeout {
			return fmt.Errorf("%s has committed nothing for %v", a.name, stallTimeout)
		}
		if a.process.Err() == nil {
			continue
		}
		if !ever {
			return fmt.Errorf("%s exited before its first commit: see %s", a.name, a.logFile())
		}
		a.failures++
		r.logf("%s exited unexpectedly; restarting it", a.name)
		if err := a.start(); err != nil {
			return err
		}
	}
	if time.Since(r.newest[r.connect.topic]) < taskCheckInterval ||
		time.Since(r.lastTaskCheck) < taskCheckInterval {
		return nil
	}
	r.lastTaskCheck = time.Now()
	// Ignore errors, because a worker does not respond during startup. stallTimeout detects a worker
	// that never responds.
	if reason, err := r.worker.restartFailed(ctx); err == nil && reason != "" {
		r.connect.failures++
		r.logf("%s: %s; restarting it", ConnectName, reason)
	}
	return nil
}

func (r *exactlyOnceRun) logProgress() {
	if r.consumer == nil {
		return
	}
	r.lastProgress = time.Now()
	r.logf("lines %d of %d, counts %d of %d; kills: nodes %d, %s %d, %s %d",
		r.checker.lines, len(r.input.lines), r.checker.counts, r.input.words,
		r.nodeKills, ConnectName, r.connect.kills, StreamsName, r.streams.kills)
}

// logf prints a line with the time since the start.
func (r *exactlyOnceRun) logf(format string, arguments ...any) {
	fmt.Fprintf(r.suite.Out, "%7v  %s\n", time.Since(r.started).Round(time.Second),
		fmt.Sprintf(format, arguments...))
}
