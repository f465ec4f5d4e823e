package rebalance

import (
	"context"
	"fmt"
	"slices"
	"time"

	"github.com/twmb/franz-go/pkg/kadm"
	"github.com/twmb/franz-go/pkg/kgo"
	"github.com/twmb/franz-go/pkg/kmsg"

	"odradek/client/admin"
	"odradek/core/kafka"
	"odradek/core/protocol/healing"
	"odradek/core/protocol/healing/healingconfig"
)

// Cluster is the connection to a cluster.
type Cluster struct {
	Client *kgo.Client
	// Broker sends all requests to one broker while that responds, so that metadata never regresses.
	Broker kmsg.Requestor
	// timeout is how long a broker may take to describe its directories.
	timeout time.Duration
}

// Connect returns the cluster of a client.
func Connect(client *kgo.Client, timeout time.Duration) Cluster {
	return Cluster{client, admin.AnyBroker(client), timeout}
}

// Assignments has the replicas of all partitions, and the exclusions that restrict them.
type Assignments struct {
	Metadata *kadm.Metadata
	// Healing is nil if the cluster has no healer.
	Healing *healing.Status
	// reassigning has the controller's replica lists. They override those in Metadata, which a broker
	// may report from before the reassignment.
	reassigning map[admin.PartitionID]admin.Reassignment
}

// Layout is the state of the cluster from which a Plan is computed.
type Layout struct {
	Assignments
	Registered kadm.BrokerDetails
	Limits     Limits
	Sizes      Sizes
	Hidden     Hidden
	dirs       *admin.LogDirs
}

// ReadLayout describes the cluster. drained is the broker to drain, or NoBroker.
func (c Cluster) ReadLayout(ctx context.Context, drained kafka.BrokerID) (l *Layout, err error) {
	l = &Layout{}
	if l.Assignments, err = c.ReadAssignments(ctx); err != nil {
		return nil, err
	}
	l.Registered = admin.RegisteredBrokers(ctx, c.Broker)
	if l.dirs, err = c.readDirs(ctx, drained); err != nil {
		return nil, err
	}
	if l.Hidden, err = c.readHidden(ctx, l, drained); err != nil {
		return nil, err
	}
	l.Sizes = sizesOf(l.dirs)
	l.Limits = c.readWatermarks(ctx, l).above(l.meanUsage(drained))
	return l, nil
}

// ReadAssignments returns the current assignments.
func (c Cluster) ReadAssignments(ctx context.Context) (a Assignments, err error) {
	a.reassigning, err = admin.ReassignmentsDuring(ctx, c.Client, func() (err error) {
		a.Metadata, err = admin.ReadMetadata(ctx, c.Broker)
		return err
	})
	if err != nil {
		return a, err
	}
	a.Healing, err = admin.ReadHealing(ctx, c.Broker)
	return a, err
}

// OperatorTopics returns the topic of each reassignment in flight that is not the healer's.
func (a Assignments) OperatorTopics() (topics []string) {
	for _, r := range a.reassigning {
		if r.IsOperators(a.Healing) {
			topics = append(topics, r.Topic)
		}
	}
	return topics
}

func (a Assignments) partition(id admin.PartitionID) kadm.PartitionDetail {
	return a.Metadata.Topics[id.Topic].Partitions[id.Partition]
}

// target returns the replicas that a partition has after any reassignment in flight.
func (a Assignments) target(id admin.PartitionID) []int32 {
	if r, inFlight := a.reassigning[id]; inFlight {
		return r.Target()
	}
	return a.partition(id).Replicas
}

// hosts reports whether a broker has a replica, including one that is being added or removed.
func (a Assignments) hosts(broker kafka.BrokerID, id admin.PartitionID) bool {
	if r, inFlight := a.reassigning[id]; inFlight {
		return slices.Contains(r.Replicas, int32(broker))
	}
	return slices.Contains(a.partition(id).Replicas, int32(broker))
}

func (a Assignments) isDown(broker int32) bool {
	return !slices.ContainsFunc(a.Metadata.Brokers,
		func(b kadm.BrokerDetail) bool { return b.NodeID == broker })
}

// IsExcluded reports whether an operator has excluded or drained a broker.
func (a Assignments) IsExcluded(broker kafka.BrokerID) bool {
	return a.Healing != nil && (slices.Contains(a.Healing.ExcludedBrokers, broker) ||
		slices.Contains(a.Healing.DrainedBrokers, broker))
}

// Refillable returns the drained brokers that are running, and are not otherwise excluded.
func (a Assignments) Refillable() []kafka.BrokerID {
	if a.Healing == nil {
		return nil
	}
	return slices.DeleteFunc(admin.Without(a.Healing.DrainedBrokers, a.Healing.ExcludedBrokers),
		func(id kafka.BrokerID) bool { return a.isDown(int32(id)) })
}

// WithoutDrains returns the assignments as they will be once the drains of some brokers have ended.
func (a Assignments) WithoutDrains(brokers []kafka.BrokerID) Assignments {
	if a.Healing != nil {
		a.Healing = new(*a.Healing)
		a.Healing.DrainedBrokers = admin.Without(a.Healing.DrainedBrokers, brokers)
	}
	return a
}

func (a Assignments) excludesAny(brokers []int32) bool {
	return slices.ContainsFunc(convert[kafka.BrokerID](brokers), a.IsExcluded)
}

func (a Assignments) excludesTopic(name string) bool {
	return a.Healing != nil && healingconfig.ExcludesTopic(a.Healing.ExcludedTopics, name)
}

func idOf(topic string, partition int32) admin.PartitionID {
	return admin.PartitionID{Topic: topic, Partition: partition}
}

func nameOf(id admin.PartitionID) string { return fmt.Sprint(id.Topic, "-", id.Partition) }

func convert[To, From ~int32](ids []From) (converted []To) {
	for _, id := range ids {
		converted = append(converted, To(id))
	}
	return converted
}
