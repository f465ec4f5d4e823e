package broker

import (
	"encoding/binary"
	"fmt"
	"math"
	"runtime"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/twmb/franz-go/pkg/kmsg"

	"odradek/core/base/budget"
	"odradek/core/journal/disktest"
	"odradek/core/kafka"
	"odradek/core/metadata/config"
	"odradek/core/shard"
	"odradek/core/task"
	"odradek/core/wire"
	"odradek/dev/testkit/suite"
)

// complete sends a request, runs the node until it is idle, and decodes the response.
func complete[R kmsg.Response](n *testNode, q kmsg.Request) R {
	n.t.Helper()
	c := n.connect()
	c.receive(frameOf(q, q.Key()))
	n.runUntilIdle()
	header := 8
	if q.IsFlexible() {
		header++
	}
	r := q.ResponseKind()
	if err := r.ReadFrom(c.output[header:]); err != nil {
		n.t.Fatal(err)
	}
	if length := int(binary.BigEndian.Uint32(c.output)); length != len(c.output)-4 {
		n.t.Fatalf("a frame of %d bytes has the length %d", len(c.output), length)
	}
	return r.(R)
}

func manyTopics(prefix string, topics int, partitions int32) *kmsg.CreateTopicsRequest {
	q := &kmsg.CreateTopicsRequest{Version: 4}
	for i := range topics {
		q.Topics = append(q.Topics, kmsg.CreateTopicsRequestTopic{Topic: fmt.Sprint(prefix, i),
			NumPartitions: partitions, ReplicationFactor: 1})
	}
	return q
}

// manyACLs denies everything on the topics that start with the prefix and a number.
func manyACLs(prefix string, count int) *kmsg.CreateACLsRequest {
	q := &kmsg.CreateACLsRequest{Version: 3}
	for i := range count {
		q.Creations = append(q.Creations, kmsg.CreateACLsRequestCreation{Principal: "User:*", Host: "*",
			ResourceType: kmsg.ACLResourceTypeTopic, ResourceName: fmt.Sprint(prefix, i),
			ResourcePatternType: kmsg.ACLResourcePatternTypePrefixed, Operation: kmsg.ACLOperationAll,
			PermissionType: kmsg.ACLPermissionTypeDeny})
	}
	return q
}

// sharingConn notes the distinct slices that it is given to send without a copy.
type sharingConn struct {
	*testConn
	distinct map[*byte]int
}

func (c sharingConn) SendShared(bytes []byte) { c.distinct[&bytes[0]] = len(bytes) }

func TestMetadataResponsesShareTheirBytes(t *testing.T) {
	suite.LongOnly(t)
	n := newTestNode(t, 1)
	complete[kmsg.Response](n, manyTopics("t", 600, 10))
	distinct := map[*byte]int{}
	burst := func(clients int) (total int) {
		for range clients {
			c := sharingConn{&testConn{node: n}, distinct}
			n.acceptor.Opened(c)
			c.receive(frameOf(&kmsg.MetadataRequest{Version: 12}, wire.KeyMetadata))
		}
		turns := 1
		for n.turn() {
			turns++
		}
		if turns < clients {
			t.Errorf("%d requests took %d turns", clients, turns)
		}
		for _, length := range distinct {
			total += length
		}
		return total
	}
	one := burst(1)
	complete[kmsg.Response](n, manyTopics("new", 1, 1))
	if all := burst(20); one < 100_000 || all > one*7/4 {
		t.Errorf("one response has %d bytes, and 21 from two images have %d", one, all)
	}
	used := n.shard.ctx.Budget.Used(budget.Responses)
	n.loop.Turn(n.loop.Now().Plus(6 * time.Second))
	if left := n.shard.ctx.Budget.Used(budget.Responses); used < int64(one)*9/10 || left != 0 {
		t.Errorf("the cache counts %d bytes, and %d when idle", used, left)
	}
}

// With World.Verifies, the handler also compares each response with the encoding of package kmsg.
func TestPagedMetadataFollowsVersionsAndACLs(t *testing.T) {
	n := newTestNode(t, 1, withAuthorizer()...)
	complete[kmsg.Response](n, manyTopics("t", 100, 3))
	n.shard.ctx.World.Verifies = true
	byName := []kmsg.MetadataRequestTopic{{Topic: new("in valid")}}
	byID := []kmsg.MetadataRequestTopic{{TopicID: kafka.TopicID{7}}}
	for topic := range n.shard.ctx.Image.Topics() {
		byName = append(byName, kmsg.MetadataRequestTopic{Topic: &topic.Name})
		byID = append(byID, kmsg.MetadataRequestTopic{TopicID: topic.ID})
	}
	check := func(want int, version int16, topics []kmsg.MetadataRequestTopic) {
		for _, operations := range []bool{false, true} {
			q := &kmsg.MetadataRequest{Version: version, Topics: topics,
				IncludeTopicAuthorizedOperations: operations, IncludeClusterAuthorizedOperations: operations}
			described := slices.DeleteFunc(complete[*kmsg.MetadataResponse](n, q).Topics,
				func(topic kmsg.MetadataResponseTopic) bool { return len(topic.Partitions) == 0 })
			if len(described) != want {
				t.Errorf("v%d for %d topics: got %d, want %d", version, len(topics), len(described), want)
			}
		}
	}
	api, _ := wire.Lookup(wire.KeyMetadata)
	for _, visible := range []int{101, 89} {
		for version := api.Min; version <= api.Max; version++ {
			check(visible, version, nil)
			check(visible, version, byName)
		}
		check(visible, api.Max, byID)
		complete[kmsg.Response](n, manyACLs("t", 2))
	}
}

func TestLargeMetadataWorkLeavesTheShard(t *testing.T) {
	n := newTestNode(t, 1, withAuthorizer()...)
	var onWorkers int64
	n.shard.ctx.World.OnWorker = func(_ *task.Task, work func()) {
		onWorkers += suite.AllocatedBytes(work)
	}
	c, frame := n.connect(), frameOf(manyACLs("t", 3000), wire.KeyCreateACLs)
	total := suite.AllocatedBytes(func() {
		c.receive(frame)
		n.runUntilIdle()
	})
	if n.shard.ctx.Image.ACLs().Len() != 3000 || onWorkers < total*8/10 {
		t.Errorf("workers allocated %d of %d bytes", onWorkers, total)
	}
}

func TestNodesDoNotQueueBehindClientDecisions(t *testing.T) {
	n := newTestNode(t, 1, withAuthorizer()...)
	n.shard.ctx.World.OnWorker = func(t *task.Task, work func()) {
		t.Yield()
		work()
	}
	for i := range 40 {
		n.connect().receive(frameOf(manyACLs(fmt.Sprint(i, "-"), 100), wire.KeyCreateACLs))
	}
	n.turn()
	decided := math.MaxInt
	n.loop.Spawn("node", func(t *task.Task) {
		n.shard.cluster.SendToController(t, &kafka.Caller{}, &kmsg.AllocateProducerIDsRequest{})
		decided = n.shard.ctx.Image.ACLs().Len() / 100
	})
	n.runUntilIdle()
	if decided > 15 {
		t.Errorf("the node waited for %d of 40 clients", decided)
	}
}

func TestMetadataLimit(t *testing.T) {
	const limit, full = 1 << 20, int16(kafka.ErrPolicyViolation)
	n := newTestNode(t, 1, append(withAuthorizer(),
		config.Entry{Name: config.MetadataMemoryMaxBytes, Value: fmt.Sprint(limit)})...)
	round := 0
	create := func(topics int, partitions int32) kmsg.CreateTopicsResponseTopic {
		round++
		q := manyTopics(fmt.Sprint("tenant.", round, "-"), topics, partitions)
		return complete[*kmsg.CreateTopicsResponse](n, q).Topics[0]
	}
	for round < 200 && create(1, 20).ErrorCode == 0 {
	}
	for round < 200 && create(1, 1).ErrorCode == 0 {
	}
	r := create(1, 1)
	if r.ErrorCode != full || !strings.Contains(*r.ErrorMessage, config.MetadataMemoryMaxBytes) {
		t.Fatalf("at the limit: %+v", r)
	}
	autoCreate := func(name string) int16 {
		q := &kmsg.MetadataRequest{Version: 1, Topics: []kmsg.MetadataRequestTopic{{Topic: &name}}}
		return complete[*kmsg.MetadataResponse](n, q).Topics[0].ErrorCode
	}
	addACLs := func(count int) int16 {
		return complete[*kmsg.CreateACLsResponse](n, manyACLs("x", count)).Results[0].ErrorCode
	}
	validation := manyTopics("validated", 1, 2)
	validation.ValidateOnly = true
	validate := func() int16 {
		return complete[*kmsg.CreateTopicsResponse](n, validation).Topics[0].ErrorCode
	}
	got := []int16{autoCreate("automatically-created"), validate(), addACLs(100)}
	complete[kmsg.Response](n,
		&kmsg.DeleteTopicsRequest{Version: 4, TopicNames: []string{testTopic, "tenant.1-0"}})
	got = append(got, validate(), validate(), autoCreate("automatically-created"), addACLs(500),
		autoCreate(kafka.ConsumerOffsetsTopic))
	if want := []int16{full, full, 0, 0, 0, 0, full, 0}; !slices.Equal(got, want) {
		t.Errorf("got the codes %v, want %v", got, want)
	}
}

func TestFullMetadataCanBeAdministered(t *testing.T) {
	const full = int16(kafka.ErrPolicyViolation)
	n := newTestNode(t, 20, withAuthorizer()...)
	set := func(kind kmsg.ConfigResourceType, resource, name string, value any) int16 {
		q := &kmsg.IncrementalAlterConfigsRequest{
			Resources: []kmsg.IncrementalAlterConfigsRequestResource{{
				ResourceType: kind, ResourceName: resource,
				Configs: []kmsg.IncrementalAlterConfigsRequestResourceConfig{
					{Name: name, Value: new(fmt.Sprint(value))}}}}}
		return complete[*kmsg.IncrementalAlterConfigsResponse](n, q).Resources[0].ErrorCode
	}
	addACLs := func(prefix string, count int) int16 {
		return complete[*kmsg.CreateACLsResponse](n, manyACLs(prefix, count)).Results[0].ErrorCode
	}
	addACLs("x", 100)
	used := shard.FootprintOf(n.shard.ctx.Image, n.shard.ctx.Node.NodeID).Total()
	got := []int16{
		set(kmsg.ConfigResourceTypeBroker, "", config.MetadataMemoryMaxBytes, used),
		complete[*kmsg.CreateTopicsResponse](n, manyTopics("t", 1, 1)).Topics[0].ErrorCode,
		addACLs("y", 5),
		addACLs("z", 50),
		set(kmsg.ConfigResourceTypeBroker, "", config.MetadataMemoryMaxBytes, 100),
		set(kmsg.ConfigResourceTypeTopic, testTopic, "retention.ms", 1000),
		set(kmsg.ConfigResourceTypeTopic, testTopic, config.LeaderThrottledReplicas, "*"),
	}
	if want := []int16{0, full, 0, full, 0, full, 0}; !slices.Equal(got, want) {
		t.Errorf("got the codes %v, want %v", got, want)
	}
}

func TestMetadataFootprintMatchesHeap(t *testing.T) {
	suite.LongOnly(t)
	measure := func(q kmsg.Request) (heap, estimate int64) {
		n := newTestNode(t, 1, withAuthorizer()...)
		complete[kmsg.Response](n, q)
		estimate = shard.FootprintOf(n.shard.ctx.Image, n.shard.ctx.Node.NodeID).Total()
		return n.stopAndWeigh(), estimate
	}
	empty, _ := measure(manyTopics("t", 1, 1))
	for i, q := range []kmsg.Request{manyTopics("t.", 4000, 1), manyTopics("t", 1, 4000),
		manyACLs("t", 10_000)} {
		heap, estimate := measure(q)
		heap -= empty
		t.Logf("request %d: %d bytes, estimated %d", i, heap, estimate)
		if heap < estimate/2 || heap > estimate*3/2 {
			t.Error("the estimate is too far off")
		}
	}
}

// stopAndWeigh returns the node's heap, without that of its in-memory disk. The caller must not use
// the node again.
func (n *testNode) stopAndWeigh() int64 {
	defer runtime.KeepAlive(n.shard.ctx.World.Disk)
	heap := suite.LiveBytes()
	n.loop.Close()
	runtime.KeepAlive(n)
	return heap - suite.LiveBytes()
}

// A restarted node keeps a short record of each recovered log, and no second copy of the metadata.
func TestRestartKeepsTheHeapOfTopics(t *testing.T) {
	suite.LongOnly(t)
	const topics, recoveredLogBytes = 4000, 200
	disk := disktest.New()
	n := bootTestNode(t, disk)
	for i := range 40 {
		complete[kmsg.Response](n, manyTopics(fmt.Sprint("t.", i, "."), topics/40, 1))
	}
	disk = disk.Kill()
	running := n.stopAndWeigh()

	n = bootTestNode(t, disk)
	n.runUntilIdle()
	if ctx := n.shard.ctx; !ctx.Serving || ctx.Image.TopicCount() != topics {
		t.Fatal("the node does not serve its topics")
	}
	restarted := n.stopAndWeigh()
	t.Logf("%d bytes before the restart, and %d after it", running, restarted)
	if running < topics<<10 || restarted > running+topics*recoveredLogBytes {
		t.Errorf("the restart added %d bytes per topic", (restarted-running)/topics)
	}
}
