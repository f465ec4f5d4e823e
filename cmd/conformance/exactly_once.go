package main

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

	"odradek/jepsen/live"
)

// The long check of this file, and its two applications.
const (
	exactlyOnceName = "exactly-once"
	connectName     = "connect"
	streamsName     = "streams"
)

const (
	// stepTime is how often a run feeds, reads and looks after its processes.
	stepTime = 100 * time.Millisecond
	// lineTime is the time from one line of the input to the next.
	lineTime = 50 * time.Millisecond
	// killPauseMin and killPauseMax bound the time from one kill to the next.
	killPauseMin, killPauseMax = 2 * time.Second, 4 * time.Second
	// nodeDownMax is how long a killed node stays away at most: sometimes it is back before others
	// lead its partitions, and sometimes after.
	nodeDownMax = 2 * time.Second
	// taskCheckTime is after how long without a line the worker is asked if its task has failed.
	taskCheckTime = 20 * time.Second
	// stallTime is how long an application may commit nothing, and how long it may take to catch
	// up. A start and a transaction's time-out together take a fraction of it.
	stallTime = 2 * time.Minute
	// progressTime is how often progress is printed.
	progressTime = 30 * time.Second
)

// exactlyOnceRun is a run of the long check exactly-once. One goroutine does all of it.
//
//	input.txt -> Connect -> lines -> Streams -> words -> Streams, store -> counts
//	                          `-----------> wordJudge <----------------------'
type exactlyOnceRun struct {
	suite *suite
	// dir has the input, and the data and logs of all processes.
	dir       string
	nodes     []*live.Process
	nodeKills int

	connect, streams *application
	worker           connectWorker

	input wordInput
	file  *os.File
	// inputEnded is set when the last line is written.
	inputEnded bool

	// follower reads with read_committed all through the run, for judge.
	follower *kgo.Client
	judge    *wordJudge
	// newest is when the newest committed record of each topic was written.
	newest map[string]time.Time

	began, lastProgress, lastTaskCheck time.Time
}

// exactlyOnce runs the check. What a run that fails has written stays.
func (s *suite) exactlyOnce(ctx context.Context, w wishes) (err error) {
	if s.java, err = s.prepareJava(ctx, w.classPath); err != nil {
		return err
	}
	if s.keep != "" {
		if err := os.MkdirAll(s.keep, 0o755); err != nil {
			return err
		}
	}
	dir, err := os.MkdirTemp(s.keep, "odradek-exactly-once-")
	if err != nil {
		return err
	}
	r := &exactlyOnceRun{suite: s, newest: map[string]time.Time{}, began: time.Now()}
	r.judge = newWordJudge(&r.input)
	if r.dir, err = filepath.Abs(dir); err != nil {
		return err
	}
	r.say("data and logs are in %s", r.dir)
	if err := errors.Join(r.run(ctx, w), r.close()); err != nil {
		r.sayProgress()
		return fmt.Errorf("%s: %w; data and logs stay in %s", exactlyOnceName, err, r.dir)
	}
	fmt.Fprintf(s.out, "pass  %s\n", exactlyOnceName)
	if s.keep != "" {
		return nil
	}
	return os.RemoveAll(r.dir)
}

func (r *exactlyOnceRun) run(ctx context.Context, w wishes) error {
	if err := r.startCluster(ctx); err != nil {
		return err
	}
	if err := r.prepare(ctx, w.atLeastOnce); err != nil {
		return err
	}
	if err := r.startApplications(ctx); err != nil {
		return err
	}
	r.say("both applications have committed; killing processes for %v", w.time)
	for end := time.Now().Add(w.time); time.Now().Before(end); {
		next := time.Now().Add(killPauseMin + rand.N(killPauseMax-killPauseMin))
		if err := r.killOne(ctx); err != nil {
			return err
		}
		if err := r.pause(ctx, time.Until(next)); err != nil {
			return err
		}
	}
	r.say("stopped killing processes")
	r.sayProgress()
	ends, err := r.catchUp(ctx)
	if err != nil {
		return err
	}
	r.say("caught up; kill -9: nodes %d, %d of %s, %d of %s; unprompted exits: %s %d, %s %d",
		r.nodeKills, r.connect.kills, connectName, r.streams.kills, streamsName,
		connectName, r.connect.failures, streamsName, r.streams.failures)
	if err := r.verify(ctx, ends); err != nil {
		return err
	}
	return enoughKills(r.nodeKills, r.connect.kills, r.streams.kills)
}

// enoughKills fails a run in which something was killed less than twice. An application is killed
// only when it has committed since its start, so its second kill shows progress between kills.
func enoughKills(node, connect, streams int) error {
	if min(node, connect, streams) < 2 {
		return errors.New("some processes were not killed twice, so the run shows no progress between " +
			"kills; increase -time")
	}
	return nil
}

// killOne kills a node, or an application that has committed since its start, and starts it again.
func (r *exactlyOnceRun) killOne(ctx context.Context) error {
	var ready []*application
	for _, a := range r.applications() {
		if r.hasCommitted(a) {
			ready = append(ready, a)
		}
	}
	if drawn := rand.IntN(len(ready) + 1); drawn < len(ready) {
		ready[drawn].kill()
		ready[drawn].kills++
		return ready[drawn].start()
	}
	node := r.nodes[rand.IntN(len(r.nodes))]
	node.Kill()
	r.nodeKills++
	if err := r.pause(ctx, rand.N(nodeDownMax)); err != nil {
		return err
	}
	_, err := node.Start(ctx)
	return err
}

// catchUp ends the input, waits until all of it is in the output and no transaction is open, and
// returns the end offsets.
func (r *exactlyOnceRun) catchUp(ctx context.Context) (ends kadm.ListedOffsets, err error) {
	ctx, cancel := context.WithTimeout(ctx, stallTime)
	defer cancel()
	// A process that was started last shows only now whether it goes on at the right place.
	if err := r.until(ctx, r.bothCommitted); err != nil {
		return nil, err
	}
	r.inputEnded = true
	if _, err := r.file.WriteString(r.input.addLast() + "\n"); err != nil {
		return nil, err
	}
	if err := r.until(ctx, r.judge.missing); err != nil {
		return nil, err
	}
	// A count that is one too high may be in the transaction after the one that completes them.
	if err := r.pause(ctx, killPauseMax); err != nil {
		return nil, err
	}
	err = r.until(ctx, func() (err error) {
		ends, err = r.stableEnds(ctx)
		return err
	})
	return ends, err
}

// applications are Connect and Streams, in the order in which the input passes them.
func (r *exactlyOnceRun) applications() []*application {
	return []*application{r.connect, r.streams}
}

// hasCommitted reports whether the follower has read a record of an application's present process.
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

// until takes steps until a condition returns no error.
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

// pause takes steps for a time.
func (r *exactlyOnceRun) pause(ctx context.Context, d time.Duration) error {
	for end := time.Now().Add(d); time.Now().Before(end); {
		if err := r.step(ctx); err != nil {
			return err
		}
	}
	return nil
}

// step waits for stepTime, writes the lines that are due, judges what has been committed, and
// looks after the processes.
func (r *exactlyOnceRun) step(ctx context.Context) error {
	select {
	case <-ctx.Done():
		return ctx.Err()
	case <-time.After(stepTime):
	}
	for !r.inputEnded && len(r.input.lines) < int(time.Since(r.began)/lineTime) {
		if _, err := r.file.WriteString(r.input.addRandom() + "\n"); err != nil {
			return err
		}
	}
	if err := r.follow(); err != nil {
		return err
	}
	if time.Since(r.lastProgress) >= progressTime {
		r.sayProgress()
	}
	for _, node := range r.nodes {
		if err := node.Ended(); err != nil {
			return fmt.Errorf("node %d: %w", node.Self.ID, err)
		}
	}
	return r.supervise(ctx)
}

// supervise starts again what has given up, as an operator would, and counts that. It fails when
// an application commits nothing for long.
func (r *exactlyOnceRun) supervise(ctx context.Context) error {
	for _, a := range r.applications() {
		last, ever := r.newest[a.topic]
		if ever && time.Since(last) > stallTime {
			return fmt.Errorf("%s has committed nothing for %v", a.name, stallTime)
		}
		if !a.ended() {
			continue
		}
		if !ever {
			return fmt.Errorf("%s exited before its first commit: see %s", a.name, a.logFile())
		}
		a.failures++
		r.say("%s exited unexpectedly; restarting it", a.name)
		if err := a.start(); err != nil {
			return err
		}
	}
	if time.Since(r.newest[r.connect.topic]) < taskCheckTime ||
		time.Since(r.lastTaskCheck) < taskCheckTime {
		return nil
	}
	r.lastTaskCheck = time.Now()
	// A worker that starts does not answer. One that never does is found by stallTime.
	if reason, err := r.worker.restartFailed(ctx); err == nil && reason != "" {
		r.connect.failures++
		r.say("%s: %s; restarting it", connectName, reason)
	}
	return nil
}

func (r *exactlyOnceRun) sayProgress() {
	if r.follower == nil {
		return
	}
	r.lastProgress = time.Now()
	r.say("lines %d of %d, counts %d of %d; kills: nodes %d, %s %d, %s %d",
		r.judge.lines, len(r.input.lines), r.judge.counts, r.input.words,
		r.nodeKills, connectName, r.connect.kills, streamsName, r.streams.kills)
}

// say prints a line with the time since the start.
func (r *exactlyOnceRun) say(format string, arguments ...any) {
	fmt.Fprintf(r.suite.out, "%7v  %s\n", time.Since(r.began).Round(time.Second),
		fmt.Sprintf(format, arguments...))
}
