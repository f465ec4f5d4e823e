package live

import (
	"cmp"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"math/rand/v2"
	"os/exec"
	"slices"
	"strconv"
	"strings"
	"sync"
	"syscall"
	"time"

	"github.com/twmb/franz-go/pkg/kadm"
	"github.com/twmb/franz-go/pkg/kgo"

	"odradek/jepsen/process"
	"odradek/netio/wait"
)

const (
	queueName       = "jepsen"
	jobTopic        = "jobs"
	deadLetterTopic = "dlq.jobs"
	// jobPartitions is small, so that workers share partitions.
	jobPartitions = 3
	// backlogPoll is the interval between checks of the backlog, each of which starts a process.
	backlogPoll = 200 * time.Millisecond
)

// Queue runs a queue through the odradek queues commands while it kills brokers and workers. It
// checks that every job ends up accepted or dead-lettered, and that a confirmed accept is final.
type Queue struct {
	// Binary is the path of the odradek executable; Dir is an empty directory for data and logs.
	Binary, Dir    string
	Nodes, Workers int
	// Rate is the number of jobs per second.
	Rate int
	// Duration is how long jobs are produced. Interval is the mean length of a round of kills.
	Duration, Interval time.Duration
	// Settings are additional arguments for odradek serve.
	Settings []string
	// Progress, when not nil, is called after each round.
	Progress func(round int)
}

// QueueResult holds the counts of a Queue run.
type QueueResult struct {
	BrokerKills, WorkerKills int
	// Jobs is the sum of Accepted, Unconfirmed and Dead in a run that passes.
	Jobs, Deliveries int
	// Accepted counts the jobs whose accept the broker confirmed. Unconfirmed counts the jobs that
	// succeeded and left the backlog, but whose confirmation was prevented by a kill. Dead counts the
	// jobs that have a dead letter.
	Accepted, Unconfirmed, Dead int
	// Poisoned counts the jobs that always fail.
	Poisoned         int
	DuplicateLetters int
}

// queueRun is the state of a running Queue.
type queueRun struct {
	Queue
	cluster *cluster
	client  *kgo.Client
	workers []*process.Process
	result  QueueResult
}

// Run returns an error if a guarantee is violated or the queue does not drain.
func (q Queue) Run(ctx context.Context) (_ QueueResult, err error) {
	r := &queueRun{Queue: q}
	r.cluster, err = newCluster(q.Nodes, q.Binary, q.Dir, append(queueSettings(), q.Settings...))
	if err != nil {
		return r.result, err
	}
	defer func() { err = errors.Join(err, r.cluster.close()) }()
	r.client, err = kgo.NewClient(clientOptions(r.cluster.bootstrap(), kgo.UnknownTopicRetries(-1),
		kgo.RecordPartitioner(kgo.ManualPartitioner()), kgo.FetchMaxWait(backlogPoll))...)
	if err != nil {
		return r.result, err
	}
	defer r.client.Close()
	defer func() {
		for _, w := range r.workers {
			w.Kill() // workers are still running here only if the run failed
		}
	}()
	if err := r.setUp(ctx); err != nil {
		return r.result, err
	}
	history := &queueHistory{}
	if history.jobs, err = r.underLoad(ctx); err != nil {
		return r.result, err
	}
	if err := r.drain(ctx); err != nil {
		return r.result, err
	}
	if err := errors.Join(history.readLogs(q.Dir), r.readDeadLetters(ctx, history)); err != nil {
		return r.result, err
	}
	err = history.check(&r.result)
	return r.result, err
}

// queueSettings returns broker settings with short timeouts, so that long jobs must renew their
// locks, and a killed worker's partitions are reassigned within a round.
func queueSettings() []string {
	return []string{
		"--group.share.min.record.lock.duration.ms", "2000",
		"--group.share.record.lock.duration.ms", "2000",
		"--group.share.min.heartbeat.interval.ms", "500", "--group.share.heartbeat.interval.ms", "500",
		"--group.share.min.session.timeout.ms", "2000", "--group.share.session.timeout.ms", "2000",
		"--group.share.assignment.interval.ms", "0",
		"--offsets.topic.num.partitions", "3", "--share.coordinator.state.topic.num.partitions", "3",
		"--share.coordinator.snapshot.update.records.per.snapshot", "50",
		"--share.coordinator.state.topic.prune.interval.ms", "5000",
	}
}

// command returns an odradek queues command for the run's queue.
func (r *queueRun) command(ctx context.Context, verb string, arguments ...string) *exec.Cmd {
	return exec.CommandContext(ctx, r.Binary, append([]string{"queues", verb, queueName,
		"--bootstrap", strings.Join(r.cluster.bootstrap().seeds, ",")}, arguments...)...)
}

func (r *queueRun) setUp(ctx context.Context) error {
	if err := r.cluster.start(ctx); err != nil {
		return err
	}
	if err := r.cluster.awaitFullISR(ctx, r.client); err != nil {
		return err
	}
	output, err := r.command(ctx, "create", "--topic", jobTopic, "--dead-letters", deadLetterTopic,
		"--partitions", strconv.Itoa(jobPartitions), "--replicas", strconv.Itoa(min(r.Nodes, 3)),
		"--max-deliveries", "5", "--backoff", "20ms..100ms").CombinedOutput()
	if err != nil {
		return fmt.Errorf("create the queue: %w: %s", err, output)
	}
	for range r.Workers {
		if err := r.startWorker(ctx); err != nil {
			return err
		}
	}
	return nil
}

// underLoad produces jobs while it injects faults, and returns each job's value by partition and
// offset.
func (r *queueRun) underLoad(ctx context.Context) (map[jobID]string, error) {
	ctx, cancel := context.WithCancelCause(ctx)
	defer cancel(nil)
	var faults sync.WaitGroup
	began, jobs := time.Now(), map[jobID]string{}
	faults.Go(func() { // exits after Duration or on error
		random := rand.New(rand.NewPCG(rand.Uint64(), 0))
		for round := 1; ctx.Err() == nil && (round == 1 || time.Since(began) < r.Duration); round++ {
			if err := r.round(ctx, random); err != nil {
				cancel(fmt.Errorf("round %d: %w", round, err))
			} else if r.Progress != nil {
				r.Progress(round)
			}
		}
	})
	for i := 1; ctx.Err() == nil && time.Since(began) < r.Duration; i++ {
		record := &kgo.Record{Topic: jobTopic, Partition: rand.Int32N(jobPartitions), Value: jobValue(i)}
		// franz-go runs callbacks one at a time, so jobs needs no lock
		r.client.Produce(ctx, record, func(record *kgo.Record, err error) {
			id := jobID{record.Partition, record.Offset}
			if err != nil {
				cancel(fmt.Errorf("produce job %d: %w", i, err))
			} else if jobs[id] != "" {
				cancel(fmt.Errorf("%v was assigned to two jobs", id))
			}
			jobs[id] = string(record.Value)
		})
		wait.Sleep(ctx, time.Duration(i)*time.Second/time.Duration(r.Rate)-time.Since(began))
	}
	faults.Wait()
	err := until(ctx, "all jobs are produced", func(ctx context.Context) bool {
		return r.client.Flush(ctx) == nil
	})
	return jobs, cmp.Or(context.Cause(ctx), err)
}

// round replaces a worker, and then kills and restarts brokers.
func (r *queueRun) round(ctx context.Context, random *rand.Rand) error {
	pause := func() { wait.Sleep(ctx, time.Duration(random.Int64N(int64(r.Interval*2/3)+1))) }
	pause()
	victim := random.IntN(len(r.workers))
	if err := r.workers[victim].Err(); err != nil {
		return err
	}
	r.workers[victim].Kill()
	r.workers = slices.Delete(r.workers, victim, victim+1)
	r.result.WorkerKills++
	if err := r.startWorker(ctx); err != nil {
		return err
	}
	pause()
	if err := r.cluster.exitError(); err != nil {
		return err
	}
	victims := r.cluster.chooseVictims(random)
	kill(victims)
	r.result.BrokerKills += len(victims)
	pause()
	if err := r.cluster.start(ctx); err != nil {
		return err
	}
	return r.cluster.awaitFullISR(ctx, r.client)
}

// drain waits until the backlog is 0, and then stops the workers cleanly.
func (r *queueRun) drain(ctx context.Context) error {
	var description []byte
	err := until(ctx, "the backlog is 0", func(ctx context.Context) bool {
		wait.Sleep(ctx, backlogPoll)
		if output, err := r.command(ctx, "describe", "--json").Output(); err == nil {
			description = output
		}
		state := struct{ Backlog, Archiving int64 }{-1, -1}
		return json.Unmarshal(description, &state) == nil && state.Backlog == 0 && state.Archiving == 0
	})
	if err != nil {
		err = fmt.Errorf("%w: %s", err, description)
	}
	for _, w := range r.workers {
		err = errors.Join(err, w.Stop(syscall.SIGTERM, stepTimeout))
	}
	return errors.Join(err, r.cluster.exitError())
}

// readDeadLetters reads the only partition of the dead-letter topic.
func (r *queueRun) readDeadLetters(ctx context.Context, h *queueHistory) error {
	r.client.AddConsumeTopics(deadLetterTopic)
	return until(ctx, "the dead letters are read", func(ctx context.Context) bool {
		ends, err := kadm.NewClient(r.client).ListEndOffsets(ctx, deadLetterTopic)
		end, found := ends.Lookup(deadLetterTopic, 0)
		if err != nil || !found || end.Err != nil {
			return false
		}
		if int64(len(h.letters)) < end.Offset {
			h.letters = append(h.letters, r.client.PollFetches(ctx).Records()...)
		}
		return int64(len(h.letters)) >= end.Offset
	})
}
