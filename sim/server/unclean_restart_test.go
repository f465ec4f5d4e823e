package server_test

import (
	"bytes"
	"fmt"
	"slices"
	"testing"
	"time"

	"odradek/controller"
	"odradek/core/env"
	"odradek/core/kafka"
	"odradek/core/metadata/config"
	"odradek/core/metadata/image"
	"odradek/core/task"
	"odradek/dev/testkit/suite"
	"odradek/sim"
	"odradek/sim/client"
	"odradek/sim/disk"
	"odradek/sim/server"
	"odradek/sim/simobjects"
)

// replicaSet is a cluster of three brokers with one partition, driven step by step. With dedicated
// controllers, any number of the brokers can be down.
type replicaSet struct {
	*ordersCluster
	// boots is called for each process that starts.
	boots func(*env.World)
	// first is the preferred leader.
	first, second, third *server.Node
}

func newReplicaSet(t *testing.T, policy, minISR string, voters ...kafka.BrokerID) *replicaSet {
	return startReplicaSet(t, nil, voters, config.Entry{Name: config.FlushPolicy, Value: policy},
		config.Entry{Name: config.MinInsyncReplicas, Value: minISR})
}

// startReplicaSet is newReplicaSet with any flags, and a bucket unless that is nil.
func startReplicaSet(t *testing.T, bucket *simobjects.Bucket, voters []kafka.BrokerID,
	flags ...config.Entry) *replicaSet {
	s := &replicaSet{ordersCluster: withOrders(newRig(t, sim.Config{Seed: 1}))}
	s.boots = func(*env.World) {}
	ids := append([]kafka.BrokerID{1, 2, 3}, voters...)
	slices.Sort(ids)
	for _, id := range slices.Compact(ids) {
		n := s.addNode(server.Config{ID: id, Cluster: voters, OnlyController: id > 3,
			Boots: func(w *env.World) { s.boots(w) }, Settings: config.Sources{Flags: flags}})
		n.Bucket = bucket
		n.KeepDown()
	}
	s.world.RunFor(3 * time.Second)
	s.do(s.createOrders)
	s.world.RunFor(time.Second)
	replicas := s.partition().Replicas
	s.first, s.second, s.third = s.all[replicas[0]-1], s.all[replicas[1]-1], s.all[replicas[2]-1]
	s.commit()
	return s
}

func newReplicaSetWithControllers(t *testing.T, policy, minISR string) *replicaSet {
	return newReplicaSet(t, policy, minISR, 4, 5, 6)
}

func (s *replicaSet) do(step func(*task.Task, *client.Client)) {
	s.t.Helper()
	s.doWithin(5*time.Second, step)
}

// commit writes one record with acks=all.
func (s *replicaSet) commit() {
	s.t.Helper()
	s.commitAs(client.Anonymous())
}

func (s *replicaSet) commitAs(producer client.Producer) {
	s.t.Helper()
	s.do(func(on *task.Task, of *client.Client) {
		n := uint32(len(s.acknowledged))
		b, _ := new(client.Builder).Build(client.Origin{Client: 1, Operation: n},
			client.Shape{Records: 1, ValueBytes: 100, Timestamp: s.driver.Wall()}, producer)
		for {
			if offset, ok := s.produce(on, of, b); ok {
				if before, twice := s.acknowledged[offset]; twice {
					s.t.Errorf("records %d and %d are both at offset %d", before, n, offset)
				}
				s.acknowledged[offset] = n
				return
			}
		}
	})
}

func (s *replicaSet) controller() *server.Node { return s.cluster.Controller() }

func (s *replicaSet) partition() *image.Partition {
	return s.controller().Shards()[0].Metadata().Partition(s.topic)
}

// expect checks the partition's leader and ISR size. A nil leader means that there must be none.
func (s *replicaSet) expect(leader *server.Node, isr int) {
	s.t.Helper()
	id := kafka.NoBroker
	if leader != nil {
		id = leader.ID
	}
	if p := s.partition(); p.Leader != id || len(p.ISR) != isr {
		s.t.Fatalf("leader %d, ISR %v, ELR %v; want leader %d and an ISR of %d", p.Leader, p.ISR, p.ELR,
			id, isr)
	}
}

// lossyCrash saves the node's first segment as it is now. The returned function kills the node and
// restores that segment, so that all later records are lost.
func lossyCrash(n *server.Node) func() {
	const segment = "orders-0/00000000000000000000.log"
	flushed, _ := n.Disk().Contents(segment)
	return func() {
		n.Kill()
		n.Disk().Put(segment, bytes.Clone(flushed))
	}
}

func TestUncleanRestartWaitsForTheELR(t *testing.T) {
	suite.LongOnly(t)
	s := newReplicaSetWithControllers(t, config.FlushBackground, "2")
	crash := lossyCrash(s.first)
	s.steps(s.commit, s.second.Stop, s.third.Stop, crash, s.first.Start)
	s.expect(nil, 1)
	s.steps(s.third.Start)
	s.do(s.readAll)
}

func TestWholeClusterCrashElectsTheLongestLog(t *testing.T) {
	suite.LongOnly(t)
	for complete := range 3 {
		for _, minISR := range []string{"1", "2"} {
			t.Run(fmt.Sprint(complete, "/", minISR), func(t *testing.T) {
				s := newReplicaSet(t, config.FlushBackground, minISR, 1, 2, 3)
				crashes := []func(){lossyCrash(s.all[0]), lossyCrash(s.all[1]),
					lossyCrash(s.all[2])}
				crashes[complete] = s.all[complete].Kill
				s.commit()
				for _, crash := range crashes {
					crash()
				}
				s.steps(s.all[0].Start, s.all[1].Start, s.all[2].Start)
				s.do(s.readAll)
			})
		}
	}
}

func TestUncleanRecoveryStopsWaitingForALostReplica(t *testing.T) {
	suite.LongOnly(t)
	s := newReplicaSetWithControllers(t, config.FlushBackground, "1")
	crash := lossyCrash(s.first)
	s.steps(s.commit, s.second.Kill, s.third.Kill, crash, s.first.Start, s.third.Start)
	s.expect(nil, 0)
	// Kill the active controller. Its successor lacks the brokers' reports of where their logs end.
	s.steps(s.controller().Kill)
	s.world.RunFor(controller.RecoveryTimeout)
	s.do(s.readAll)
}

func TestOldDiskOfTheLastISRMemberIsDetected(t *testing.T) {
	suite.LongOnly(t)
	s := newReplicaSetWithControllers(t, config.FlushDurable, "1")
	s.steps(s.first.Stop)
	restore := s.backUpDisk(s.first)
	s.steps(s.first.Start, s.commit, s.second.Stop, s.third.Stop, s.first.Stop, restore, s.first.Start)
	s.expect(nil, 0)
	s.steps(s.second.Start, s.third.Start)
	s.do(s.readAll)
}

// With durable flushing, the last ISR member becomes the leader again as soon as it restarts, even
// if a crash interrupted its previous registration.
func TestDurableCrashKeepsEligibility(t *testing.T) {
	suite.LongOnly(t)
	const file = "odradek.broker-epoch"
	s := newReplicaSetWithControllers(t, config.FlushDurable, "2")
	n := s.first
	s.steps(s.second.Stop, s.third.Stop)
	for _, moment := range []disk.Moment{disk.Before, disk.After} {
		for write := range 2 {
			s.steps(n.PowerLoss)
			place := disk.Place{Verb: disk.Rename, File: file}
			crash := func() { n.Doom(true) }
			if write == 0 {
				n.Disk().AimAt(place, moment, crash)
			}
			before, _ := n.Disk().Contents(file)
			n.Start()
			if write == 1 {
				s.world.RunWhile(s.world.Now().Plus(time.Second), func() bool {
					now, _ := n.Disk().Contents(file)
					return bytes.Equal(now, before)
				})
				n.Disk().AimAt(place, moment, crash)
			}
			if s.world.RunFor(3 * time.Second); n.Up() {
				t.Fatalf("no crash %v write %d", moment, write)
			}
			s.steps(n.Start)
			s.expect(n, 1)
		}
	}
	// A directory written by Odradek 0.2 or earlier lacks this file.
	s.steps(n.Kill, func() { n.Disk().RemoveAll(file) }, n.Start)
	s.expect(n, 1)
}
