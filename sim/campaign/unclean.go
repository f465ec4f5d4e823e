package campaign

import (
	"slices"
	"time"

	"odradek/core/batch"
	"odradek/core/kafka"
	"odradek/core/metadata/image"
	"odradek/core/task"
	"odradek/jepsen/check"
	"odradek/sim/chance"
	"odradek/sim/client"

	"github.com/twmb/franz-go/pkg/kmsg"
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
	uncleanTopic = "unclean"
	// uncleanOneIn is how many runs of several nodes there are for each in which that is done.
	uncleanOneIn = 3
	// deletionPatience is far more than the time that the client gives a deletion.
	deletionPatience = 2 * time.Second
)

// gambler is the client of that topic.
type gambler struct {
	*topicOwner
	// kept is what the log must hold from an offset on, batch by batch.
	kept []string
	from kafka.Offset
	// shared is where the records end that both replicas have.
	shared kafka.Offset
}

// electUncleanly does all of it, to two nodes that the quorum can do without.
func (r *Run) electUncleanly() {
	draw := chance.New(r.shape.seed, "unclean election")
	if r.shape.nodes < 3 || r.world.Failure() != nil || r.cluster.refused() ||
		!draw.OneIn(uncleanOneIn) {
		return
	}
	r.awaitAgreement() // else one of the two may be about to lead the quorum
	a, b := r.twoToSpare(&draw)
	if a == nil {
		return
	}
	g := &gambler{topicOwner: r.addTopicOwner("gambler", uncleanTopic)}
	byRequest := draw.OneIn(2)
	g.does("the topic is made", func(t *task.Task) { g.create(t, !byRequest, 1, a, b) })
	g.does("first records", func(t *task.Task) { g.shared = g.write(t, 2, true) })
	g.awaits("both have them", func(p *image.Partition) bool { return len(p.ISR) == 2 })
	r.world.Cut(a.Node.Node, b.Node.Node)
	g.does("records that will be lost", func(t *task.Task) { g.write(t, 1+int(draw.Below(2)), false) })
	deletes := draw.OneIn(2)
	if deletes {
		g.does("records are deleted while the follower is in sync", g.deleteRecords)
	}
	g.awaits("a replica falls out of sync", func(p *image.Partition) bool { return len(p.ISR) == 1 })
	// a may have been fenced, or b may have come to lead the quorum: then b has led by now.
	if t := r.newestImage().Topic(uncleanTopic); t != nil && t.Partition(0).Leader == a.ID &&
		t.Partition(0).LeaderEpoch == 0 {
		if deletes {
			g.does("all records are deleted", g.deleteRecords)
		}
		g.replaceLeader(a, b, byRequest, 1+int(draw.Below(3)))
	} else {
		r.world.Mend(a.Node.Node, b.Node.Node)
	}
	g.end()
}

// replaceLeader has a go down, and b lead and take some batches, until a is back.
func (g *gambler) replaceLeader(a, b *node, byRequest bool, batches int) {
	r := g.run
	a.KeepDown()
	a.Kill()
	if byRequest {
		g.awaits("nobody leads", func(p *image.Partition) bool { return p.Leader == kafka.NoBroker })
		g.does("the other one is elected", g.elect)
	}
	g.awaits("the other one leads", func(p *image.Partition) bool { return p.Leader == b.ID })
	g.does("other records", func(t *task.Task) { g.write(t, batches, true) })
	r.world.Mend(a.Node.Node, b.Node.Node)
	a.ComeBack()
	if again := g.awaitReturn(a, b); again && !byRequest {
		return // b's records are lost in their turn, as the topic allows
	}
	g.does("all is read", g.read)
	b.endBy(endsWithStop)
	r.awaitReplicas()
	g.does("all is read again", g.read)
}

// awaitReturn waits until a is back and all replicas are in sync. It reports whether there was a
// second unclean election meanwhile: b was fenced before a had caught up. Heartbeats can be late
// for a second after a cut is mended.
func (g *gambler) awaitReturn(a, b *node) (again bool) {
	var judged restJudged
	back := false
	g.run.awaitRest(allInSync, func() unrest {
		newest := g.run.newestImage()
		if t := newest.Topic(uncleanTopic); t != nil && !back {
			isr := t.Partition(0).ISR
			back = slices.Contains(isr, a.ID)
			again = back && len(isr) == 1 && newest.Broker(b.ID).Fenced
		}
		return g.run.restless(&judged)
	})
	return again
}

// twoToSpare draws two nodes of which neither is the active controller, and without the first of
// which the others can decide; nil if there are none.
func (r *Run) twoToSpare(draw *chance.Stream) (a, b *node) {
	var spare []*node
	for _, n := range r.cluster.nodes {
		if q := n.Quorum(); q != nil && !q.Leads() && n.othersDecide() && r.lostVoter() == nil {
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
func (g *gambler) write(t *task.Task, batches int, kept bool) (records kafka.Offset) {
	for range batches {
		b, acks := g.nextBatch(), int16(1)
		if kept {
			acks = check.AcksAll
			g.kept = append(g.kept, sentPart(b))
		}
		if !g.writeOne(t, b, acks) {
			g.complain("topic %s takes no records in time", uncleanTopic)
		}
		records += b.NextOffset() - b.BaseOffset()
	}
	return records
}

// deleteRecords deletes all that the leader has committed. The other replica does not hear of it.
func (g *gambler) deleteRecords(t *task.Task) {
	g.kept, g.from = nil, g.shared
	request := kmsg.NewPtrDeleteRecordsRequest()
	request.SetVersion(2)
	request.TimeoutMillis = 100
	request.Topics = []kmsg.DeleteRecordsRequestTopic{{Topic: uncleanTopic,
		Partitions: []kmsg.DeleteRecordsRequestTopicPartition{{Offset: -1}}}}
	began := t.Now()
	g.callLeader(t, g.topic.partition(0), request)
	if took := t.Now().Since(began); took > deletionPatience {
		g.complain("DeleteRecords has %d ms, and is answered after %v", request.TimeoutMillis, took)
	}
}

// sentPart is what a producer has made of a batch: the broker changes what comes before it.
func sentPart(b batch.Batch) string { return string(b[17:]) }

// elect has a replica lead that is not in sync.
func (g *gambler) elect(t *task.Task) {
	request := kmsg.NewPtrElectLeadersRequest()
	request.SetVersion(2)
	request.ElectionType, request.TimeoutMillis = 1, adminTimeoutMillis
	request.Topics = []kmsg.ElectLeadersRequestTopic{{Topic: uncleanTopic, Partitions: []int32{0}}}
	for {
		answer := g.ask(t, request).(*kmsg.ElectLeadersResponse)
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
func (g *gambler) read(t *task.Task) {
	var found []string
	for k := (&cursor{topic: g.topic, offset: g.from}); len(found) < len(g.kept); {
		request := kmsg.NewPtrFetchRequest()
		request.SetVersion(fetchMax)
		request.MaxBytes, request.SessionEpoch = 1<<20, -1
		addFetch(request, k, 1<<20)
		_, response := g.callLeader(t, g.topic.partition(0), request)
		answer, ok := response.(*kmsg.FetchResponse)
		if !ok || answer.ErrorCode != 0 || fetchAnswer(answer, k).ErrorCode != 0 {
			t.Sleep(client.RetryPause)
			continue
		}
		part := fetchAnswer(answer, k)
		for rest := part.RecordBatches; len(rest) > 0; {
			b, more, err := batch.Next(rest)
			if err != nil {
				break // cut short
			}
			found, rest, k.offset = append(found, sentPart(b)), more, b.NextOffset()
		}
		if int64(k.offset) >= part.HighWatermark {
			break
		}
	}
	if !slices.Equal(found, g.kept) {
		g.complain("after an unclean election the log has %d batches, and %d were to stay: "+
			"they are not the same", len(found), len(g.kept))
	}
}
