package broker

import (
	"encoding/binary"
	"errors"
	"strings"
	"testing"

	"github.com/twmb/franz-go/pkg/kmsg"

	"odradek/core/env"
	"odradek/core/journal"
	"odradek/core/journal/disktest"
	"odradek/core/kafka"
	"odradek/core/metadata/config"
	"odradek/core/protocol/walltime"
	"odradek/core/task"
	"odradek/core/telemetry"
	"odradek/core/wire"
	"odradek/dev/testkit/suite"
)

// testNode is a single-shard node in a minimal environment. Tests pass request frames directly to
// its listener and read responses from fake connections. Unlike the simulator, it has no fault
// injection or tracing, so it can also measure CPU time and allocations.
type testNode struct {
	// wallOffset is added to the wall clock, which is otherwise constant.
	wallOffset kafka.Timestamp

	t        testing.TB
	shard    *Shard
	loop     *task.Loop
	acceptor env.ConnHandler
	inbox    []any
	// handler receives the shard's mailbox messages.
	handler func(from int, message any)
	// freeFrames is the pool of reusable frames.
	freeFrames []*pooledFrame
	// topic is the ID of testTopic.
	topic kafka.TopicID
	// telemetry receives the metrics that clients push.
	telemetry func(*telemetry.Push)
}

// testTopic is the topic that every test node starts with.
const testTopic = "orders"

// journalOptions returns small journal files for the quick suite, because creating the files takes
// most of the time in most tests.
func journalOptions(t testing.TB) journal.Options {
	if _, benchmark := t.(*testing.B); benchmark || suite.Long() {
		return journal.Options{FileBytes: 16 << 20}
	}
	return journal.Options{FileBytes: 1 << 20}
}

// newTestNode boots a node and creates testTopic.
func newTestNode(t testing.TB, partitions int, settings ...config.Entry) *testNode {
	t.Helper()
	n := bootTestNode(t, &ringDisk{Disk: disktest.New()}, settings...)
	n.createTopic(partitions)
	return n
}

// bootTestNode starts a node on a disk.
func bootTestNode(t testing.TB, disk env.Disk, settings ...config.Entry) *testNode {
	t.Helper()
	static, _, err := config.Load(config.Sources{Flags: append(settings,
		config.Entry{Name: config.Listeners, Value: "PLAINTEXT://127.0.0.1:9092"},
		config.Entry{Name: "log.message.timestamp.after.max.ms", Value: "9223372036854775807"},
	)})
	if err != nil {
		t.Fatal(err)
	}
	n := &testNode{t: t, loop: task.NewLoop(1)}
	serves := false
	n.shard = Boot(&env.World{
		Loop: n.loop, Clock: n, Random: &counterRandom{}, Network: n,
		Disk: disk, Shards: n, Trace: n,
		OnWorker: func(_ *task.Task, work func()) { work() },
		Halt:     func(reason error) { t.Errorf("halted: %v", reason) },
	}, Config{Static: static, Journal: journalOptions(t),
		Telemetry: func(p *telemetry.Push) error { n.telemetry(p); return nil },
		Ready:     func([]config.Listener, Report) { serves = true }})
	for i := 0; !serves && i < 100_000; i++ {
		n.turn()
	}
	return n
}

// createTopic creates testTopic.
func (n *testNode) createTopic(partitions int) {
	n.t.Helper()
	q := kmsg.NewPtrCreateTopicsRequest()
	q.Version, q.TimeoutMillis = 7, 1000
	topic := kmsg.NewCreateTopicsRequestTopic()
	topic.Topic, topic.NumPartitions, topic.ReplicationFactor = testTopic, int32(partitions), 1
	q.Topics = append(q.Topics, topic)
	c := n.connect()
	c.receive(frameOf(q, wire.KeyCreateTopics))
	for i := 0; c.responses == 0 && i < 1000; i++ {
		n.turn()
	}
	route := n.shard.partitions.TopicNamed(testTopic)
	if route == nil {
		n.t.Fatalf("the topic was not created: %x", c.output)
	}
	n.topic = route.ID
}

// turn advances the clock by a microsecond and runs one turn of the event loop.
func (n *testNode) turn() (more bool) {
	for len(n.inbox) > 0 {
		m := n.inbox[0]
		n.inbox = n.inbox[1:]
		n.handler(0, m)
	}
	return n.loop.Turn(n.loop.Now() + 1000)
}

// runUntilIdle runs the event loop until no task is ready.
func (n *testNode) runUntilIdle() {
	for n.turn() || len(n.inbox) > 0 {
	}
}

// testNode implements its own clock, network, mailboxes and trace.

func (n *testNode) Now() kafka.Instant    { return n.loop.Now() }
func (n *testNode) Wall() kafka.Timestamp { return 1_700_000_000_000 + n.wallOffset }

// CheckedWall implements walltime.Simulated, so that a constant clock does not count as wrong.
func (n *testNode) CheckedWall() kafka.Timestamp {
	return walltime.Origin(1_700_000_000_000).At(n.Now())
}

func (n *testNode) Listen(
	_ env.Address, _ env.Options, handler env.ConnHandler,
) (env.Listener, error) {
	n.acceptor = handler
	return n, nil
}

// LimitConnections implements env.Network. It enforces no limits.
func (n *testNode) LimitConnections(env.ConnectionLimits) {}

func (n *testNode) OverrideConnectionLimits(env.ConnectionOverrides) {}

func (n *testNode) Dial(*task.Task, env.Address, env.Options, env.ConnHandler, kafka.Instant) (
	env.Conn, error) {
	return nil, env.ErrRefused
}
func (n *testNode) Address() env.Address { return "127.0.0.1:9092" }
func (n *testNode) Close()               {}

func (n *testNode) Self() int                          { return 0 }
func (n *testNode) Count() int                         { return 1 }
func (n *testNode) Send(_ int, message any)            { n.inbox = append(n.inbox, message) }
func (n *testNode) Receive(handler func(int, any))     { n.handler = handler }
func (n *testNode) Event(string, string, int64, int64) {}
func (n *testNode) Sometimes(string, bool)             {}

// counterRandom is an env.Random that is sufficient for generating IDs.
type counterRandom struct{ n uint64 }

func (r *counterRandom) Uint64() uint64         { r.n++; return r.n * 0x9e3779b97f4a7c15 }
func (r *counterRandom) Fork(string) env.Random { return &counterRandom{n: r.n} }

// pooledFrame is a reusable frame and its buffer.
type pooledFrame struct {
	node   *testNode
	frame  *env.Frame
	buffer []byte
}

func (f *pooledFrame) Recycle(*env.Frame) { f.node.freeFrames = append(f.node.freeFrames, f) }

// testConn is a fake client connection.
type testConn struct {
	node     *testNode
	attached any
	// output holds the latest responses. spliced counts the bytes of fetched records, which it omits.
	output    []byte
	spliced   int64
	responses int
	// sent counts the calls of send.
	sent int
	// closing is set by CloseAfterSend, and closed by Close.
	closing, closed bool
	paused          bool
}

// retainedBytesMin is the size above which a testConn discards its earlier output.
const retainedBytesMin = 4 << 10

func (n *testNode) connect() *testConn {
	c := &testConn{node: n, output: make([]byte, 0, 2*retainedBytesMin)}
	n.acceptor.Opened(c)
	return c
}

// receive delivers one request to the broker, in a writable copy.
func (c *testConn) receive(request []byte) {
	n := c.node
	var f *pooledFrame
	if free := len(n.freeFrames); free > 0 {
		f = n.freeFrames[free-1]
		n.freeFrames = n.freeFrames[:free-1]
	} else {
		f = &pooledFrame{node: n}
		f.frame = env.NewFrame(nil, f)
	}
	f.buffer = append(f.buffer[:0], request...)
	f.frame.Renew(f.buffer)
	n.acceptor.Received(c, f.frame)
}

func (c *testConn) Send(chunks []env.Chunk) {
	if len(c.output) > retainedBytesMin {
		c.output = c.output[:0]
	}
	for i := range chunks {
		if chunks[i].Length > 0 {
			c.spliced += chunks[i].Length
			continue
		}
		c.output = append(c.output, chunks[i].Bytes...)
	}
	c.responses++
}
func (c *testConn) Pause(paused bool)   { c.paused = paused }
func (c *testConn) Unsent() int64       { return 0 }
func (c *testConn) Close()              { c.closed = true }
func (c *testConn) CloseAfterSend()     { c.closing = true }
func (c *testConn) Local() env.Address  { return "127.0.0.1:9092" }
func (c *testConn) Remote() env.Address { return "127.0.0.1:40000" }
func (c *testConn) Attach(state any)    { c.attached = state }
func (c *testConn) Attached() any       { return c.attached }
func (c *testConn) LiftFrameLimit()     {}

func (c *testConn) InTransit() (sending, receiving int64) { return 0, 0 }

// frameOf encodes a request as a frame without its length.
func frameOf(q kmsg.Request, key int16) []byte {
	b := binary.BigEndian.AppendUint16(nil, uint16(key))
	b = binary.BigEndian.AppendUint16(b, uint16(q.GetVersion()))
	b = binary.BigEndian.AppendUint32(b, 4711)
	b = binary.BigEndian.AppendUint16(b, uint16(len("test")))
	b = append(b, "test"...)
	if q.IsFlexible() {
		b = append(b, 0)
	}
	return q.AppendTo(b)
}

// ringDisk keeps only the last ringBytes of each segment, because a benchmark appends more than
// fits in memory.
type ringDisk struct{ *disktest.Disk }

// ringBytes exceeds the amount that any test reads back.
const ringBytes = 64 << 10

func (d *ringDisk) Create(name string) (env.File, error) {
	f, err := d.Disk.Create(name)
	if err != nil || !strings.HasPrefix(name, testTopic) || !strings.HasSuffix(name, ".log") {
		return f, err
	}
	return &ringFile{File: f, bytes: make([]byte, ringBytes)}, nil
}

// ringFile is a segment's file.
type ringFile struct {
	env.File
	bytes []byte
	size  int64
}

// errOverwritten is returned for a read of bytes that the ring no longer holds.
var errOverwritten = errors.New("the bytes were overwritten")

func (f *ringFile) Size() int64 { return f.size }

func (f *ringFile) WriteAt(p []byte, position kafka.Position) error {
	at := int(int64(position) & (ringBytes - 1))
	if n := copy(f.bytes[at:], p); n < len(p) {
		copy(f.bytes, p[n:])
	}
	f.size = max(f.size, int64(position)+int64(len(p)))
	return nil
}

func (f *ringFile) WriteVector(pieces [][]byte, position kafka.Position) error {
	for _, p := range pieces {
		if err := f.WriteAt(p, position); err != nil {
			return err
		}
		position += kafka.Position(len(p))
	}
	return nil
}

func (f *ringFile) ReadNow(p []byte, position kafka.Position) (int, error) {
	if int64(position) < f.size-ringBytes {
		return 0, errOverwritten
	}
	n := int(min(int64(len(p)), f.size-int64(position)))
	for i := range n {
		p[i] = f.bytes[(int64(position)+int64(i))&(ringBytes-1)]
	}
	return n, nil
}

func (f *ringFile) Sync(t *task.Task) error {
	t.Yield()
	return nil
}
func (f *ringFile) Truncate(size int64) error { f.size = size; return nil }
