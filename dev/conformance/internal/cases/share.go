package cases

import (
	"context"
	_ "embed"
	"errors"
	"fmt"
	"os"
	"slices"
	"strconv"
	"strings"

	"github.com/twmb/franz-go/pkg/kgo"

	"odradek/dev/conformance/internal/server"
	"odradek/dev/conformance/internal/suite"
	"odradek/dev/conformance/internal/tools"
	"odradek/jepsen/live"
)

//go:embed ShareWorker.java
var shareWorkerSource []byte

// shareCase is a test case. It receives a new shareQueue: a share group and a topic filled with
// jobs.
type shareCase = func(context.Context, *shareQueue) error

// shareCases run the share consumers of franz-go and Java, and Kafka's share group tools, against
// the suite's broker and against a new cluster of three nodes. Each job must arrive with exactly
// the expected delivery counts, and the lag must reach 0.
func shareCases() []suite.Case {
	var all []suite.Case
	add := func(name string, needsKafka bool, run shareCase) {
		wrap := func(with func(context.Context, *suite.Suite, shareCase) error) suite.Func {
			return func(ctx context.Context, s *suite.Suite) error {
				return with(ctx, s, run)
			}
		}
		all = append(all,
			suite.Case{Name: "share/1-node/" + name, NeedsKafka: needsKafka, Run: wrap(withQueue)},
			suite.Case{Name: "share/3-nodes/" + name, NeedsKafka: needsKafka,
				Run: wrap(withReplicatedQueue)})
	}
	add("franz-go", false, shareFranz())
	add("franz-go-record-limit", false,
		shareFranz(kgo.ShareMaxRecords(7), kgo.ShareMaxRecordsStrict()))
	for _, mode := range []string{"implicit", "explicit", "renew"} {
		add("java-"+mode, true, shareJava(mode))
	}
	add("console", true, shareConsole)
	add("performance", true, sharePerformance)
	add("share-groups", true, shareGroupsTool)
	return all
}

// withReplicatedQueue runs a case on a new cluster of three nodes.
func withReplicatedQueue(ctx context.Context, s *suite.Suite, run shareCase) (err error) {
	dir, err := os.MkdirTemp(s.Dir, "share-")
	if err != nil {
		return err
	}
	nodes, err := live.StartCluster(ctx, s.Binary, dir, 3, append(server.ClusterSettings(),
		"--share.coordinator.state.topic.num.partitions", "3"))
	defer func() {
		for _, node := range nodes {
			err = errors.Join(err, node.Close())
		}
	}()
	if err != nil {
		return err
	}
	cluster := *s
	cluster.Bootstrap, cluster.Broker = nodes[0].Self.Clients, nil
	return withQueue(ctx, &cluster, run)
}

// join adds a franz-go member to the group.
func (q *shareQueue) join(options ...kgo.Opt) (*kgo.Client, error) {
	return q.suite.Franz().Open(slices.Concat(options,
		[]kgo.Opt{kgo.ShareGroup(q.name), kgo.ConsumeTopics(q.name)})...)
}

// shareFranz returns a case that runs more franz-go workers than there are partitions. The workers
// acknowledge each record explicitly.
func shareFranz(options ...kgo.Opt) shareCase {
	return func(ctx context.Context, q *shareQueue) error {
		ctx, fail := context.WithCancelCause(ctx)
		defer fail(nil)
		onAck := kgo.ShareAckCallback(func(_ *kgo.Client, results kgo.ShareAckResults) {
			if err := results.Error(); err != nil {
				fail(fmt.Errorf("acknowledge: %w", err))
			}
		})
		deliveries := make(chan string)
		for range queuePartitions + 1 {
			worker, err := q.join(append([]kgo.Opt{onAck}, options...)...)
			if err != nil {
				return err
			}
			defer worker.Close()
			go func() { fail(workExplicitly(ctx, worker, deliveries)) }()
		}
		var got []string
		want := expectedDeliveries(true)
		for len(got) < len(want) {
			select {
			case line := <-deliveries:
				got = append(got, line)
			case <-ctx.Done():
				return fmt.Errorf("after %d deliveries: %w", len(got), context.Cause(ctx))
			}
		}
		return errors.Join(q.verify(ctx, got, want), context.Cause(ctx))
	}
}

// workExplicitly acknowledges each job explicitly and sends a line for it to deliveries. It returns
// when ctx is done or a fetch fails.
func workExplicitly(ctx context.Context, worker *kgo.Client, deliveries chan<- string) error {
	for {
		fetches := worker.PollFetches(ctx)
		if err := fetches.Err(); err != nil {
			return err
		}
		for _, record := range fetches.Records() {
			job, err := strconv.Atoi(string(record.Value))
			if err != nil {
				return err
			}
			count := int(record.DeliveryCount())
			record.Ack(jobAcknowledgement(job, count))
			select {
			case deliveries <- fmt.Sprintln(job, count):
			case <-ctx.Done():
				return ctx.Err()
			}
		}
	}
}

// shareJava runs ShareWorker.java in one of its modes.
func shareJava(mode string) shareCase {
	return func(ctx context.Context, q *shareQueue) error {
		if !tools.Exists("javac") {
			return errNoJavac
		}
		s, want := q.suite, expectedDeliveries(mode == "explicit")
		file, err := s.WriteFile("ShareWorker.java", shareWorkerSource)
		if err != nil {
			return err
		}
		out, err := tools.Output(ctx, nil, "java", s.Java.SourceArguments(file,
			s.Bootstrap, q.name, q.name, mode, fmt.Sprint(len(want)))...)
		if err != nil {
			return err
		}
		return q.verify(ctx, slices.Collect(strings.Lines(string(out))), want)
	}
}

// shareConsole expects the console share consumer to receive the first delivery of every job.
func shareConsole(ctx context.Context, q *shareQueue) error {
	out, err := q.suite.Java.Run(ctx, nil, "console-share-consumer",
		"--bootstrap-server", q.suite.Bootstrap, "--group", q.name, "--topic", q.name,
		"--max-messages", fmt.Sprint(queueJobs), "--formatter-property", "print.delivery=true")
	if err != nil {
		return err
	}
	var want []string
	for job := range queueJobs {
		want = append(want, fmt.Sprintf("Delivery:1\t%d\n", job))
	}
	return q.verify(ctx, slices.Collect(strings.Lines(string(out))), want)
}

func sharePerformance(ctx context.Context, q *shareQueue) error {
	if err := q.suite.ToolSteps(ctx, suite.ToolStep{
		Line: fmt.Sprintf("share-consumer-perf-test --group %s --topic %[1]s --num-records %d "+
			"--threads 2 --timeout 60000", q.name, queueJobs),
		Want: fmt.Sprintf(`start.time.*, %d, \d+\n`, queueJobs)}); err != nil {
		return err
	}
	return q.awaitDrained(ctx)
}

// shareGroupsTool runs kafka-share-groups on a group with a member, and then on the empty group.
func shareGroupsTool(ctx context.Context, q *shareQueue) error {
	member, err := q.join(kgo.ClientID("worker"))
	if err != nil {
		return err
	}
	defer member.Close()
	for received := 0; received < queueJobs; member.MarkAcks(kgo.AckAccept) {
		fetches := member.PollFetches(ctx)
		if err := fetches.Err(); err != nil {
			return err
		}
		received += fetches.NumRecords()
	}
	if err := q.awaitDrained(ctx); err != nil {
		return err
	}
	s, tool := q.suite, "share-groups --group "+q.name
	reset := tool + " --reset-offsets --to-earliest --execute --topic " + q.name
	if err := s.ToolSteps(ctx,
		suite.ToolStep{Line: "share-groups --list --state", Want: q.name + " +Stable"},
		suite.ToolStep{Line: tool + " --describe --members", Want: "worker +3 +" + q.name + ":0,1,2"},
		suite.ToolStep{Line: reset, Want: "is not empty"},
	); err != nil {
		return err
	}
	member.Close()
	if err := s.ToolSteps(ctx,
		suite.ToolStep{Line: reset, Want: "NEW-OFFSET.*" + q.name + ` +2 +0\s`},
		suite.ToolStep{Line: tool + " --describe",
			Want: "START-OFFSET +LAG.*" + q.name + ` +2 +0 +100\s`},
	); err != nil {
		return err
	}
	if err := shareConsole(ctx, q); err != nil {
		return fmt.Errorf("after the reset: %w", err)
	}
	return s.ToolSteps(ctx,
		suite.ToolStep{Line: tool + " --delete-offsets --topic " + q.name, Want: q.name + " +Successful"},
		suite.ToolStep{Line: tool + " --delete", Want: "was successful"},
		suite.ToolStep{Line: tool + " --describe --state", Want: "not found"},
	)
}
