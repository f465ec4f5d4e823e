package live

import (
	"context"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/twmb/franz-go/pkg/kadm"
	"github.com/twmb/franz-go/pkg/kgo"
	"github.com/twmb/franz-go/pkg/kmsg"

	"odradek/core/batch"
	"odradek/core/metadata/record"
	"odradek/core/protocol/healing"
	"odradek/core/protocol/healing/healingconfig"
	"odradek/dev/testkit/suite"
	"odradek/netio/loopback"
	"odradek/netio/wait"
)

// healingPoll is the interval between the requests that observe the healer.
const healingPoll = 100 * time.Millisecond

// healingCluster is a cluster that gains and loses nodes. Its methods stop the test if they fail.
type healingCluster struct {
	*cluster
	t     *testing.T
	admin *kgo.Client
	// timeout limits each wait.
	timeout time.Duration
}

func newHealingCluster(t *testing.T, nodes *cluster) *healingCluster {
	admin := suite.Must(kgo.NewClient(kgo.SeedBrokers(nodes.bootstrap().seeds...),
		kgo.AlwaysRetryEOF(), kgo.MetadataMinAge(retryBackoff),
		kgo.RetryBackoffFn(func(int) time.Duration { return healingPoll })))
	t.Cleanup(func() {
		admin.Close()
		suite.NoError(t, nodes.exitError(), nodes.close())
		for _, p := range nodes.processes {
			if !t.Failed() {
				suite.NoError(t, os.RemoveAll(p.DataDir()))
			}
		}
	})
	return &healingCluster{cluster: nodes, t: t, admin: admin, timeout: stepTimeout}
}

// busyHostSettings keeps a node that waits for the CPU from being fenced. A process exit is still
// detected at once.
func busyHostSettings() []string {
	return []string{"--shards", "2", "--broker.session.timeout.ms", "6000"}
}

// healerSettings makes the healer react quickly, and move replicas however full the host's disk is.
func healerSettings() []string {
	return []string{"--" + healingconfig.Interval, "500",
		"--" + healingconfig.DiskHigh, "100", "--" + healingconfig.DiskLow, "100"}
}

// join starts an empty node with --join.
func (c *healingCluster) join(id int, binary string, settings []string) *Process {
	c.t.Helper()
	p := &Process{Binary: binary, Self: Member{ID: id, Clients: loopback.MustFreeAddress(c.t)}}
	p.Dir = filepath.Join(filepath.Dir(c.processes[0].Dir), p.name())
	p.Settings = slices.Concat(settings, []string{"--process.roles", "broker",
		"--join", strings.Join(c.bootstrap().seeds, ",")})
	c.processes = append(c.processes, p)
	suite.NoError(c.t, c.start(c.t.Context()))
	return p
}

// lose kills a node and deletes its disk.
func (c *healingCluster) lose(p *Process) {
	c.t.Helper()
	p.Kill()
	suite.NoError(c.t, os.RemoveAll(p.DataDir()))
	c.processes = slices.DeleteFunc(c.processes, func(other *Process) bool { return other == p })
}

// eventually repeats a check until it passes. No node may exit meanwhile.
func (c *healingCluster) eventually(description string, check func(context.Context) error) {
	c.t.Helper()
	err := wait.For(c.t.Context(), healingPoll, c.timeout, func() error {
		suite.NoError(c.t, c.exitError())
		return check(c.t.Context())
	})
	if err != nil {
		c.t.Fatalf("wait until %s: %v", description, err)
	}
}

// status returns the healer's status, or nil if the active controller has none.
func (c *healingCluster) status(ctx context.Context) (*healing.Status, error) {
	request := describeQuorumRequest()
	healing.RequestStatus(request)
	response, err := request.RequestWith(ctx, c.admin)
	if err != nil {
		return nil, err
	}
	return healing.ReadStatus(response), nil
}

// awaitStatus waits until a condition holds for the given number of consecutive polls.
func (c *healingCluster) awaitStatus(description string, polls int,
	holds func(*healing.Status) bool) {
	c.t.Helper()
	held := 0
	c.eventually(description, func(ctx context.Context) error {
		s, err := c.status(ctx)
		held++
		if s == nil || s.State == healing.Starting || !holds(s) {
			held = 0
		}
		if held < polls {
			return errors.Join(err, fmt.Errorf("the status is %+v", s))
		}
		return nil
	})
}

// severalPasses is a number of polls during which the healer plans repeatedly.
const severalPasses = 20

func hasObstacle(s *healing.Status, kind healing.ObstacleKind) bool {
	return slices.ContainsFunc(s.Obstacles, func(o healing.Obstacle) bool { return o.Kind == kind })
}

// awaitReplicated waits until each partition has three replicas, all in the ISR and on running
// nodes. It returns that metadata.
func (c *healingCluster) awaitReplicated() (m kadm.Metadata) {
	c.t.Helper()
	c.eventually("all partitions are fully replicated", func(ctx context.Context) (err error) {
		if m, err = kadm.NewClient(c.admin).Metadata(ctx); err != nil {
			return err
		}
		if len(m.Brokers) != len(c.processes) {
			return fmt.Errorf("the brokers are %v", m.Brokers.NodeIDs())
		}
		m.Topics.EachPartition(func(p kadm.PartitionDetail) {
			lost := slices.ContainsFunc(p.Replicas, func(id int32) bool { return c.node(id) == nil })
			if lost || len(p.Replicas) != 3 || len(p.ISR) != 3 {
				err = fmt.Errorf("%s-%d has replicas %v and ISR %v", p.Topic, p.Partition, p.Replicas, p.ISR)
			}
		})
		return errors.Join(err, m.Topics.Error())
	})
	return m
}

// node returns nil for a lost node.
func (c *healingCluster) node(id int32) *Process {
	for _, p := range c.processes {
		if p.Self.ID == int(id) {
			return p
		}
	}
	return nil
}

// reassigning returns the partitions that ListPartitionReassignments shows with a new replica.
func (c *healingCluster) reassigning(ctx context.Context) (all []partitionName, err error) {
	response, err := kmsg.NewPtrListPartitionReassignmentsRequest().RequestWith(ctx, c.admin)
	if err != nil {
		return nil, err
	}
	for _, t := range response.Topics {
		for _, p := range t.Partitions {
			if len(p.AddingReplicas) > 0 {
				all = append(all, partitionName{t.Topic, p.Partition})
			}
		}
	}
	return all, nil
}

// replicaChanges returns every change of a replica list since the cluster's creation. It reads the
// metadata log, because polling can miss a move. These tests are too short for a snapshot.
func (c *healingCluster) replicaChanges() (changes []*record.PartitionChangeRecord) {
	c.t.Helper()
	c.eventually("the metadata log is read", func(context.Context) error {
		changes = nil
		return eachBatch(c.processes[0], partitionName{metadataTopic, 0}, func(b batch.Batch) {
			if b.IsControl() {
				return
			}
			records := b.Records(batch.Limits{})
			for records.Next() {
				parsed := suite.Must(record.Parse(records.Record().Value))
				if change, ok := parsed.(*record.PartitionChangeRecord); ok && change.Replicas != nil {
					changes = append(changes, change)
				}
			}
			suite.NoError(c.t, records.Err())
		})
	})
	return changes
}

// eachBatch visits the batches in a replica's files. They must be valid and contiguous from offset
// 0. A concurrent write can cause an error.
func eachBatch(p *Process, name partitionName, visit func(batch.Batch)) error {
	segments, _ := filepath.Glob(filepath.Join(p.DataDir(), name.String(), "*.log"))
	if len(segments) == 0 {
		return fmt.Errorf("%s has no segment of %s", p.name(), name)
	}
	var next int64
	for _, segment := range segments {
		rest, err := os.ReadFile(segment)
		if err != nil {
			return err
		}
		for len(rest) > 0 {
			var b batch.Batch
			if b, rest, err = batch.Next(rest); err == nil {
				err = b.Check()
			}
			if err != nil {
				return fmt.Errorf("%s: %w", segment, err)
			}
			if int64(b.BaseOffset()) != next {
				return fmt.Errorf("%s continues at offset %d, want %d", segment, b.BaseOffset(), next)
			}
			next = int64(b.NextOffset())
			visit(b)
		}
	}
	return nil
}
