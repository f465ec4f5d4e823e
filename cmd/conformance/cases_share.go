package main

import (
	"context"
	"errors"
	"fmt"
	"os"
	"slices"
	"strconv"
	"strings"

	"github.com/twmb/franz-go/pkg/kgo"

	"odradek/jepsen/live"
)

// shareCase is a case that runs on a new queue.
type shareCase = func(context.Context, *shareQueue) error

// shareCases run each share group client against the suite's broker and against three nodes.
func (s *suite) shareCases() []testCase {
	var all []testCase
	add := func(name string, needsJava bool, run shareCase) {
		single := func(ctx context.Context) error { return s.withQueue(ctx, run) }
		cluster := func(ctx context.Context) error { return s.withReplicatedQueue(ctx, run) }
		if needsJava && s.java == nil {
			single = func(context.Context) error {
				return fmt.Errorf("%w: Kafka's tools are unavailable", errSkip)
			}
			cluster = single
		}
		all = append(all, testCase{"share/1-node/" + name, single},
			testCase{"share/3-nodes/" + name, cluster})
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
func (s *suite) withReplicatedQueue(ctx context.Context, run shareCase) (err error) {
	dir, err := os.MkdirTemp(s.dir, "share-")
	if err != nil {
		return err
	}
	nodes, err := live.StartCluster(ctx, s.binary, dir, 3, append(exactlyOnceSettings(),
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
	cluster.bootstrap, cluster.broker = nodes[0].Self.Clients, nil
	return cluster.withQueue(ctx, run)
}

// join adds a franz-go member to the group.
func (q *shareQueue) join(options ...kgo.Opt) (*kgo.Client, error) {
	return (&franzClient{q.suite}).open(slices.Concat(options,
		[]kgo.Opt{kgo.ShareGroup(q.name), kgo.ConsumeTopics(q.name)})...)
}

// shareFranz runs more explicit workers than there are partitions.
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

// workExplicitly acknowledges and reports jobs until ctx ends or a fetch fails.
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
			record.Ack(acknowledgement(job, count))
			select {
			case deliveries <- fmt.Sprintln(job, count):
			case <-ctx.Done():
				return ctx.Err()
			}
		}
	}
}

// shareJava runs programs/ShareWorker.java in one of its modes.
func shareJava(mode string) shareCase {
	return func(ctx context.Context, q *shareQueue) error {
		if !onPath("javac") {
			return fmt.Errorf("%w: javac is not installed", errSkip)
		}
		source, err := programs.ReadFile("programs/ShareWorker.java")
		if err != nil {
			return err
		}
		s, want := q.suite, expectedDeliveries(mode == "explicit")
		file, err := s.file("ShareWorker.java", source)
		if err != nil {
			return err
		}
		out, err := command(ctx, nil, "java", javaHeap, "-XX:+UseSerialGC",
			"-XX:TieredStopAtLevel=1", "-Dlog4j2.configurationFile="+s.java.logging,
			"-cp", s.java.classPath, file, s.bootstrap, q.name, q.name, mode, fmt.Sprint(len(want)))
		if err != nil {
			return err
		}
		return q.verify(ctx, slices.Collect(strings.Lines(string(out))), want)
	}
}

// shareConsole expects the console share consumer to receive the first delivery of every job.
func shareConsole(ctx context.Context, q *shareQueue) error {
	out, err := q.suite.java.tool(ctx, nil, "console-share-consumer",
		"--bootstrap-server", q.suite.bootstrap, "--group", q.name, "--topic", q.name,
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
	if err := q.suite.toolSteps(ctx, toolStep{
		fmt.Sprintf("share-consumer-perf-test --group %s --topic %[1]s --num-records %d "+
			"--threads 2 --timeout 60000", q.name, queueJobs),
		fmt.Sprintf(`start.time.*, %d, \d+\n`, queueJobs)}); err != nil {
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
	if err := s.toolSteps(ctx,
		toolStep{"share-groups --list --state", q.name + " +Stable"},
		toolStep{tool + " --describe --members", "worker +3 +" + q.name + ":0,1,2"},
		toolStep{reset, "is not empty"},
	); err != nil {
		return err
	}
	member.Close()
	if err := s.toolSteps(ctx,
		toolStep{reset, "NEW-OFFSET.*" + q.name + ` +2 +0\s`},
		toolStep{tool + " --describe", "START-OFFSET +LAG.*" + q.name + ` +2 +0 +100\s`},
	); err != nil {
		return err
	}
	if err := shareConsole(ctx, q); err != nil {
		return fmt.Errorf("after the reset: %w", err)
	}
	return s.toolSteps(ctx,
		toolStep{tool + " --delete-offsets --topic " + q.name, q.name + " +Successful"},
		toolStep{tool + " --delete", "was successful"},
		toolStep{tool + " --describe --state", "not found"},
	)
}
