package cases

import (
	"context"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"strings"

	"github.com/twmb/franz-go/pkg/kgo"

	"odradek/dev/conformance/internal/server"
	"odradek/jepsen/live"
	"odradek/netio/loopback"
)

const (
	// exactlyOnceNodes is both the size of the cluster and the replication factor.
	exactlyOnceNodes = 3
	// countPartitions is the number of partitions for words and counts. The lines topic has one
	// partition, so that the lines are totally ordered.
	countPartitions = 3
)

// startCluster starts the nodes and waits until they respond.
func (r *exactlyOnceRun) startCluster(ctx context.Context) (err error) {
	r.nodes, err = live.StartCluster(ctx, r.suite.Binary, r.dir, exactlyOnceNodes,
		server.ClusterSettings())
	var addresses []string
	for _, node := range r.nodes {
		addresses = append(addresses, node.Self.Clients)
	}
	r.suite.Bootstrap = strings.Join(addresses, ",")
	return err
}

// prepare creates the topics, the input file, both applications and the consumer.
func (r *exactlyOnceRun) prepare(ctx context.Context, atLeastOnce string) error {
	s := r.suite
	lines, err := s.CreateTopic(ctx, 1)
	if err != nil {
		return err
	}
	counts, err := s.CreateTopic(ctx, countPartitions)
	if err != nil {
		return err
	}
	rest, err := loopback.FreeAddress()
	if err != nil {
		return err
	}
	r.worker = connectWorker(rest)
	jar, err := buildWordCount(ctx, s.Dir, s.Java.ClassPath)
	if err != nil {
		return err
	}
	guarantee, support := "exactly_once_v2", "enabled"
	switch atLeastOnce {
	case StreamsName:
		guarantee = "at_least_once"
	case ConnectName:
		support = "disabled"
	}
	fill := strings.NewReplacer("{bootstrap}", s.Bootstrap, "{name}", s.TopicName(),
		"{rest}", rest, "{guarantee}", guarantee, "{support}", support).Replace
	if r.connect, err = newApplication(ConnectName, r.dir, s.Java.ClassPath,
		"org.apache.kafka.connect.cli.ConnectDistributed", fill(connectProperties)); err != nil {
		return err
	}
	if r.streams, err = newApplication(StreamsName, r.dir,
		jar+string(os.PathListSeparator)+s.Java.ClassPath, "WordCount", fill(streamsProperties),
		lines, counts, fmt.Sprint(countPartitions)); err != nil {
		return err
	}
	r.connect.topic, r.streams.topic = lines, counts
	if r.file, err = os.Create(filepath.Join(r.dir, "input.txt")); err != nil {
		return err
	}
	r.consumer, err = r.newConsumer(kgo.ReadCommitted())
	return err
}

// startApplications runs both applications until they have committed, and then stops and restarts
// them. The clean stop makes each JVM write its class data sharing archive, which speeds up later
// starts.
func (r *exactlyOnceRun) startApplications(ctx context.Context) error {
	ctx, cancel := context.WithTimeout(ctx, 2*stallTimeout)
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
		if err := a.stop(); err != nil {
			return err
		}
	}
	if err := errors.Join(r.connect.start(), r.streams.start()); err != nil {
		return err
	}
	return r.until(ctx, r.bothCommitted)
}

// close kills all processes.
func (r *exactlyOnceRun) close() error {
	var all []error
	if r.consumer != nil {
		r.consumer.Close()
	}
	if r.file != nil {
		all = append(all, r.file.Close())
	}
	for _, a := range r.applications() {
		if a != nil {
			a.process.Kill()
		}
	}
	for _, node := range r.nodes {
		all = append(all, node.Close())
	}
	return errors.Join(all...)
}
