package broker

import (
	"fmt"
	"slices"
	"testing"
	"time"

	"github.com/twmb/franz-go/pkg/kmsg"

	"odradek/broker/internal/persister"
	"odradek/core/base/budget"
	"odradek/core/kafka"
	"odradek/core/metadata/config"
	"odradek/core/task"
	"odradek/core/wire"
	"odradek/dev/testkit/suite"
)

// fullFetch requests the first partitions of the test topic.
func fullFetch(partitions int, sessionEpoch, waitMillis int32) *kmsg.FetchRequest {
	q := kmsg.NewPtrFetchRequest()
	q.Version, q.ReplicaID, q.MinBytes = 12, -1, 1
	q.SessionEpoch, q.MaxWaitMillis = sessionEpoch, waitMillis
	q.Topics = []kmsg.FetchRequestTopic{{Topic: testTopic}}
	for i := range partitions {
		p := kmsg.NewFetchRequestTopicPartition()
		p.Partition, p.PartitionMaxBytes = int32(i), 1<<20
		q.Topics[0].Partitions = append(q.Topics[0].Partitions, p)
	}
	return q
}

// fetchAs sends a request on a new connection, with a client ID of four characters.
func (n *testNode) fetchAs(clientID string, q kmsg.Request) *testConn {
	c, frame := n.connect(), frameOf(q, q.Key())
	c.output = nil
	copy(frame[10:14], clientID)
	c.receive(frame)
	n.skipTime(0)
	return c
}

// skipTime runs the node for a duration, and then until nothing is due.
func (n *testNode) skipTime(d time.Duration) {
	end := n.Now().Plus(d)
	for n.runUntilIdle(); n.loop.NextDeadline() <= max(end, n.Now()); n.runUntilIdle() {
		n.loop.Turn(n.loop.NextDeadline())
	}
	n.loop.Turn(end)
}

func (c *testConn) hasFetchSession() bool {
	response := kmsg.FetchResponse{Version: 12}
	suite.NoError(c.node.t, response.ReadFrom(c.output[9:]))
	return response.SessionID != 0
}

// expectEstimate fails unless the budget's estimate is close to the growth of the heap.
func expectEstimate(t *testing.T, counted, live int64) {
	t.Helper()
	t.Logf("counted %d bytes, live %d", counted, live)
	if counted < live*3/4 || counted > 2*live {
		t.Error("the estimate is too far from the heap")
	}
}

func TestFetchSessionsStayWithinTheBudget(t *testing.T) {
	n := newTestNode(t, 1)
	memory, q := &n.shard.ctx.Budget, fullFetch(100, 0, 0)
	memory.LimitBytes = 4 << 20
	var conns []*testConn
	for i := range 50 {
		conns = append(conns, n.fetchAs(fmt.Sprintf("m-%02d", i), q))
	}
	if used := memory.Used(budget.FetchSessions); conns[49].hasFetchSession() || used > 1<<20 {
		t.Fatalf("sessions use %d bytes", used)
	}
	if !n.fetchAs("tidy", q).hasFetchSession() {
		t.Error("another client has no session")
	}
	for _, c := range conns {
		n.acceptor.Closed(c, nil)
	}
	if !n.fetchAs("m-50", q).hasFetchSession() {
		t.Error("dead sessions did not make room")
	}
	memory.LimitBytes = 1
	n.shard.ctx.Node.Cluster = &config.Cluster{LagMs: 10_000}
	q.ReplicaID = 7
	if !n.fetchAs("node", q).hasFetchSession() {
		t.Error("a follower has no session")
	}
}

func TestDeadFetchSessionsReturnTheirMemory(t *testing.T) {
	suite.LongOnly(t)
	n := newTestNode(t, 300, config.Entry{Name: config.ScrubBytesPerSecond, Value: "0"})
	n.skipTime(time.Minute) // background tasks allocate their buffers
	survivor := newIdleReader(n, kafka.NoBroker)
	memory := &n.shard.ctx.Budget
	one, before := memory.Used(budget.FetchSessions), suite.LiveBytes()
	for range 100 {
		r := newIdleReader(n, kafka.NoBroker)
		r.output = nil
		n.acceptor.Closed(r.testConn, nil)
	}
	used := memory.Used(budget.FetchSessions)
	expectEstimate(t, used-one, suite.LiveBytes()-before)
	n.skipTime(11 * time.Second)
	left := suite.LiveBytes() - before
	survivor.poll()
	if used > 50*one || left > used/4 || memory.Used(budget.FetchSessions) != one ||
		survivor.next.SessionID == 0 {
		t.Errorf("a session has %d bytes; the dead had %d and left %d", one, used, left)
	}
}

func TestWideLongPollsStayWithinTheBudget(t *testing.T) {
	n := newTestNode(t, 300, config.Entry{Name: config.ScrubBytesPerSecond, Value: "0"})
	memory, before := &n.shard.ctx.Budget, suite.LiveBytes()
	memory.LimitBytes = 16 << 20
	var conns []*testConn
	for range 100 {
		conns = append(conns, n.fetchAs("many", fullFetch(300, -1, 60_000)))
	}
	other := n.fetchAs("tidy", fullFetch(100, -1, 60_000))
	expectEstimate(t, memory.Used(budget.Responses), suite.LiveBytes()-before)
	waiting := conns[:len(conns)-responded(conns)]
	if used := memory.Used(budget.Responses); used > 4<<20 || len(waiting) == 0 ||
		responded(waiting) > 0 || !conns[99].paused {
		t.Fatalf("%d bytes, %d early responses", used, responded(conns))
	}
	n.send(7, smallBatch(7, 0))
	if other.spliced == 0 {
		t.Error("the record did not wake the poll of another client")
	}
	n.skipTime(time.Second)
	if slices.ContainsFunc(waiting, func(c *testConn) bool { return c.spliced == 0 }) ||
		memory.Used(budget.Responses) != 0 {
		t.Errorf("%d responses, %d bytes left", responded(conns), memory.Used(budget.Responses))
	}
	memory.LimitBytes = 1
	narrow, wide := fullFetch(5, -1, 60_000), fullFetch(300, -1, 60_000)
	wide.MinBytes = 1 << 20
	if n.fetchAs("tidy", narrow).responses != 0 || n.fetchAs("many", wide).spliced == 0 {
		t.Error("without memory, a narrow poll must wait and a wide one must respond")
	}
}

func TestWideFetchesReuseTheirBuffers(t *testing.T) {
	const partitions = 5000
	n := newTestNode(t, 1)
	c, frame := n.connect(), frameOf(fullFetch(partitions, -1, 0), wire.KeyFetch)
	fetch := func() {
		c.receive(frame)
		n.runUntilIdle()
	}
	fetch()
	first := slices.Clone(c.output)
	if bytes := suite.AllocatedBytes(fetch); bytes > 100*partitions || !slices.Equal(c.output, first) {
		t.Errorf("allocated %d bytes, for a response of %d after %d", bytes, len(c.output), len(first))
	}
}

func TestIgnoredFetchSessionsAreEvictedForOthers(t *testing.T) {
	n := newTestNode(t, 1, config.Entry{Name: config.FetchSessionCacheSlots, Value: "100"})
	q := fullFetch(1, 0, 0)
	reader, careless := newIdleReader(n, kafka.NoBroker), n.connect()
	for range 200 {
		exchange[*kmsg.FetchResponse](careless, q)
	}
	if !n.fetchAs("tidy", q).hasFetchSession() {
		t.Error("another application has no session")
	}
	reader.poll()
	if reader.next.SessionID == 0 {
		t.Error("a session in use was evicted")
	}
}

func TestPollWithoutMemoryDoesNotSpin(t *testing.T) {
	n := newTestNode(t, 1)
	n.shard.ctx.Budget.LimitBytes = 1
	c := n.fetchAs("many", fullFetch(300, -1, 200))
	n.skipTime(150 * time.Millisecond)
	if c.responses != 1 || !c.paused {
		t.Errorf("%d responses; paused: %v", c.responses, c.paused)
	}
	n.skipTime(100 * time.Millisecond)
	if c.paused {
		t.Error("the connection is still paused after max_wait")
	}
}

func TestWidePollDoesNotReadAgainForEachRecord(t *testing.T) {
	const records = 200
	n, q, steps := newTestNode(t, 300), fullFetch(300, -1, 60_000), 0
	q.MinBytes = int32(records * 100) // the size of a value
	c, producer := n.fetchAs("many", q), n.connect()
	n.loop.Observe = func(run *task.Task) {
		if run != nil && run.Name() == "wide fetch" {
			steps++
		}
	}
	for range records {
		producer.receive(n.produce(9, 0))
		n.skipTime(100 * time.Microsecond)
	}
	n.skipTime(10 * time.Millisecond)
	if c.responses != 1 || c.spliced < int64(q.MinBytes) || steps > records/4 {
		t.Errorf("%d responses with %d bytes, after %d steps", c.responses, c.spliced, steps)
	}
}

func TestHugeRequestsAllocateLittleInOneTurn(t *testing.T) {
	suite.LongOnly(t)
	const partitions = 50_000
	n := newTestNode(t, 1)
	var onWorkers int64
	n.shard.ctx.World.OnWorker = func(_ *task.Task, work func()) {
		onWorkers += suite.AllocatedBytes(work)
	}
	incremental := fullFetch(partitions, 1, 0)
	incremental.SessionID = exchange[*kmsg.FetchResponse](n.connect(), fullFetch(1, 0, 0)).SessionID
	share := &kmsg.ShareFetchRequest{Version: 1, Topics: []kmsg.ShareFetchRequestTopic{
		{Partitions: make([]kmsg.ShareFetchRequestTopicPartition, partitions)}}}
	for i, q := range []kmsg.Request{fullFetch(partitions, -1, 0), incremental, share} {
		c, frame := n.connect(), frameOf(q, q.Key())
		c.output = make([]byte, 0, 64*partitions)
		step := func() { c.receive(frame) }
		for turns := 0; c.responses == 0; turns++ {
			onWorkers = 0
			total := suite.AllocatedBytes(step)
			// The session takes 16 MB in all. How much its map grows in one turn depends on the hash seed.
			if total-onWorkers > 4<<20 || turns > partitions {
				t.Fatalf("request %d allocated %d bytes in turn %d", i, total-onWorkers, turns)
			}
			step = func() { n.turn() }
		}
	}
}

func TestInterruptedUpdateEndsTheFetchSession(t *testing.T) {
	n := newTestNode(t, 1)
	first, next := fullFetch(20_000, 1, 0), fullFetch(1, 2, 0)
	first.SessionID = exchange[*kmsg.FetchResponse](n.connect(), fullFetch(1, 0, 0)).SessionID
	next.SessionID = first.SessionID
	n.connect().receive(frameOf(first, wire.KeyFetch))
	for range 5 { // the update takes about 20 turns
		n.turn()
	}
	n.fetchAs("next", next)
	next.SessionEpoch++
	code := exchange[*kmsg.FetchResponse](n.connect(), next).ErrorCode
	if code != int16(kafka.ErrFetchSessionIDNotFound) {
		t.Errorf("a session that lacks partitions returned error %d", code)
	}
}

func TestBurstOfFetchesDoesNotDelayAnotherApplication(t *testing.T) {
	suite.LongOnly(t)
	n, q := newTestNode(t, 1), fullFetch(200, -1, 0)
	var conns []*testConn
	for range 500 {
		c := n.connect()
		c.receive(frameOf(q, wire.KeyFetch))
		conns = append(conns, c)
	}
	other, frame := n.connect(), frameOf(q, wire.KeyFetch)
	copy(frame[10:14], "tidy")
	other.receive(frame)
	for other.responses == 0 && n.turn() {
	}
	ahead := responded(conns)
	n.skipTime(0)
	if ahead > 50 || responded(conns) != len(conns) {
		t.Errorf("%d of %d responses came first", ahead, responded(conns))
	}
}

func responded(conns []*testConn) (count int) {
	for _, c := range conns {
		count += c.responses
	}
	return count
}

func TestWokenPollsAreSpreadOverTurns(t *testing.T) {
	n := newTestNode(t, 1)
	var conns []*testConn
	for range 2000 {
		conns = append(conns, n.fetchAs("many", fullFetch(1, -1, 60_000)))
	}
	n.connect().receive(n.produce(9, 0))
	most := 0
	for more := true; more; {
		before := responded(conns)
		more = n.turn()
		most = max(most, responded(conns)-before)
	}
	if responded(conns) != len(conns) || most > 200 {
		t.Errorf("%d responses, up to %d in a turn", responded(conns), most)
	}
}

func TestWideReadsYieldAndAreLinear(t *testing.T) {
	for name, request := range map[string]func(size int) kmsg.Request{
		"sessionless": func(size int) kmsg.Request { return fullFetch(size, -1, 0) },
		"new session": func(size int) kmsg.Request { return fullFetch(size, 0, 0) },
		"ListOffsets": func(size int) kmsg.Request {
			return &kmsg.ListOffsetsRequest{Version: 7, Topics: []kmsg.ListOffsetsRequestTopic{
				{Topic: testTopic, Partitions: make([]kmsg.ListOffsetsRequestTopicPartition, size)}}}
		},
		"OffsetForLeaderEpoch": func(size int) kmsg.Request {
			partitions := make([]kmsg.OffsetForLeaderEpochRequestTopicPartition, size)
			return &kmsg.OffsetForLeaderEpochRequest{Version: 4,
				Topics: []kmsg.OffsetForLeaderEpochRequestTopic{{Topic: testTopic, Partitions: partitions}}}
		},
	} {
		n, turns := newTestNode(t, 1), 0
		measure := func(size int) int64 {
			q, c := request(size), n.connect()
			frame := frameOf(q, q.Key())
			return suite.AllocatedBytes(func() {
				c.receive(frame)
				for turns = 0; c.responses == 0 && turns < size; turns++ {
					n.turn()
				}
			})
		}
		small, large := measure(3000), measure(30_000)
		if large > 15*small || turns < 30 || turns > 1000 { // append rounds capacities up
			t.Errorf("%s: allocated %d and %d bytes, in %d turns", name, small, large, turns)
		}
	}
}

func TestShareSessionsAndPartitionsAreCounted(t *testing.T) {
	suite.LongOnly(t)
	const partitions = 600
	n := newTestNode(t, partitions, config.Entry{Name: config.ShareTopicPartitions, Value: "1"})
	q := &kmsg.ShareFetchRequest{Version: 1, GroupID: new("g"), MemberID: new("m"), MaxBytes: 1,
		MaxRecords: 1, Topics: []kmsg.ShareFetchRequestTopic{{TopicID: n.topic}}}
	var all []persister.Initialization
	for i := range int32(partitions) {
		id := kafka.TopicPartition{Topic: n.topic, Partition: kafka.Partition(i)}
		all = append(all, persister.Initialization{Key: persister.Key{Group: "g", Partition: id}})
		q.Topics[0].Partitions = append(q.Topics[0].Partitions,
			kmsg.ShareFetchRequestTopicPartition{Partition: i})
	}
	n.runTask(func(run *task.Task) { n.shard.persister.Initialize(run, all) })
	memory := &n.shard.ctx.Budget
	stored, before, idle, peak := memory.Used(budget.ShareState), suite.LiveBytes(), n.loop.Tasks(), 0
	n.loop.Observe = func(*task.Task) { peak = max(peak, n.loop.Tasks()-idle) }
	c := n.fetchAs("many", q)
	expectEstimate(t, memory.Used(budget.ShareState)-stored, suite.LiveBytes()-before)
	if c.responses != 1 || peak > partitions/2 {
		t.Errorf("%d responses, with %d tasks", c.responses, peak)
	}

	memory.LimitBytes = 1
	q.ShareSessionEpoch = 1
	if r := exchange[*kmsg.ShareFetchResponse](c, q); r.ErrorCode != 0 || len(r.Topics) != 0 {
		t.Errorf("the existing session got error %d and %d topics", r.ErrorCode, len(r.Topics))
	}
	q.ShareSessionEpoch, q.MemberID = 0, new("another")
	code := exchange[*kmsg.ShareFetchResponse](n.connect(), q).ErrorCode
	n.acceptor.Closed(c, nil)
	n.skipTime(3 * time.Minute)
	if code != int16(kafka.ErrShareSessionLimitReached) || memory.Used(budget.ShareState) != stored {
		t.Errorf("error %d; %d bytes left, want %d", code, memory.Used(budget.ShareState), stored)
	}
}
