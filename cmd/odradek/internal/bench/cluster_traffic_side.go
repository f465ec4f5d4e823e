package bench

import (
	"context"
	"crypto/tls"
	"fmt"
	"math"
	"slices"
	"strings"
	"syscall"
	"time"

	"odradek/core/base/units"
	"odradek/jepsen/live"
	"odradek/jepsen/measure"
	"odradek/jepsen/process"
	"odradek/netio/wait"
)

// segmentLagMax exceeds the time for which a running node keeps batches out of their segments.
const segmentLagMax = 2 * time.Second

// trafficSide is one broker's part of a row.
type trafficSide struct {
	name string
	load *trafficLoad
	// starts are the offsets of the first records that the measured turns write or read.
	starts []int64
	turns  []trafficTurn
	// loadedBytes counts the record bytes of all turns, including the warm-up.
	loadedBytes int64

	// These figures are set by conclude. limit and deferred are CPU seconds per GiB, or NaN.
	limit, deferred        float64
	batchBytes, peakMemory units.ByteSize
}

// trafficTurn is the result of one turn.
type trafficTurn struct {
	moved   tally
	elapsed time.Duration
	// cpu is the CPU time of all nodes. compiler is the part of it that a JVM spent compiling, and
	// background the part that was used during the other brokers' turns.
	cpu, compiler, background time.Duration
	fullISR                   bool
}

func (t trafficTurn) String() string {
	text := fmt.Sprintf("%.2f CPU s/GiB at %.0f MiB/s", t.cpuSecondsPerGiB(), t.mibPerSecond())
	if t.compiler > 0 {
		text += fmt.Sprintf(", %.0f%% of it compiling", t.compilerPercent())
	}
	return text
}

func (t trafficTurn) cpuSecondsPerGiB() float64 { return perGiB(t.cpu.Seconds(), t.moved.bytes) }

func (t trafficTurn) backgroundPerGiB() float64 {
	return perGiB(t.background.Seconds(), t.moved.bytes)
}

func (t trafficTurn) mibPerSecond() float64 { return mibPerSecond(t.moved.bytes, t.elapsed) }

func (t trafficTurn) compilerPercent() float64 { return 100 * float64(t.compiler) / float64(t.cpu) }

func perGiB(seconds float64, bytes int64) float64 { return seconds / (float64(bytes) / (1 << 30)) }

// turn runs the load for a length of time. Its CPU time also covers the settle time after that, but
// not the checks.
func (s *trafficSide) turn(ctx context.Context,
	length, settle time.Duration) (turn trafficTurn, err error) {
	c := s.load.cluster
	compiled := c.compilerTime()
	turn.cpu, err = c.cpuDuring(func() (err error) {
		began := time.Now()
		turn.moved, err = s.load.run(ctx, length)
		turn.elapsed = time.Since(began)
		if err == nil && !wait.Sleep(ctx, settle) {
			return ctx.Err()
		}
		return err
	})
	if err != nil {
		return turn, err
	}
	turn.compiler = max(c.compilerTime()-compiled, 0)
	turn.fullISR = c.checkISR(ctx, s.load.row.topic()) == nil
	s.loadedBytes += turn.moved.bytes
	return turn, s.load.verify(ctx)
}

// compilerTime returns the CPU time of the compiler threads of nodes that are JVMs. It decreases
// when such a thread exits.
func (c *localCluster) compilerTime() (total time.Duration) {
	for _, node := range c.nodes {
		used, _ := process.ThreadCPUTime(node.PID(), "CompilerThre") // some kernels do not report it
		total += used
	}
	return total
}

// warmUp runs turns of the given length, which are not measured, for a total time.
func (s *trafficSide) warmUp(ctx context.Context, total, length time.Duration) error {
	c := s.load.cluster
	for loaded := time.Duration(0); loaded < total; {
		turn, err := s.turn(ctx, length, 0)
		if err != nil {
			return err
		}
		loaded += turn.elapsed
		c.run.progress("%s: warming up %s: %v", s.load.row.name, s.name, turn)
	}
	s.starts = s.load.ends
	if s.load.row.clients == consumerOnly {
		s.starts = s.load.backlogStarts
	}
	return c.eachNode(func(node *live.Process) error { return process.ResetPeak(node.PID()) })
}

// measure runs a turn and keeps its result.
func (s *trafficSide) measure(ctx context.Context, length, settle time.Duration) error {
	phase := fmt.Sprint(s.load.row.name, "-", len(s.turns)+1)
	return s.load.cluster.profiled(ctx, phase, func() error {
		turn, err := s.turn(ctx, length, settle)
		if err != nil {
			return fmt.Errorf("%s: %w", s.name, err)
		}
		s.turns = append(s.turns, turn)
		return nil
	})
}

// conclude determines the figures that cover all turns. With shutDown, it stops the only node.
func (s *trafficSide) conclude(ctx context.Context, shutDown bool) (err error) {
	c := s.load.cluster
	if _, s.peakMemory, err = c.memory(); err != nil {
		return err
	}
	s.deferred = math.NaN()
	if shutDown {
		used, err := c.shutdownTime(ctx)
		if err != nil {
			return err
		}
		s.deferred = perGiB(used.Seconds(), s.loadedBytes)
	}
	sample, err := s.load.sampleBatches(s.starts)
	if !shutDown && err != nil && wait.Sleep(ctx, segmentLagMax) {
		sample, err = s.load.sampleBatches(s.starts)
	}
	if err != nil {
		return err
	}
	s.batchBytes = units.ByteSize(sample.bytes / max(sample.count, 1))
	perRecord, err := s.load.limit(sample)
	moved := s.turns[0].moved
	s.limit = perGiB(perRecord*float64(moved.records), moved.bytes)
	return err
}

// shutdownTime shuts the only node down cleanly, and returns the CPU time that this took. It
// includes all the checkpoints and syncs that were still due.
func (c *localCluster) shutdownTime(ctx context.Context) (time.Duration, error) {
	running, err := c.cpuTime()
	if err != nil {
		return 0, err
	}
	before := exitedChildrenTime()
	ctx, cancel := context.WithTimeout(ctx, c.run.timeout)
	defer cancel()
	if err := c.nodes[0].Stop(ctx); err != nil {
		return 0, c.stepError(ctx, "shut down the node", err)
	}
	return exitedChildrenTime() - before - running, nil
}

// exitedChildrenTime returns the CPU time of all child processes that have exited.
func exitedChildrenTime() time.Duration {
	var usage syscall.Rusage
	_ = syscall.Getrusage(syscall.RUSAGE_CHILDREN, &usage) // the arguments are valid
	return time.Duration(usage.Utime.Nano() + usage.Stime.Nano())
}

var trafficColumns = []string{"row", "measured", "cpu seconds per gib", "lowest", "highest",
	"cpu ratio", "limit", "times limit", "background", "deferred", "mib per second", "batch",
	"peak memory", "full isr", "compiler percent", "cipher", "file limit", "enough files"}

// cells returns a row of the table, in which the first broker is compared with this one.
func (s *trafficSide) cells(first *trafficSide, fileLimit uint64) []any {
	var costs []float64
	fullISR := true
	for _, turn := range s.turns {
		costs = append(costs, turn.cpuSecondsPerGiB())
		fullISR = fullISR && turn.fullISR
	}
	cost := measure.Median(costs)
	ratio := measure.MedianOf(first.turns, trafficTurn.cpuSecondsPerGiB) / cost
	var compiler, cipher any
	if percent := measure.MedianOf(s.turns, trafficTurn.compilerPercent); percent > 0 {
		compiler = rounded(percent, 0)
	}
	if s.load.row.tls {
		cipher = strings.TrimPrefix(tls.CipherSuiteName(uint16(s.load.suite.Load())), "TLS_")
	}
	return []any{s.load.row.name, s.name,
		rounded(cost, 3), rounded(slices.Min(costs), 3), rounded(slices.Max(costs), 3),
		rounded(ratio, 2), rounded(s.limit, 3), rounded(cost/s.limit, 1),
		rounded(measure.MedianOf(s.turns, trafficTurn.backgroundPerGiB), 3), rounded(s.deferred, 3),
		rounded(measure.MedianOf(s.turns, trafficTurn.mibPerSecond), 1),
		s.batchBytes, s.peakMemory, fullISR, compiler, cipher,
		fileLimit, fileLimit >= s.load.row.filesNeeded()}
}
