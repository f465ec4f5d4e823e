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
	"odradek/sim/campaign/internal/invariants"
	"odradek/sim/campaign/internal/rpc"
	"odradek/sim/campaign/internal/shape"
	"odradek/sim/chance"
	"odradek/sim/client"
)

// A topic may rather lose records than be without a leader: then a replica that was not in sync
// leads when no other is there. In some runs of several nodes this is done to one partition on
// purpose, when all has healed:
//
//	leader a, replica b   both have some records
//	a and b are cut off   a takes more records, and b falls out of sync
//	a goes down           b leads, and takes others instead
//	a comes back          and has to give up what b has never had
//
// Unless b is replaced uncleanly too, the log ends with the first records, b's, and no others. That
// records are lost here is what was asked for, so the invariants leave the topic out. Half of the
// time a deletes all that it has before it goes down: then its log has to begin earlier again.
const (
	// uncleanOneIn is how many runs of several nodes there are for each in which that is done.
	uncleanOneIn = 3
	// deletionPatience is far more than the time that the client gives a deletion.
	deletionPatience = 2 * time.Second
)

// uncleanElection is the client of that topic.
type uncleanElection struct {
	*clients.TopicOwner
	// kept is what the log must hold from an offset on, batch by batch.
	kept []string
	from kafka.Offset
	// shared is where the records end that both replicas have.
	shared kafka.Offset
}

// ElectUncleanly does all of it, to two nodes that the quorum can do without.
func ElectUncleanly(r *harness.Run) {
	draw := chance.New(r.Shape.Seed, "unclean election")
	if r.Shape.Nodes < 3 || r.World.Failure() != nil || r.Cluster.RefusesToStart() ||
		!draw.OneIn(uncleanOneIn) {
		return
	}
	r.AwaitQuorum() // else one of the two may be about to lead the quorum
	a, b := twoToSpare(r, &draw)
	if a == nil {
		return
	}
	g := &uncleanElection{TopicOwner: clients.AddTopicOwner(r, "gambler", invariants.UncleanTopic)}
	byRequest := draw.OneIn(2)
	g.Do("the topic is made", func(t *task.Task) { g.Create(t, !byRequest, 1, a, b) })
	g.Do("first records", func(t *task.Task) { g.shared = g.write(t, 2, true) })
	g.Await("both have them", func(p *image.Partition) bool { return len(p.ISR) == 2 })
	r.World.Cut(a.Node.Node, b.Node.Node)
	g.Do("records that will be lost", func(t *task.Task) { g.write(t, 1+int(draw.Below(2)), false) })
	deletes := draw.OneIn(2)
	if deletes {
		g.Do("records are deleted while the follower is in sync", g.deleteRecords)
	}
	g.Await("a replica leaves the ISR", func(p *image.Partition) bool { return len(p.ISR) == 1 })
	// a may have been fenced, or b may have come to lead the quorum: then b has led by now.
	if t := r.NewestImage().Topic(invariants.UncleanTopic); t != nil &&
		t.Partition(0).Leader == a.ID && t.Partition(0).LeaderEpoch == 0 {
		if deletes {
			g.Do("all records are deleted", g.deleteRecords)
		}
		g.replaceLeader(a, b, byRequest, 1+int(draw.Below(3)))
	} else {
		r.World.Mend(a.Node.Node, b.Node.Node)
	}
	g.Close()
}

// replaceLeader has a go down, and b lead and take some batches, until a is back.
func (g *uncleanElection) replaceLeader(a, b *harness.Node, byRequest bool, batches int) {
	r := g.Run
	a.KeepDown()
	a.Kill()
	if byRequest {
		g.Await("the partition has no leader",
			func(p *image.Partition) bool { return p.Leader == kafka.NoBroker })
		g.Do("the other one is elected", g.elect)
	}
	g.Await("the other one leads", func(p *image.Partition) bool { return p.Leader == b.ID })
	g.Do("other records", func(t *task.Task) { g.write(t, batches, true) })
	r.World.Mend(a.Node.Node, b.Node.Node)
	a.ComeBack()
	if again := g.awaitReturn(a, b); again && !byRequest {
		return // b's records are lost in their turn, as the topic allows
	}
	g.Do("all is read", g.read)
	b.Restart(shape.CleanShutdown)
	r.AwaitReplicas()
	g.Do("all is read again", g.read)
}

// awaitReturn waits until a is back and all replicas are in sync. It reports whether there was a
// second unclean election meanwhile: b was fenced before a had caught up. Heartbeats can be late
// for a second after a cut is mended.
func (g *uncleanElection) awaitReturn(a, b *harness.Node) (again bool) {
	var judged harness.BlockerCache
	back := false
	g.Run.AwaitConvergence(harness.AllInSync, func() harness.Blocker {
		newest := g.Run.NewestImage()
		if t := newest.Topic(invariants.UncleanTopic); t != nil && !back {
			isr := t.Partition(0).ISR
			back = slices.Contains(isr, a.ID)
			again = back && len(isr) == 1 && newest.Broker(b.ID).Fenced
		}
		return g.Run.ReplicaBlocker(&judged)
	})
	return again
}

// twoToSpare draws two nodes of which neither is the active controller, and without the first of
// which the others can decide; nil if there are none.
func twoToSpare(r *harness.Run, draw *chance.Stream) (a, b *harness.Node) {
	var spare []*harness.Node
	for _, n := range r.Cluster.Brokers {
		if q := n.Quorum(); q != nil && !q.Leads() && othersDecide(n) && r.LostVoter() == nil {
			spare = append(spare, n)
		}
	}
	if len(spare) < 2 {
		return nil, nil
	}
	first := int(draw.Below(uint64(len(spare))))
	return spare[first], spare[(first+1)%len(spare)]
}

// write writes some batches, which are kept or will be lost. The leader alone is to take those. It
// returns how many records they have.
func (g *uncleanElection) write(t *task.Task, batches int, kept bool) (records kafka.Offset) {
	for range batches {
		b, acks := g.NextBatch(), int16(1)
		if kept {
			acks = check.AcksAll
			g.kept = append(g.kept, sentPart(b))
		}
		if !g.WriteBatch(t, b, acks) {
			g.Fail("Produce to topic %s timed out", invariants.UncleanTopic)
		}
		records += b.NextOffset() - b.BaseOffset()
	}
	return records
}

// deleteRecords deletes all that the leader has committed. The other replica does not hear of it.
func (g *uncleanElection) deleteRecords(t *task.Task) {
	g.kept, g.from = nil, g.shared
	request := kmsg.NewPtrDeleteRecordsRequest()
	request.SetVersion(2)
	request.TimeoutMillis = 100
	request.Topics = []kmsg.DeleteRecordsRequestTopic{{Topic: invariants.UncleanTopic,
		Partitions: []kmsg.DeleteRecordsRequestTopicPartition{{Offset: -1}}}}
	began := t.Now()
	g.CallLeader(t, g.Topic.Partition(0), request)
	if took := t.Now().Since(began); took > deletionPatience {
		g.Fail("DeleteRecords with a timeout of %d ms took %v", request.TimeoutMillis, took)
	}
}

// sentPart is what a producer has made of a batch: the broker changes what comes before it.
func sentPart(b batch.Batch) string { return string(b[17:]) }

// elect has a replica lead that is not in sync.
func (g *uncleanElection) elect(t *task.Task) {
	request := kmsg.NewPtrElectLeadersRequest()
	request.SetVersion(2)
	request.ElectionType, request.TimeoutMillis = 1, rpc.AdminTimeoutMillis
	request.Topics = []kmsg.ElectLeadersRequestTopic{{Topic: invariants.UncleanTopic,
		Partitions: []int32{0}}}
	for {
		answer := g.CallController(t, request).(*kmsg.ElectLeadersResponse)
		if len(answer.Topics) == 1 {
			switch code := kafka.ErrorCode(answer.Topics[0].Partitions[0].ErrorCode); code {
			case kafka.None, kafka.ErrElectionNotNeeded:
				return
			}
		}
		t.Sleep(client.RetryPause)
	}
}

// read reads everything, and compares it with what the log must hold.
func (g *uncleanElection) read(t *task.Task) {
	var found []string
	for k := (&clients.Cursor{Topic: g.Topic, Offset: g.from}); len(found) < len(g.kept); {
		request := kmsg.NewPtrFetchRequest()
		request.SetVersion(clients.FetchVersionMax)
		request.MaxBytes, request.SessionEpoch = 1<<20, -1
		clients.AddFetch(request, k, 1<<20)
		_, response := g.CallLeader(t, g.Topic.Partition(0), request)
		answer, ok := response.(*kmsg.FetchResponse)
		if !ok || answer.ErrorCode != 0 || clients.FetchResult(answer, k).ErrorCode != 0 {
			t.Sleep(client.RetryPause)
			continue
		}
		part := clients.FetchResult(answer, k)
		for rest := part.RecordBatches; len(rest) > 0; {
			b, more, err := batch.Next(rest)
			if err != nil {
				break // cut short
			}
			found, rest, k.Offset = append(found, sentPart(b)), more, b.NextOffset()
		}
		if int64(k.Offset) >= part.HighWatermark {
			break
		}
	}
	if !slices.Equal(found, g.kept) {
		g.Fail("after an unclean election the log's %d batches differ from the %d expected",
			len(found), len(g.kept))
	}
}
