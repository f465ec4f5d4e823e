package bench

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"math"
	"slices"
	"syscall"
	"time"

	"github.com/twmb/franz-go/pkg/kgo"

	"odradek/netio/wait"
)

// reportInterval is the time between the progress reports of a consumer.
const reportInterval = 100 * time.Millisecond

// mixedLoad is one phase of bench mixed, and owns its Java processes.
type mixedLoad struct {
	*mixedBench
	cluster *localCluster
	// name is unique, and is part of the names of the topics, groups and profiles.
	name string
	// backlog is nil in the phase without a replay.
	backlog *backlog

	steady, probe  topic
	tail, endToEnd *javaTool
	// producers and replays have an entry for each run, because a tool that finishes early is started
	// again.
	producers, replays []*javaTool
	// throttled has the progress of each pass of --replay-rate, with which replays is empty.
	throttled [][]consumed
}

// mixedResult is the result of one phase.
type mixedResult struct {
	endToEnd    endToEnd
	producerP99 float64
	// The rates are in MiB per second. They and replayShare cover the run of EndToEndLatency.
	tailRate, replayRate float64
	// replayShare is the share of the time in which a replay was running.
	replayShare float64
}

// measure runs the phase on new topics, which it deletes afterwards.
func (l *mixedLoad) measure(ctx context.Context) (result mixedResult, err error) {
	c := l.cluster
	l.steady, l.probe = topic{"steady-" + l.name, activePartitions}, topic{"probe-" + l.name, 1}
	if err := cmp.Or(c.create(ctx, l.steady), c.create(ctx, l.probe)); err != nil {
		return result, err
	}
	if err := l.load(ctx); err != nil {
		return result, err
	}
	if result, err = l.result(); err != nil {
		return result, err
	}
	return result, cmp.Or(c.discard(ctx, l.steady), c.discard(ctx, l.probe))
}

// load runs the tools. When it returns, all of them have exited.
func (l *mixedLoad) load(ctx context.Context) error {
	defer func() {
		for _, tool := range l.tools() {
			tool.Kill()
		}
	}()
	if err := l.rampUp(ctx); err != nil {
		return err
	}
	return l.cluster.profiled(ctx, l.name, func() (err error) {
		if len(l.replays) > 0 {
			_ = l.replays[0].Signal(syscall.SIGCONT) // fails if it has finished; keepLoaded handles that
		} else if l.backlog != nil {
			stop := l.startThrottled(ctx)
			defer func() { err = cmp.Or(err, stop()) }()
		}
		l.endToEnd, err = l.cluster.startTool(endToEndTool, l.probe, "--producer-acks", "all",
			"--num-records", fmt.Sprint(l.samples), "--record-size", fmt.Sprint(recordBytes))
		if err != nil {
			return err
		}
		return l.await(ctx, "measure the latency", l.keepLoaded)
	})
}

// rampUp starts the load, and waits until the producer has sent its warm-up records. It pauses the
// replay once that has begun to read, to save the backlog for the measurement.
func (l *mixedLoad) rampUp(ctx context.Context) (err error) {
	if l.backlog != nil && l.replayRate == 0 {
		if err := l.startReplay(ctx); err != nil {
			return err
		}
		if err := l.awaitRecords(ctx, l.replays[0]); err != nil {
			return err
		}
		_ = l.replays[0].Signal(syscall.SIGSTOP) // fails if it has finished
	}
	if l.tail, err = l.startConsumer(l.steady, "tail-"+l.name, math.MaxInt64); err != nil {
		return err
	}
	if err := l.startProducer(); err != nil {
		return err
	}
	if err := l.awaitRecords(ctx, l.tail); err != nil {
		return err
	}
	return l.await(ctx, "warm up the producer", func(ctx context.Context) (bool, error) {
		records, err := l.cluster.committed(ctx, l.steady)
		return records >= l.warmUpRecords(), err
	})
}

// keepLoaded reports whether both measurements have finished. Until then, it restarts the producer
// and the replay when they finish.
func (l *mixedLoad) keepLoaded(ctx context.Context) (done bool, err error) {
	if l.endToEnd.exited() && l.producers[0].exited() {
		return true, nil
	}
	if l.producers[len(l.producers)-1].exited() {
		l.cluster.run.progress("restarting the producer; a longer --time avoids this gap")
		err = l.startProducer()
	}
	if err == nil && len(l.replays) > 0 && l.replays[len(l.replays)-1].exited() {
		l.cluster.run.progress("restarting the replay; a larger --backlog avoids this gap")
		err = l.startReplay(ctx)
	}
	return false, err
}

func (l *mixedLoad) warmUpRecords() int64 { return max(l.records(rampUp(l.length)), 1) }

func (l *mixedLoad) startProducer() error {
	tool, err := l.cluster.startTool(producerTool, l.steady, "--throughput", fmt.Sprint(l.rate),
		"--record-size", fmt.Sprint(recordBytes), "--warmup-records", fmt.Sprint(l.warmUpRecords()),
		"--num-records", fmt.Sprint(l.warmUpRecords()+l.records(l.length)))
	if err == nil {
		l.producers = append(l.producers, tool)
	}
	return err
}

// startReplay evicts the backlog, and starts a new group at its beginning.
func (l *mixedLoad) startReplay(ctx context.Context) error {
	if err := evict(ctx, l.backlog.segments...); err != nil {
		return err
	}
	group := fmt.Sprint("replay-", l.name, "-", len(l.replays)+1)
	tool, err := l.startConsumer(l.backlog.topic, group, l.backlog.records)
	if err == nil {
		l.replays = append(l.replays, tool)
	}
	return err
}

// startThrottled replays the backlog repeatedly at --replay-rate, until stop is called. Kafka's
// tool cannot limit its rate, and a quota would allow each broker different bursts.
func (l *mixedLoad) startThrottled(ctx context.Context) (stop func() error) {
	ctx, cancel := context.WithCancel(ctx)
	failed := make(chan error, 1)
	go func() {
		defer close(failed)
		for ctx.Err() == nil {
			reports, err := l.replayThrottled(ctx)
			l.throttled = append(l.throttled, reports)
			if err != nil && ctx.Err() == nil {
				failed <- fmt.Errorf("replay the backlog: %w", err)
				return
			}
		}
	}()
	return func() error {
		cancel()
		return <-failed
	}
}

// replayThrottled evicts the backlog and reads it once. The reports are valid after an error too.
func (l *mixedLoad) replayThrottled(ctx context.Context) (reports []consumed, _ error) {
	const stepRecords = (1 << 20) / recordBytes
	if err := evict(ctx, l.backlog.segments...); err != nil {
		return nil, err
	}
	client, err := l.cluster.newClient(kgo.ConsumeTopics(l.backlog.topic.name))
	if err != nil {
		return nil, err
	}
	defer client.Close()
	began := time.Now()
	for records := int64(0); records < l.backlog.records; {
		fetches := client.PollRecords(ctx, stepRecords)
		if err := cmp.Or(ctx.Err(), fetches.Err()); err != nil {
			return reports, err
		}
		records += int64(fetches.NumRecords())
		bytes := float64(records * recordBytes)
		reports = append(reports, consumed{time.Now(), bytes / (1 << 20)})
		due := time.Duration(bytes / float64(l.replayRate) * float64(time.Second))
		wait.Sleep(ctx, due-time.Since(began))
	}
	return reports, nil
}

func (l *mixedLoad) startConsumer(t topic, group string, records int64) (*javaTool, error) {
	// The tool exits successfully after its own timeout, so that must not expire before await's.
	return l.cluster.startTool(consumerTool, t, "--group", group, "--num-records", fmt.Sprint(records),
		"--timeout", fmt.Sprint((2 * (l.length + l.cluster.run.timeout)).Milliseconds()),
		"--show-detailed-stats", "--reporting-interval", fmt.Sprint(reportInterval.Milliseconds()))
}

// awaitRecords waits until a consumer has received records.
func (l *mixedLoad) awaitRecords(ctx context.Context, consumer *javaTool) error {
	return l.await(ctx, "wait for a consumer's first records", func(context.Context) (bool, error) {
		exited := consumer.exited()
		received := len(parseConsumed(consumer.stdout.lines())) > 0
		if exited && !received {
			return false, consumer.explain(errors.New("exited without reporting any records"))
		}
		return received, nil
	})
}

// await polls done until it returns true. It fails if done, a tool or a node fails, or if it takes
// --timeout longer than --time.
func (l *mixedLoad) await(ctx context.Context, operation string,
	done func(context.Context) (bool, error)) error {
	ctx, cancel := context.WithTimeout(ctx, l.length+l.cluster.run.timeout)
	defer cancel()
	for {
		finished, err := done(ctx)
		for _, tool := range l.tools() {
			err = cmp.Or(tool.failure(), err)
		}
		if err = cmp.Or(l.cluster.exitError(), err); finished || err != nil {
			return err
		}
		if !wait.Sleep(ctx, pollInterval) {
			return l.cluster.stepError(ctx, operation, ctx.Err())
		}
	}
}

// tools returns the tools that have been started.
func (l *mixedLoad) tools() []*javaTool {
	all := slices.Concat(l.producers, l.replays, []*javaTool{l.tail, l.endToEnd})
	return slices.DeleteFunc(all, func(tool *javaTool) bool { return tool == nil })
}

// result parses the output of the tools after load has succeeded.
func (l *mixedLoad) result() (result mixedResult, err error) {
	if result.endToEnd, err = parseEndToEnd(l.endToEnd.stdout.lines()); err != nil {
		return result, l.endToEnd.explain(err)
	}
	if result.producerP99, err = parseProducerP99(l.producers[0].stdout.lines()); err != nil {
		return result, l.producers[0].explain(err)
	}
	began, ended := result.endToEnd.began, result.endToEnd.ended
	seconds := ended.Sub(began).Seconds()
	mib, _ := consumedBetween(parseConsumed(l.tail.stdout.lines()), began, ended)
	result.tailRate = mib / seconds
	replays := slices.Clone(l.throttled)
	for _, replay := range l.replays {
		replays = append(replays, parseConsumed(replay.stdout.lines()))
	}
	for _, reports := range replays {
		mib, ran := consumedBetween(reports, began, ended)
		result.replayRate += mib / seconds
		result.replayShare += ran.Seconds() / seconds
	}
	return result, nil
}
