package campaign

import (
	"fmt"
	"math"
	"slices"
	"time"

	"odradek/broker"
	"odradek/core/batch"
	"odradek/core/env"
	"odradek/core/kafka"
	"odradek/core/metadata/config"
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
// Whoever leads in the end, the log has the first records and those of b, and nothing else. That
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
	*actor
	topic *topic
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
	g := &gambler{actor: &actor{run: r, name: "gambler", process: len(r.actors) + 2},
		topic: &topic{name: uncleanTopic}}
	g.node = r.world.AddClient(g.name, g.boot)
	r.await("there is another client", endPatience, func() bool { return g.client != nil })
	byRequest := draw.OneIn(2)
	g.does("the topic is made", func(t *task.Task) { g.create(t, !byRequest, a.ID, b.ID) })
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
	g.does("the topic is deleted", g.delete)
	r.await("nobody knows the topic any more", endPatience, func() bool {
		return !r.cluster.any(func(n *node) bool {
			return len(n.Shards()) == 0 || slices.ContainsFunc(n.Shards(), func(s *broker.Shard) bool {
				return s.Metadata().Topic(uncleanTopic) != nil
			})
		})
	})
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
	r.awaitReplicas()
	g.does("all is read", g.read)
	b.endBy(endsWithStop)
	r.awaitReplicas()
	g.does("all is read again", g.read)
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

// does has a client do something, and waits for its end.
func (a *actor) does(what string, do func(t *task.Task)) {
	if a.run.world.Failure() != nil {
		return
	}
	done := false
	a.node.Spawn(0, what, func(t *task.Task, _ *env.World) {
		do(t)
		done = true
	})
	a.run.await(what, endPatience, func() bool { return done })
}

// awaits waits until something holds for the partition.
func (g *gambler) awaits(what string, holds func(p *image.Partition) bool) {
	g.run.await(what, endPatience, func() bool {
		t := g.run.newestImage().Topic(uncleanTopic)
		return t != nil && holds(t.Partition(0))
	})
}

// ask sends a request to some broker until it is answered.
func (g *gambler) ask(t *task.Task, request kmsg.Request) kmsg.Response {
	for {
		if _, answer := g.call(t, request); answer != nil {
			return answer
		}
		t.Sleep(client.RetryPause)
	}
}

func (g *gambler) create(t *task.Task, unclean bool, replicas ...kafka.BrokerID) {
	request := kmsg.NewPtrCreateTopicsRequest()
	request.SetVersion(7)
	request.TimeoutMillis = adminTimeoutMillis
	one := kmsg.NewCreateTopicsRequestTopic()
	one.Topic, one.NumPartitions, one.ReplicationFactor = uncleanTopic, -1, -1
	one.ReplicaAssignment = []kmsg.CreateTopicsRequestTopicReplicaAssignment{
		{Replicas: []int32{int32(replicas[0]), int32(replicas[1])}}}
	for _, s := range [][2]string{{config.UncleanLeaderElection, fmt.Sprint(unclean)},
		{config.MinInsyncReplicas, "1"}, {config.RetentionMs, "-1"},
		{"message.timestamp.type", "CreateTime"}, {config.CompressionType, config.CompressionProducer},
		{"message.timestamp.after.max.ms", fmt.Sprint(math.MaxInt64)}} {
		one.Configs = append(one.Configs,
			kmsg.CreateTopicsRequestTopicConfig{Name: s[0], Value: kmsg.StringPtr(s[1])})
	}
	request.Topics = append(request.Topics, one)
	for g.topic.id.IsZero() {
		answer := &g.ask(t, request).(*kmsg.CreateTopicsResponse).Topics[0]
		switch code := kafka.ErrorCode(answer.ErrorCode); {
		case code == kafka.ErrTopicAlreadyExists:
			g.topic.id = g.run.newestImage().Topic(uncleanTopic).ID // the answer was lost
		case code != kafka.None && !g.run.mayPass(code):
			g.complain("topic %s is refused with %v", uncleanTopic, code)
			return
		default:
			g.topic.id = answer.TopicID
		}
	}
}

// write writes some batches, which are kept or will be lost. The leader alone is to take those. It
// returns how many records they have.
func (g *gambler) write(t *task.Task, batches int, kept bool) (records kafka.Offset) {
	for range batches {
		g.count++
		b, _ := g.run.builder.Build(client.Origin{Client: uint32(g.process), Operation: g.count},
			client.Shape{Records: 1 + int(g.count%3), ValueBytes: 30, Timestamp: g.world.Clock.Wall()},
			client.Anonymous())
		b = slices.Clone(b)
		acks := int16(1)
		if kept {
			acks = check.AcksAll
			g.kept = append(g.kept, sentPart(b))
		}
		g.writeOne(t, b, acks)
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

// writeOne writes a batch, and goes on until there is somebody who takes it.
func (g *gambler) writeOne(t *task.Task, b batch.Batch, acks int16) {
	request := newProduceRequest(acks)
	request.add(g.topic, 0, b)
	request.SetVersion(produceWithID)
	for {
		_, response := g.callLeader(t, g.topic.partition(0), &request.ProduceRequest)
		if answer, ok := response.(*kmsg.ProduceResponse); ok {
			switch code := kafka.ErrorCode(produceAnswer(answer, g.topic, 0).ErrorCode); {
			case code == kafka.None:
				return
			case !g.run.mayPass(code):
				g.complain("topic %s takes no records: %v", uncleanTopic, code)
				return
			}
		}
		t.Sleep(client.RetryPause)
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

func (g *gambler) delete(t *task.Task) {
	request := kmsg.NewPtrDeleteTopicsRequest()
	request.SetVersion(6)
	request.TimeoutMillis = adminTimeoutMillis
	request.Topics = append(request.Topics, kmsg.DeleteTopicsRequestTopic{TopicID: g.topic.id})
	for {
		answer := g.ask(t, request).(*kmsg.DeleteTopicsResponse)
		switch kafka.ErrorCode(answer.Topics[0].ErrorCode) {
		case kafka.None, kafka.ErrUnknownTopicID:
			g.client.Close()
			return
		}
		t.Sleep(client.RetryPause)
	}
}
