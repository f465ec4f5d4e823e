package main

import (
	"context"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"strings"

	"github.com/twmb/franz-go/pkg/kgo"

	"odradek/internal/base/loopback"
	"odradek/jepsen/live"
)

const (
	// exactlyOnceNodes is how many nodes the cluster has, and how many replicas each partition.
	exactlyOnceNodes = 3
	// countPartitions is how many partitions the words and their counts are spread over. The lines
	// have one, so that they have an order.
	countPartitions = 3
)

// exactlyOnceSettings are the nodes': three replicas of everything, and groups that form at once.
func exactlyOnceSettings() []string {
	return []string{"--default.replication.factor", "3", "--min.insync.replicas", "2",
		"--offsets.topic.replication.factor", "3", "--offsets.topic.num.partitions", "3",
		"--transaction.state.log.replication.factor", "3",
		"--transaction.state.log.num.partitions", "3",
		"--group.min.session.timeout.ms", "1000", "--group.initial.rebalance.delay.ms", "0"}
}

// startCluster starts the nodes and waits until they answer.
func (r *exactlyOnceRun) startCluster(ctx context.Context) (err error) {
	r.nodes, err = live.StartCluster(ctx, r.suite.binary, r.dir, exactlyOnceNodes,
		exactlyOnceSettings())
	var addresses []string
	for _, node := range r.nodes {
		addresses = append(addresses, node.Self.Clients)
	}
	r.suite.bootstrap = strings.Join(addresses, ",")
	return err
}

// prepare makes the topics, the source's file, the two applications and the reader.
func (r *exactlyOnceRun) prepare(ctx context.Context, atLeastOnce string) error {
	s := r.suite
	lines, err := s.topic(ctx, 1)
	if err != nil {
		return err
	}
	counts, err := s.topic(ctx, countPartitions)
	if err != nil {
		return err
	}
	rest, err := loopback.FreeAddress()
	if err != nil {
		return err
	}
	r.worker = connectWorker(rest)
	jar, err := buildWordCount(ctx, s.dir, s.java.classPath)
	if err != nil {
		return err
	}
	guarantee, support := "exactly_once_v2", "enabled"
	switch atLeastOnce {
	case streamsName:
		guarantee = "at_least_once"
	case connectName:
		support = "disabled"
	}
	fill := strings.NewReplacer("{bootstrap}", s.bootstrap, "{name}", s.topicName(),
		"{rest}", rest, "{guarantee}", guarantee, "{support}", support).Replace
	if r.connect, err = newApplication(connectName, r.dir, s.java.classPath,
		"org.apache.kafka.connect.cli.ConnectDistributed", fill(connectProperties)); err != nil {
		return err
	}
	if r.streams, err = newApplication(streamsName, r.dir,
		jar+string(os.PathListSeparator)+s.java.classPath, "WordCount", fill(streamsProperties),
		lines, counts, fmt.Sprint(countPartitions)); err != nil {
		return err
	}
	r.connect.topic, r.streams.topic = lines, counts
	if r.file, err = os.Create(filepath.Join(r.dir, "input.txt")); err != nil {
		return err
	}
	r.follower, err = r.reader(kgo.ReadCommitted())
	return err
}

// startApplications runs both until they have committed something, stops them in order, so that
// they leave their archives of classes, and starts them again.
func (r *exactlyOnceRun) startApplications(ctx context.Context) error {
	ctx, cancel := context.WithTimeout(ctx, 2*stallTime)
	defer cancel()
	if err := errors.Join(r.connect.start(), r.streams.start()); err != nil {
		return err
	}
	if err := r.until(ctx, func() error {
		return r.worker.putSource(ctx, r.file.Name(), r.connect.topic)
	}); err != nil {
		return err
	}
	if err := r.until(ctx, r.bothCommitted); err != nil {
		return err
	}
	for _, a := range r.applications() {
		if err := a.stop(ctx); err != nil {
			return err
		}
	}
	if err := errors.Join(r.connect.start(), r.streams.start()); err != nil {
		return err
	}
	return r.until(ctx, r.bothCommitted)
}

// close ends all processes.
func (r *exactlyOnceRun) close() error {
	var all []error
	if r.follower != nil {
		r.follower.Close()
	}
	if r.file != nil {
		all = append(all, r.file.Close())
	}
	for _, a := range r.applications() {
		if a != nil {
			a.kill()
		}
	}
	for _, node := range r.nodes {
		all = append(all, node.Close())
	}
	return errors.Join(all...)
}
