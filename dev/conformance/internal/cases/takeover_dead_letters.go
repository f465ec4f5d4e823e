package cases

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"sync"

	"github.com/twmb/franz-go/pkg/kadm"
	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kgo"
	"github.com/twmb/franz-go/pkg/kmsg"

	"odradek/client/admin"
	"odradek/client/admin/queue"
	"odradek/dev/conformance/internal/server"
	"odradek/dev/conformance/internal/suite"
	"odradek/dev/conformance/internal/tools"
	"odradek/netio/wait"
)

const (
	// failingQueue names both a queue and its topic.
	failingQueue = "failing"
	letterTopic  = "dlq." + failingQueue
	rejectJobs   = "queues work " + failingQueue + " --until-empty --reject-status 1 -- false"
)

// deadLettersCase moves a queue from Apache Kafka to Odradek and back. Each broker stops while
// a job awaits its dead letter. The next must write it, and every job must be redriven once with
// its key and headers, whichever broker wrote its dead letter.
func deadLettersCase() suite.Case {
	return suite.Case{Name: "kafka-directory/dead-letters", NeedsKafka: true, Timeout: takeoverTimeout,
		Run: func(ctx context.Context, s *suite.Suite) error {
			dir := filepath.Join(s.Dir, "kafka-dead-letters")
			if err := os.Mkdir(dir, 0o755); err != nil {
				return err
			}
			defer os.RemoveAll(dir)
			return moveDeadLetters(ctx, s, dir)
		}}
}

func moveDeadLetters(ctx context.Context, s *suite.Suite, dir string) error {
	k, err := server.NewKafka(ctx, s.Java, dir, server.KafkaOptions{Standalone: true,
		Settings: []string{"share.coordinator.state.topic.num.partitions=1"}})
	if err != nil {
		return err
	}
	o, err := server.New(odradekOnKafkaFile(s), dir)
	if err != nil {
		return err
	}
	q := &failingJobs{binary: s.Binary}
	backoff := q.step("queues alter " + failingQueue + " --backoff 1ms")
	noCopies := q.step("queues alter " + failingQueue +
		" --config errors.deadletterqueue.copy.record.enable=false")
	// Kafka cannot open the directory of a killed Odradek node.
	stop := func(context.Context) error { return o.Stop() }
	for i, visit := range []struct {
		broker *server.Broker
		steps  []func(context.Context) error
	}{
		{k, []func(context.Context) error{q.create, q.cycle, q.storeArchiving}},
		{o, []func(context.Context) error{backoff, q.cycle, q.blockArchiving, stop}},
		{k, []func(context.Context) error{noCopies, q.cycle, q.downgrade, q.storeArchiving}},
		{o, []func(context.Context) error{q.cycle}},
	} {
		if err := q.visit(ctx, visit.broker, visit.steps); err != nil {
			return fmt.Errorf("visit %d: %w; broker output: %s", i+1, err, visit.broker.Output())
		}
	}
	return nil
}

// failingJobs operates a queue whose jobs are rejected once and accepted after their redrive.
type failingJobs struct {
	binary, address string
	client          *kgo.Client
	// jobs holds the key, value and header of each job, in the format of cycle.
	jobs []string
}

// visit starts a broker, runs the steps, and kills the broker if it is still running.
func (q *failingJobs) visit(ctx context.Context, b *server.Broker,
	steps []func(context.Context) error) (err error) {
	defer b.Kill()
	if err := b.Start(ctx); err != nil {
		return err
	}
	q.address = b.Address
	if q.client, err = kgo.NewClient(append(queue.ClientOptions(), kgo.SeedBrokers(b.Address),
		kgo.DisableClientMetrics())...); err != nil {
		return err
	}
	defer q.client.Close()
	for i, step := range steps {
		if err := step(ctx); err != nil {
			return fmt.Errorf("step %d: %w", i+1, err)
		}
	}
	return nil
}

// run runs a line of the CLI, and returns its standard output.
func (q *failingJobs) run(ctx context.Context, line string) (string, error) {
	ctx, cancel := context.WithTimeout(ctx, 2*sharingTimeout)
	defer cancel()
	out, err := tools.Output(ctx, nil, q.binary,
		append([]string{"--bootstrap", q.address}, strings.Fields(line)...)...)
	return string(out), err
}

// step returns a step that runs the lines in order.
func (q *failingJobs) step(lines ...string) func(context.Context) error {
	return func(ctx context.Context) error {
		for _, line := range lines {
			if _, err := q.run(ctx, line); err != nil {
				return fmt.Errorf("%s: %w", line, err)
			}
		}
		return nil
	}
}

// rejects checks that a line fails, eventually with the given text.
func (q *failingJobs) rejects(ctx context.Context, line, text string) error {
	return wait.For(ctx, suite.PollInterval, sharingTimeout, func() error {
		if _, err := q.run(ctx, line); err == nil || !strings.Contains(err.Error(), text) {
			return fmt.Errorf("%s: got error %v, want %q", line, err, text)
		}
		return nil
	})
}

func (q *failingJobs) create(ctx context.Context) error {
	const create = "queues create " + failingQueue + " --topic " + failingQueue + " --dead-letters "
	features, err := admin.DescribeFeatures(ctx, q.client)
	if err == nil && features["share.version"].Level < 2 {
		return fmt.Errorf("%w: dead letters need Kafka 4.4", suite.ErrSkip)
	}
	if err == nil {
		err = q.rejects(ctx, create+"unprefixed", `does not start with "dlq."`)
	}
	return errors.Join(err, q.step(create+letterTopic)(ctx))
}

// downgrade disables Kafka's dead letters. Odradek must still write them.
func (q *failingJobs) downgrade(ctx context.Context) error {
	if _, err := q.run(ctx, "features downgrade share.version=1 --yes"); err != nil {
		return err
	}
	return q.rejects(ctx, "queues alter "+failingQueue+" --dead-letters "+letterTopic,
		"share.version=2")
}

func (q *failingJobs) produce(ctx context.Context) (*kgo.Record, error) {
	n := fmt.Sprint(len(q.jobs))
	q.jobs = append(q.jobs, fmt.Sprintf("k%s|v%[1]s|trace=%[1]s", n))
	return q.client.ProduceSync(ctx, &kgo.Record{Topic: failingQueue, Key: []byte("k" + n),
		Value: []byte("v" + n), Headers: []kgo.RecordHeader{{Key: "trace", Value: []byte(n)}}}).First()
}

// cycle adds a job, rejects all jobs, redrives them and accepts them. Every job so far must then be
// in the topic twice.
func (q *failingJobs) cycle(ctx context.Context) error {
	if _, err := q.produce(ctx); err != nil {
		return err
	}
	// Any alteration also reopens the dead-letter topic.
	if err := q.step("queues alter " + failingQueue + " --max-deliveries 3")(ctx); err != nil {
		return err
	}
	if err := q.awaitOptIn(ctx, true); err != nil {
		return err
	}
	if err := q.step(rejectJobs, "queues list", "queues describe "+failingQueue,
		"queues redrive "+failingQueue+" --yes",
		"queues work "+failingQueue+" --until-empty -- true")(ctx); err != nil {
		return err
	}
	out, err := q.run(ctx, "consume "+failingQueue+` --format %k|%s|%h\n`)
	got, want := strings.Fields(out), slices.Repeat(q.jobs, 2)
	slices.Sort(got)
	if slices.Sort(want); err == nil && !slices.Equal(got, want) {
		err = fmt.Errorf("jobs after the redrive: got %q, want %q", got, want)
	}
	return err
}

// awaitOptIn waits until the broker has applied a change to the dead-letter topic.
func (q *failingJobs) awaitOptIn(ctx context.Context, want bool) error {
	return wait.For(ctx, suite.PollInterval, sharingTimeout, func() error {
		problem := queue.NewClient(q.client).DeadLetterProblem(ctx, letterTopic)
		if want != (problem == "") {
			return fmt.Errorf("topic %s has the problem %q", letterTopic, problem)
		}
		return nil
	})
}

// blockArchiving makes Odradek hold a rejected job, by closing the dead-letter topic.
func (q *failingJobs) blockArchiving(ctx context.Context) error {
	_, err := kadm.NewClient(q.client).AlterTopicConfigs(ctx, []kadm.AlterConfig{
		{Name: "errors.deadletterqueue.group.enable", Value: new("false")}}, letterTopic)
	if err = cmp.Or(err, q.awaitOptIn(ctx, false)); err != nil {
		return err
	}
	job, err := q.produce(ctx)
	if err != nil {
		return err
	}
	working, stop := context.WithCancel(ctx)
	var worker sync.WaitGroup
	defer worker.Wait()
	defer stop()
	worker.Go(func() { _, _ = q.run(working, rejectJobs) }) // runs until it is stopped
	return wait.For(ctx, suite.PollInterval, sharingTimeout, func() error {
		return q.checkArchiving(ctx, job)
	})
}

// archivingState is the stored state of a record that awaits its dead letter.
const archivingState = 3

// storeArchiving has Kafka's share coordinator store a job as Archiving, as a partition leader does
// before it writes the dead letter. Kafka cannot be held in that state: it discards the job if the
// write fails.
func (q *failingJobs) storeArchiving(ctx context.Context) error {
	job, err := q.produce(ctx)
	if err != nil {
		return err
	}
	topic, state, err := q.readState(ctx, job)
	if err != nil {
		return err
	}
	write := &kmsg.WriteShareGroupStateRequest{GroupID: failingQueue,
		Topics: []kmsg.WriteShareGroupStateRequestTopic{{TopicID: topic,
			Partitions: []kmsg.WriteShareGroupStateRequestTopicPartition{{StateEpoch: state.StateEpoch,
				LeaderEpoch: job.LeaderEpoch, StartOffset: state.StartOffset,
				StateBatches: []kmsg.WriteShareGroupStateRequestTopicPartitionStateBatch{{
					FirstOffset: job.Offset, LastOffset: job.Offset, DeliveryState: archivingState,
					DeliveryCount: 1}}}}}}}
	if _, err := write.RequestWith(ctx, q.client.SeedBrokers()[0]); err != nil {
		return err
	}
	return q.checkArchiving(ctx, job)
}

// checkArchiving fails unless the share coordinator has stored the job as Archiving.
func (q *failingJobs) checkArchiving(ctx context.Context, job *kgo.Record) error {
	_, state, err := q.readState(ctx, job)
	for _, b := range state.StateBatches {
		if b.FirstOffset == job.Offset && b.DeliveryState == archivingState {
			return nil
		}
	}
	return errors.Join(err, fmt.Errorf("offset %d is not Archiving in %+v", job.Offset, state))
}

// readState reads the stored state at the partition's leader epoch, which it sets in job.
func (q *failingJobs) readState(ctx context.Context, job *kgo.Record) (
	id [16]byte, state kmsg.ReadShareGroupStateResponseTopicPartition, err error) {
	topics, err := kadm.NewClient(q.client).ListTopics(ctx, failingQueue)
	if err != nil {
		return id, state, err
	}
	id, job.LeaderEpoch = topics[failingQueue].ID, topics[failingQueue].Partitions[0].LeaderEpoch
	read := &kmsg.ReadShareGroupStateRequest{GroupID: failingQueue,
		Topics: []kmsg.ReadShareGroupStateRequestTopic{{TopicID: id,
			Partitions: []kmsg.ReadShareGroupStateRequestTopicPartition{{LeaderEpoch: job.LeaderEpoch}}}}}
	response, err := read.RequestWith(ctx, q.client.SeedBrokers()[0])
	if err != nil || len(response.Topics) != 1 || len(response.Topics[0].Partitions) != 1 {
		return id, state, cmp.Or(err, admin.ErrMissingResult)
	}
	state = response.Topics[0].Partitions[0]
	return id, state, kerr.ErrorForCode(state.ErrorCode)
}
