package steptest

import (
	"cmp"
	"fmt"
	"slices"
	"strconv"
	"strings"

	"github.com/twmb/franz-go/pkg/kmsg"

	"odradek/core/batch"
	"odradek/core/kafka"
	"odradek/dev/testkit/enumerate"
)

const (
	transactionalID  = "transaction"
	transactionTopic = "__transaction_state"
	metadataDir      = kafka.MetadataTopic + "-0"
)

// action is what a client or an operator does. It retries until it has succeeded.
type action struct {
	name string
	run  func(*actor)
	// overtakes is set if the action also runs while a step of another is held.
	overtakes bool
	// Actions with the same subject never overlap.
	subject string
	// focus, if set, selects the steps that an enumeration varies.
	focus func(*node, enumerate.Step) bool
}

func actions(nodes int) []action {
	all := []action{
		{name: "produce", run: (*actor).produceToAll, overtakes: true},
		{name: "recreate", run: (*actor).recreate, overtakes: true},
		{name: "add partitions", run: (*actor).addPartition},
		{name: "delete records", run: (*actor).deleteRecords, overtakes: true},
		{name: "commit", run: endTransaction(committed), subject: "transaction"},
		{name: "abort", run: endTransaction(aborted), subject: "transaction", overtakes: true},
		{name: "move", run: (*actor).move, overtakes: true},
		{name: "compact", run: (*actor).compact},
		{name: "tier", run: (*actor).tier},
		{name: "write a snapshot", run: (*actor).writeSnapshot, focus: inMetadataDir},
	}
	for i := range nodes {
		all = append(all, action{
			name: fmt.Sprint("restart node ", i+1), subject: "outage", overtakes: true,
			run:   func(a *actor) { a.without(a.nodes[i], func() { a.task.Sleep(holdTime) }) },
			focus: func(n *node, _ enumerate.Step) bool { return n.WasStopped(n.Incarnations()) },
		})
	}
	if nodes == 1 {
		return all
	}
	return append(all,
		action{name: "reassign", run: (*actor).reassign, overtakes: true},
		action{name: "fall behind", run: (*actor).fallBehind, subject: "outage", overtakes: true},
		action{name: "catch up", run: (*actor).catchUp, subject: "outage", focus: hostsAgain},
		action{name: "install a snapshot", run: (*actor).installSnapshot, subject: "outage",
			focus: func(n *node, s enumerate.Step) bool {
				return n.Incarnations() > 1 && n.Quorum() != nil
			}},
	)
}

func inMetadataDir(_ *node, s enumerate.Step) bool {
	return s.Is(enumerate.Wait) || strings.HasPrefix(s.Name, metadataDir)
}

func hostsAgain(n *node, _ enumerate.Step) bool {
	return n.Incarnations() > 1 && n.Replica(topicName, 0) != nil
}

// fill creates a topic with a few segments, and opens a transaction that overwrites a key.
func (a *actor) fill() {
	a.create()
	a.retry(a.anyNode, &kmsg.FindCoordinatorRequest{Version: 3, CoordinatorType: 1,
		CoordinatorKey: transactionalID})
	r := a.retry(a.leaderOf(transactionTopic, 0), &kmsg.InitProducerIDRequest{Version: 4,
		TransactionalID: new(transactionalID), TransactionTimeoutMillis: 900_000,
		ProducerID: -1, ProducerEpoch: -1}).(*kmsg.InitProducerIDResponse)
	a.producerID = r.ProducerID
	a.producerEpoch = r.ProducerEpoch
	first := a.topic.partitions[0]
	for _, key := range []string{"a", "a", "b", "c"} {
		a.produce(first, record{key: key})
	}
	for _, p := range a.topic.partitions {
		a.produce(p, record{key: "c", transactional: true})
	}
	for _, key := range []string{"d", "e", "f"} {
		a.produce(first, record{key: key})
	}
}

// create creates the topic. In a cluster, the first topic's second partition has one replica.
func (a *actor) create() {
	replicas := [][]int32{{1}, {1}}
	if len(a.nodes) > 1 {
		replicas = [][]int32{{1, 2}, {3, 2}}
	}
	a.topic = &topic{}
	a.retry(a.anyNode, &kmsg.CreateTopicsRequest{Version: 7, TimeoutMillis: requestTimeoutMs,
		Topics: []kmsg.CreateTopicsRequestTopic{{
			Topic: topicName, NumPartitions: -1, ReplicationFactor: -1,
			Configs: []kmsg.CreateTopicsRequestTopicConfig{{Name: "segment.ms", Value: new("80")}},
			ReplicaAssignment: []kmsg.CreateTopicsRequestTopicReplicaAssignment{
				{Partition: 0, Replicas: replicas[0]}, {Partition: 1, Replicas: replicas[1]}},
		}}}, kafka.ErrTopicAlreadyExists)
	a.await(func() bool {
		t := a.metadata().Topic(topicName)
		return t != nil && (a.latest == nil || t.ID != a.latest.id)
	})
	a.topic.id = a.metadata().Topic(topicName).ID
	a.topic.addPartition()
	a.topic.addPartition()
	if a.latest == nil && len(a.nodes) > 1 {
		a.assign(a.topic.partitions[1], 3)
	}
	a.latest = a.topic
}

func (a *actor) recreate() {
	old := a.topic
	old.deleted = true
	a.topic = &topic{}
	a.retry(a.anyNode, &kmsg.DeleteTopicsRequest{Version: 6, TimeoutMillis: requestTimeoutMs,
		Topics: []kmsg.DeleteTopicsRequestTopic{{TopicID: old.id}}}, kafka.ErrUnknownTopicID)
	a.create()
	// A request that names the old topic may still change the configuration of the new one.
	a.topic.compacted = old.compacted
	a.topic.tiered = old.tiered
	a.produce(a.topic.partitions[0], record{})
}

func (a *actor) addPartition() {
	count := int32(len(a.topic.partitions) + 1)
	a.retry(a.anyNode, &kmsg.CreatePartitionsRequest{Version: 3, TimeoutMillis: requestTimeoutMs,
		Topics: []kmsg.CreatePartitionsRequestTopic{{Topic: topicName, Count: count}}},
		kafka.ErrInvalidPartitions)
	a.topic.addPartition()
	a.produce(a.topic.partitions[count-1], record{})
}

func (a *actor) produceToAll() {
	for _, p := range a.topic.partitions {
		a.produce(p, record{})
	}
}

// produce writes a record with acks=all. Its value becomes unique, and so does an empty key.
func (a *actor) produce(p *partition, r record) {
	a.number++
	r.value += strconv.Itoa(a.number)
	r.key = cmp.Or(r.key, strconv.Itoa(a.number))
	q := &kmsg.ProduceRequest{Version: 13, Acks: -1, TimeoutMillis: requestTimeoutMs}
	b := batch.NewBuilder()
	if r.transactional {
		q.TransactionID = new(transactionalID)
		id := kafka.ProducerID(a.producerID)
		b.Transactional().Producer(id, kafka.ProducerEpoch(a.producerEpoch), 0)
	}
	// The timestamps are spaced so that a segment has a few records.
	timestamp := a.shard.Clock.Wall() - 10_000 + kafka.Timestamp(a.number/3*100)
	b.Append(timestamp, []byte(r.key), []byte(r.value))
	q.Topics = []kmsg.ProduceRequestTopic{{TopicID: p.id.Topic,
		Partitions: []kmsg.ProduceRequestTopicPartition{
			{Partition: int32(p.id.Partition), Records: b.Build()}}}}
	if response, ok := a.retry(a.leaderOf(topicName, p.id.Partition), q).(*kmsg.ProduceResponse); ok {
		r.offset = kafka.Offset(response.Topics[0].Partitions[0].BaseOffset)
		p.records = append(p.records, r)
	}
}

// deleteRecords deletes three records, which a topic that is recreated meanwhile does not have.
func (a *actor) deleteRecords() {
	p := a.topic.partitions[0]
	before := p.start + 3
	if !slices.ContainsFunc(p.records, func(r record) bool { return r.offset >= before }) {
		return
	}
	a.retry(a.leaderOf(topicName, 0), &kmsg.DeleteRecordsRequest{Version: 2,
		TimeoutMillis: requestTimeoutMs, Topics: []kmsg.DeleteRecordsRequestTopic{{Topic: topicName,
			Partitions: []kmsg.DeleteRecordsRequestTopicPartition{{Offset: int64(before)}}}}})
	p.start = before
}

func endTransaction(result outcome) func(*actor) {
	return func(a *actor) {
		if a.outcome != open {
			return
		}
		a.topic = &topic{} // the transaction outlives its topic
		a.retry(a.leaderOf(transactionTopic, 0), &kmsg.EndTxnRequest{Version: 5,
			TransactionalID: transactionalID, ProducerID: a.producerID, ProducerEpoch: a.producerEpoch,
			Commit: result == committed})
		a.outcome = result
	}
}

// dirOf returns the log directory of a node's replica, or an empty string.
func (n *node) dirOf(p *partition) string {
	for _, shard := range n.Shards() {
		if path, ok := shard.LogDirOf(p.id); ok {
			return path
		}
	}
	return ""
}

// move moves the first node's replica of the first partition to its other directory.
func (a *actor) move() {
	p := a.topic.partitions[0]
	if a.nodes[0].dirOf(p) == "/a" {
		a.moveTo(p, "/b")
	} else {
		a.moveTo(p, "/a")
	}
}

func (a *actor) moveTo(p *partition, dir string) {
	n := a.nodes[0]
	var retryAt kafka.Instant
	a.awaitTopic(func() bool {
		if a.task.Now() >= retryAt { // an error or a restart may cancel a move
			retryAt = a.task.Now().Plus(2 * holdTime)
			a.send(n, &kmsg.AlterReplicaLogDirsRequest{Version: 2,
				Dirs: []kmsg.AlterReplicaLogDirsRequestDir{{Dir: dir,
					Topics: []kmsg.AlterReplicaLogDirsRequestDirTopic{
						{Topic: topicName, Partitions: []int32{int32(p.id.Partition)}}}}}})
		}
		state := a.metadata().Partition(p.id)
		isReassigned := state != nil && !slices.Contains(state.Replicas, n.ID)
		return isReassigned || n.dirOf(p) == dir
	})
}

// reassign takes the first partition away from the first node, or gives it back.
func (a *actor) reassign() {
	if p := a.topic.partitions[0]; a.nodes[0].dirOf(p) == "" {
		a.assign(p, 1, 2)
	} else {
		a.assign(p, 3, 2)
	}
}

func (a *actor) assign(p *partition, replicas ...int32) {
	a.retry(a.anyNode, &kmsg.AlterPartitionAssignmentsRequest{TimeoutMillis: requestTimeoutMs,
		Topics: []kmsg.AlterPartitionAssignmentsRequestTopic{{Topic: topicName,
			Partitions: []kmsg.AlterPartitionAssignmentsRequestTopicPartition{
				{Partition: int32(p.id.Partition), Replicas: replicas}}}}})
	a.awaitTopic(func() bool {
		state := a.metadata().Partition(p.id)
		return state != nil && slices.EqualFunc(state.Replicas, replicas,
			func(got kafka.BrokerID, want int32) bool { return int32(got) == want })
	})
}

// configure changes settings of the topic, given as name=value.
func (a *actor) configure(settings ...string) {
	resource := kmsg.IncrementalAlterConfigsRequestResource{
		ResourceType: kmsg.ConfigResourceTypeTopic, ResourceName: topicName}
	for _, setting := range settings {
		name, value, _ := strings.Cut(setting, "=")
		resource.Configs = append(resource.Configs,
			kmsg.IncrementalAlterConfigsRequestResourceConfig{Name: name, Value: &value})
	}
	a.retry(a.anyNode, &kmsg.IncrementalAlterConfigsRequest{Version: 1,
		Resources: []kmsg.IncrementalAlterConfigsRequestResource{resource}})
}

func (a *actor) compact() {
	if a.topic.tiered {
		return
	}
	a.topic.compacted = true
	a.configure("cleanup.policy=compact,delete", "min.cleanable.dirty.ratio=0")
	a.task.Sleep(holdTime / 2) // a read error may defer the pass for minutes
}

func (a *actor) tier() {
	if a.topic.compacted {
		return
	}
	a.topic.tiered = true
	a.configure("remote.storage.enable=true", "local.retention.ms=1")
	a.awaitTopic(func() bool {
		r := a.leaderOf(topicName, 0)().Replica(topicName, 0)
		return r != nil && r.Log.LocalStartOffset() > 0
	})
}

// writeSnapshot makes a metadata change that is large enough for a snapshot.
func (a *actor) writeSnapshot() {
	a.number++
	var replicas []string
	for i := range 400 {
		replicas = append(replicas, fmt.Sprintf("%d:%d", 1e9+i, 1e9+a.number))
	}
	a.configure("leader.replication.throttled.replicas=" + strings.Join(replicas, ","))
	a.task.Sleep(cleanupTime)
}

func (a *actor) installSnapshot() { a.without(a.nodes[2], a.writeSnapshot) }

// fallBehind partitions a running node from its peers until it needs their metadata snapshot.
func (a *actor) fallBehind() {
	n, peers := a.nodes[2], a.nodes[:2]
	n.isolated = true
	for _, peer := range peers {
		a.sim.PartitionLink(n.Node.Node, peer.Node.Node)
	}
	for range 3 { // the response to a pending fetch may still deliver the first change
		a.writeSnapshot()
	}
	for _, peer := range peers {
		a.sim.RepairLink(n.Node.Node, peer.Node.Node)
	}
	n.isolated = false
	end := a.metadata().Provenance().LastOffset
	a.await(func() bool { return n.serves() && n.ShardMetadata(0).Provenance().LastOffset >= end })
}

// catchUp lets a follower fetch a backlog over a slow link, and append it while it arrives.
func (a *actor) catchUp() {
	p := a.topic.partitions[0]
	a.sim.LimitBandwidth(a.nodes[0].Node.Node, a.nodes[1].Node.Node, 4<<20)
	a.without(a.nodes[1], func() {
		for range 4 {
			a.produce(p, record{value: strings.Repeat("v", 30_000)})
		}
	})
	a.awaitTopic(func() bool {
		state := a.metadata().Partition(p.id)
		return state != nil && len(state.ISR) == len(state.Replicas)
	})
}
