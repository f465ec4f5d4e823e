package server_test

import (
	"bytes"
	"errors"
	"fmt"
	"maps"
	"path"
	"strings"
	"testing"
	"time"

	"github.com/twmb/franz-go/pkg/kmsg"

	"odradek/core/kafka"
	"odradek/core/log"
	"odradek/dev/testkit/suite"
	"odradek/sim/server"
)

const shortenedWarning = "the oldest segments of a log were deleted"

// segmentBytes is about the size of each segment of newSegmentRig.
const segmentBytes = 12 << 10

// newSegmentRig returns a rig whose replicas have the offsets 0 to 3, each in its own segment.
func newSegmentRig(t *testing.T, replicas ...int32) *diskRig {
	r := newDiskRig(t, rigOptions{cluster: len(replicas) > 1, keyBytes: segmentBytes})
	r.create()
	if len(replicas) > 1 {
		r.assign(rigTimeout, replicas...)
	}
	r.configure("segment.ms", "100")
	r.expectOnline()
	for range 4 {
		r.world.RunFor(time.Second)
		r.produce()
	}
	return r
}

func (r *diskRig) configure(name, value string) {
	r.setConfigs(r.controller(), "orders", name+"="+value)
}

// deleteSegments deletes the files with a suffix of the segments at some offsets.
func (r *diskRig) deleteSegments(n *server.Node, suffix string, bases ...kafka.Offset) {
	r.t.Helper()
	for _, base := range bases {
		prefix, found := fmt.Sprintf("%020d.", base), false
		for _, name := range n.Disk().Names(ordersDir) {
			if strings.HasPrefix(name, prefix) && strings.HasSuffix(name, suffix) {
				n.Disk().RemoveAll(path.Join(ordersDir, name))
				found = true
			}
		}
		if !found {
			r.t.Fatalf("there is no segment %d: %v", base, n.Disk().Names(ordersDir))
		}
	}
}

// expectStart checks that all nodes have exactly the records from an offset on.
func (r *diskRig) expectStart(start kafka.Offset) {
	r.t.Helper()
	maps.DeleteFunc(r.acknowledged, func(at kafka.Offset, _ []byte) bool { return at < start })
	r.await(fmt.Sprint("the logs start at ", start), func() bool {
		for _, n := range []*server.Node{r.node, r.controller()} {
			own := n.Replica("orders", 0)
			if own == nil || own.Log.LogStartOffset() != start || own.Log.HasOffloaded() {
				return false
			}
		}
		return r.isOnline() && len(r.partition().ISR) == len(r.partition().Replicas)
	})
	for offset, value := range r.acknowledged {
		if got := r.fetch(offset); !bytes.Contains(got.RecordBatches, value) {
			r.t.Errorf("offset %d lacks %s: %v", offset, value, kafka.ErrorCode(got.ErrorCode))
		}
	}
}

func (r *diskRig) fetch(offset kafka.Offset) kmsg.FetchResponseTopicPartition {
	q := kmsg.NewPtrFetchRequest()
	q.Version = 13
	p := kmsg.NewFetchRequestTopicPartition()
	p.FetchOffset = int64(offset)
	p.PartitionMaxBytes = 1 << 20
	q.Topics = []kmsg.FetchRequestTopic{{TopicID: r.topic,
		Partitions: []kmsg.FetchRequestTopicPartition{p}}}
	return r.call(r.leader(), q).(*kmsg.FetchResponse).Topics[0].Partitions[0]
}

func TestDeletedOldestSegmentsAdvanceTheLogStart(t *testing.T) {
	suite.LongOnly(t)
	stops := []struct {
		name string
		// stop ends the node's run, or prepares for a deletion while it runs.
		stop func(r *diskRig)
	}{
		{"clean", (*diskRig).stop},
		{"killed", func(r *diskRig) { r.node.Kill() }},
		{"without states", func(r *diskRig) {
			r.stop()
			r.node.Disk().RemoveAll(logStatesFile)
		}},
		{"running", func(*diskRig) {}},
		{"running with closed files", func(r *diskRig) {
			r.stop()
			r.start()
			r.await("the partition is online", r.isOnline)
		}},
	}
	for _, c := range stops {
		for _, suffix := range []string{"", ".log"} {
			for _, bases := range [][]kafka.Offset{{0}, {0, 1, 2}} {
				t.Run(fmt.Sprint(c.name, suffix, bases), func(t *testing.T) {
					r := newSegmentRig(t, 1)
					c.stop(r)
					r.deleteSegments(r.node, suffix, bases...)
					if r.node.Up() {
						r.fetch(0)
						r.world.RunFor(6 * time.Minute) // includes a retention check
					} else {
						r.start()
					}
					r.expectStart(kafka.Offset(len(bases)))
					r.produce()
					r.losePower()
					r.start()
					r.expectStart(kafka.Offset(len(bases)))
					if n := r.countLogged(shortenedWarning); n != 1 {
						t.Errorf("got %d warnings:\n%s", n, &r.messages)
					}
				})
			}
		}
	}
}

func TestDeletedOldestSegmentsReturnFromAReplica(t *testing.T) {
	suite.LongOnly(t)
	for _, running := range []bool{false, true} {
		r := newSegmentRig(t, 1, 2)
		if !running {
			r.stop()
		}
		r.deleteSegments(r.node, "", 0, 1)
		if !running {
			r.start()
		}
		r.world.RunFor(6 * time.Minute)
		r.expectStart(0)
		if r.node.Disk().Names(ordersDir)[0][:20] != fmt.Sprintf("%020d", 0) {
			t.Errorf("running: %v; the replica has %v", running, r.node.Disk().Names(ordersDir))
		}
	}
}

// The deletion takes the disk from just above cluster.healing.disk.high.percent to just below it.
func TestDeletedOldestSegmentsDoNotRefillTheDisk(t *testing.T) {
	suite.LongOnly(t)
	for policy, start := range map[string]kafka.Offset{"delete": 3, "compact": 0} {
		for _, running := range []bool{false, true} {
			t.Run(fmt.Sprint(policy, running), func(t *testing.T) {
				r := newSegmentRig(t, 1, 2)
				r.configure("min.compaction.lag.ms", "86400000")
				r.configure("cleanup.policy", policy)
				if !running {
					r.stop()
					r.start() // replaces the journal, which changes the free space
				}
				r.expectStart(0)
				_, total := r.node.Disk().Space()
				r.node.Disk().Squeeze(total/100*15 - 2*segmentBytes)
				if !running {
					r.stop()
				}
				r.deleteSegments(r.node, ".log", 0, 1, 2)
				if running {
					r.fetch(0)
				} else {
					r.start()
				}
				r.world.RunFor(6 * time.Minute) // includes a retention check
				if got := r.node.Replica("orders", 0).Log.LogStartOffset(); got != start {
					t.Errorf("the log starts at %d:\n%s", got, &r.messages)
				}
				r.await("the ISR is complete", func() bool { return len(r.partition().ISR) == 2 })
			})
		}
	}
}

func TestOldestSegmentsDeletedOnEveryReplica(t *testing.T) {
	r := newSegmentRig(t, 1, 2)
	r.stop()
	r.peer.Kill()
	r.deleteSegments(r.node, "", 0, 1)
	r.deleteSegments(r.peer, "", 0, 1)
	r.startNode(r.peer)
	r.start()
	r.expectStart(2)
	r.world.RunFor(10 * time.Second)
	if r.node.Replica("orders", 0).Log.LogEndOffset() != 4 ||
		strings.Contains(r.messages.String(), "cannot repair") {
		t.Errorf("the replicas do not settle:\n%s", &r.messages)
	}
}

// A hole keeps the partition offline, and does not change the log: both remedies work afterwards.
func TestHoleAfterDeletedOldestSegment(t *testing.T) {
	for _, restores := range []bool{true, false} {
		r := newSegmentRig(t, 1)
		r.stop()
		restore := backUpDir(r.node.Disk(), ordersDir)
		r.deleteSegments(r.node, "", 0, 2)
		r.start()
		r.expectOffline()
		if err := r.node.Replica("orders", 0).Log.Failed(); !errors.Is(err, log.ErrCorrupt) ||
			!strings.Contains(err.Error(), "delete the older segments too") {
			t.Errorf("the error is %v", err)
		}
		r.stop()
		start := kafka.Offset(0)
		if restores {
			restore()
		} else {
			r.deleteSegments(r.node, "", 1)
			start = 3
		}
		r.start()
		r.expectStart(start)
	}
}

// A deletion by age removes the active segment of an idle partition too.
func TestDeletedEmptySegmentIsRecreated(t *testing.T) {
	for _, stop := range []func(*diskRig){(*diskRig).stop, (*diskRig).losePower} {
		r := newDiskRig(t, rigOptions{})
		r.create()
		r.expectOnline()
		r.stop()
		r.start()
		stop(r)
		r.deleteSegments(r.node, ".log", 0)
		r.start()
		r.expectOnline()
		r.produce()
		r.losePower()
		r.start()
		r.expectOnline()
	}
}

func TestMissingTailNeedsAnOperator(t *testing.T) {
	suite.LongOnly(t)
	for _, replicas := range [][]int32{{1}, {1, 2}} {
		for _, bases := range [][]kafka.Offset{{3}, {0, 1, 2, 3}} {
			t.Run(fmt.Sprint(replicas, bases), func(t *testing.T) {
				r := newSegmentRig(t, replicas...)
				r.stop()
				r.deleteSegments(r.node, ".log", bases...)
				if r.peer != nil {
					r.world.RunFor(time.Minute) // includes a checkpoint
					r.peer.Kill()
					r.deleteSegments(r.peer, ".log", bases...)
					r.startNode(r.peer)
				}
				r.start()
				r.world.RunFor(15 * time.Second)
				for _, id := range replicas { // the command fails unless it names the last ISR member
					isAdvised := r.hasLogged(fmt.Sprintf("cluster recover %d --execute", id))
					if isAdvised != (r.partition().ISR[0] == kafka.BrokerID(id)) {
						t.Errorf("wrong advice on node %d:\n%s", id, &r.messages)
					}
				}
				r.expectEmptyStart()
			})
		}
	}
}

// A replica that is marked as lost for its missing segments returns with them.
func TestRestoredSegmentsNeedNoElection(t *testing.T) {
	for _, o := range []rigOptions{{}, {cluster: true}, {dataDirs: []string{"/a", "/b"}}} {
		r := newDiskRig(t, o)
		r.create()
		r.expectOnline()
		r.produce()
		home := r.node.Disk()
		if o.dataDirs != nil {
			home = r.node.LogDirs[r.home()].Disk
		}
		r.stop()
		restore := backUpDir(home, ordersDir)
		home.RemoveAll(path.Join(ordersDir, "00000000000000000000.log"))
		r.start()
		r.expectOffline()
		r.stop()
		restore()
		r.start()
		r.expectOnline()
	}
}
