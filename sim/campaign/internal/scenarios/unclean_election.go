package scenarios

import (
	"slices"
	"time"

	"github.com/twmb/franz-go/pkg/kmsg"

	"odradek/core/batch"
	"odradek/core/kafka"
	"odradek/core/metadata/image"
	"odradek/core/task"
	"odradek/jepsen/check"
	"odradek/sim/campaign/internal/clients"
	"odradek/sim/campaign/internal/harness"
	"odradek/sim/campaign/internal/shape"
	"odradek/sim/chance"
	"odradek/sim/client"
)

// Unclean leader election prefers availability to durability by electing a replica outside the ISR.
// This scenario scripts it on one partition:
//
//	leader a, replica b   both have some records
//	a and b partitioned   a appends more records, and b leaves the ISR
//	a goes down           b is elected and appends different records
//	a returns             and must truncate the records that b never had
//
// Unless a second unclean election deposes b, the log ends up with exactly the shared records
// followed by those of b. The loss is intended, so the invariants skip the topic. In half of the
// runs, node a deletes all its records before going down, so its log start offset must decrease
// when it returns.
const (
	// deletionTimeout far exceeds the DeleteRecords timeout.
	deletionTimeout = 2 * time.Second
)

// uncleanElection is the scenario's client.
type uncleanElection struct {
	*clients.TopicOwner
	// kept holds the batches that the log must contain, and from is the offset of the first one.
	kept []string
	from kafka.Offset
	// shared is the end offset of the replicas' common prefix.
	shared kafka.Offset
}

// ElectUncleanly runs the scenario on two nodes that the quorum does not need.
func ElectUncleanly(r *harness.Run) {
	draw := chance.New(r.Shape.Seed, "unclean election")
	r.AwaitQuorum() // without this wait, a chosen node may be about to lead the quorum
	a, b := twoToSpare(r, &draw)
	if a == nil {
		return
	}
	g := &uncleanElection{TopicOwner: clients.AddTopicOwner(r, "unclean", harness.UncleanTopic)}
	byRequest := draw.OneIn(2)
	g.Do("the topic is made", func(t *task.Task) { g.Create(t, !byRequest, 1, a, b) })
	g.Do("first records", func(t *task.Task) { g.shared = g.write(t, 2, true) })
	g.Await("both have them", func(p *image.Partition) bool { return len(p.ISR) == 2 })
	r.World.PartitionLink(a.Node.Node, b.Node.Node)
	g.Do("records that will be lost", func(t *task.Task) { g.write(t, 1+int(draw.Below(2)), false) })
	deletes := draw.OneIn(2)
	if deletes {
		g.Do("records are deleted while the follower is in sync", g.deleteRecords)
	}
	g.Await("a replica leaves the ISR", func(p *image.Partition) bool { return len(p.ISR) == 1 })
	// Skip the election if the leader has already changed, because node a was fenced or b became the
	// quorum leader.
	if t := r.NewestImage().Topic(harness.UncleanTopic); t != nil &&
		t.Partition(0).Leader == a.ID && t.Partition(0).LeaderEpoch == 0 {
		if deletes {
			g.Do("all records are deleted", g.deleteRecords)
		}
		g.replaceLeader(a, b, byRequest, 1+int(draw.Below(3)))
	} else {
		r.World.RepairLink(a.Node.Node, b.Node.Node)
	}
	g.Close()
}

// replaceLeader stops node a, elects b and writes to it. It then restarts node a and checks the
// log.
func (u *uncleanElection) replaceLeader(a, b *harness.Node, byRequest bool, batches int) {
	r := u.Run
	a.TakeDown()
	if byRequest {
		u.Await("the partition has no leader",
			func(p *image.Partition) bool { return p.Leader == kafka.NoBroker })
		u.Do("the other one is elected", u.elect)
	}
	u.Await("the other one leads", func(p *image.Partition) bool { return p.Leader == b.ID })
	u.Do("other records", func(t *task.Task) { u.write(t, batches, true) })
	r.World.RepairLink(a.Node.Node, b.Node.Node)
	a.ComeBack()
	if again := u.awaitReturn(a, b); again && !byRequest {
		return // a second unclean election has lost b's records, which the topic allows
	}
	u.Do("all is read", u.read)
	b.Restart(shape.CleanShutdown)
	r.AwaitReplicas()
	u.Do("all is read again", u.read)
}

// awaitReturn waits until node a is back and the ISR is complete. It reports whether a second
// unclean election occurred because b was fenced before node a caught up. b can be fenced because
// its heartbeats may be a second late after a network partition heals.
func (u *uncleanElection) awaitReturn(a, b *harness.Node) (again bool) {
	var cache harness.BlockerCache
	back := false
	u.Run.AwaitConvergence(harness.AllInSync, func() harness.Blocker {
		newest := u.Run.NewestImage()
		if t := newest.Topic(harness.UncleanTopic); t != nil && !back {
			isr := t.Partition(0).ISR
			back = slices.Contains(isr, a.ID)
			again = back && len(isr) == 1 && newest.Broker(b.ID).Fenced
		}
		return u.Run.ReplicaBlocker(&cache)
	})
	return again
}

// twoToSpare chooses two nodes other than the active controller, such that a majority remains
// without the first. It returns nil if there are none.
func twoToSpare(r *harness.Run, draw *chance.Stream) (a, b *harness.Node) {
	var spare []*harness.Node
	for _, n := range r.Cluster.Brokers {
		if q := n.Quorum(); q != nil && !q.Leads() && n.QuorumCanSpare() {
			spare = append(spare, n)
		}
	}
	if len(spare) < 2 {
		return nil, nil
	}
	first := int(draw.Below(uint64(len(spare))))
	return spare[first], spare[(first+1)%len(spare)]
}

// write produces batches and returns their record count. Unless kept is set, the batches are meant
// to be lost and use acks=1.
func (u *uncleanElection) write(t *task.Task, batches int, kept bool) (records kafka.Offset) {
	for range batches {
		b, acks := u.NextBatch(), int16(1)
		if kept {
			acks = check.AcksAll
			u.kept = append(u.kept, sentPart(b))
		}
		if !u.WriteBatch(t, b, acks) {
			u.Fail("Produce to topic %s timed out", u.Topic.Name)
		}
		records += b.NextOffset() - b.BaseOffset()
	}
	return records
}

// deleteRecords deletes the leader's committed records. The follower is partitioned from the
// leader, so it does not learn of the deletion.
func (u *uncleanElection) deleteRecords(t *task.Task) {
	u.kept, u.from = nil, u.shared
	request := harness.DeleteRecords(2, harness.UncleanTopic, 0, kafka.NoOffset)
	request.TimeoutMillis = 100
	began := t.Now()
	u.CallLeader(t, u.Topic.Partition(0), request)
	if took := t.Now().Since(began); took > deletionTimeout {
		u.Violation("T-ResponseDue", "In a steady period responses arrive on time.",
			"DeleteRecords with a timeout of %d ms took %v", request.TimeoutMillis, took)
	}
}

// sentPart returns the part of a batch that the broker does not rewrite.
func sentPart(b batch.Batch) string { return string(b[17:]) }

// elect requests an unclean election.
func (u *uncleanElection) elect(t *task.Task) {
	request := harness.UncleanElection(harness.UncleanTopic)
	for {
		response := u.CallController(t, request).(*kmsg.ElectLeadersResponse)
		if len(response.Topics) == 1 {
			switch code := kafka.ErrorCode(response.Topics[0].Partitions[0].ErrorCode); code {
			case kafka.None, kafka.ErrElectionNotNeeded:
				return
			}
		}
		t.Sleep(client.RetryPause)
	}
}

// read reads the whole log and compares it with the expected batches. A batch may repeat once
// for each unanswered request.
func (u *uncleanElection) read(t *task.Task) {
	var found []string
	repeats := u.InDoubt
	for k := (&clients.Cursor{Topic: u.Topic, Offset: u.from}); len(found) < len(u.kept); {
		reply, ok := harness.Request(t, u.Client.Leader(t, u.Topic.Partition(0)), clients.NewFetch(k))
		if !ok || reply.ErrorCode != 0 || clients.FetchResult(reply, k).ErrorCode != 0 {
			t.Sleep(client.RetryPause)
			continue
		}
		part := clients.FetchResult(reply, k)
		for rest := part.RecordBatches; len(rest) > 0; {
			b, more, err := batch.Next(rest)
			if err != nil {
				break // the response ends with a partial batch
			}
			rest, k.Offset = more, b.NextOffset()
			if repeats > 0 && len(found) > 0 && found[len(found)-1] == sentPart(b) {
				repeats--
				continue
			}
			found = append(found, sentPart(b))
		}
		if int64(k.Offset) >= part.HighWatermark {
			break
		}
		if len(part.RecordBatches) == 0 && u.Run.Bucket != nil {
			t.Sleep(client.RetryPause) // the records are being downloaded
		}
	}
	if !slices.Equal(found, u.kept) {
		u.Fail("the %d batches of topic %s differ from the %d expected", len(found), u.Topic.Name,
			len(u.kept))
	}
}
