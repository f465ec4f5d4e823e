package sim_test

import (
	"encoding/binary"
	"errors"
	"fmt"
	"time"

	"odradek/core/assert"
	"odradek/core/env"
	"odradek/core/kafka"
	"odradek/core/task"
	"odradek/sim"
	"odradek/sim/chance"
	"odradek/sim/fault"
)

// The toy is a small durable service in which tests can plant bugs. Like the broker, it is written
// against core/env. A client appends numbers, and the service acknowledges each number once it is
// synced. At the end of a run, every acknowledged number must still be stored.

// bugs selects the planted bugs.
type bugs struct {
	// respondEarly responds before the sync.
	respondEarly bool
	// retrySync retries a failed sync.
	retrySync bool
	// skipSyncDir omits the directory sync after a rename.
	skipSyncDir bool
	// trustCache assumes that the data read during recovery is durable.
	trustCache bool
	// mapOrder responds in map iteration order.
	mapOrder bool
	// asserts panics when the number 7 arrives.
	asserts bool
}

// recordSize covers the client, number and checksum (8 bytes each), plus padding so that the file
// crosses a page boundary every few records.
const recordSize = 1000

func appendRecord(p []byte, client, number uint64) []byte {
	p = binary.BigEndian.AppendUint64(p, client)
	p = binary.BigEndian.AppendUint64(p, number)
	p = binary.BigEndian.AppendUint64(p, chance.Combine(client, number))
	return append(p, make([]byte, recordSize-24)...)
}

// service is the toy's storage logic, which runs on shard 0.
type service struct {
	bugs  bugs
	world *env.World
	file  env.File
	end   int64
	// marks is a two-block checkpoint file. After each sync, the data file's end position is written
	// to one of the blocks, alternating between them.
	marks   env.File
	block   []byte
	marked  int64
	last    map[uint64]uint64 // the last appended number of each client
	waiting []pendingRequest
	spare   []pendingRequest
	work    task.Signal
}

// pendingRequest is a request that awaits a sync.
type pendingRequest struct {
	shard          int
	conn           env.Conn
	client, number uint64
}

// response is sent back to the shard that owns the connection.
type response struct {
	conn env.Conn
	last uint64
}

// listenerHandler is a shard's connection handler (an env.ConnHandler). It forwards requests to
// shard 0.
type listenerHandler struct{ world *env.World }

func (d *listenerHandler) Opened(env.Conn) {}

func (d *listenerHandler) Received(c env.Conn, f *env.Frame) {
	if len(f.Payload) == 16 {
		d.world.Shards.Send(0, &pendingRequest{
			shard: d.world.Shards.Self(), conn: c,
			client: binary.BigEndian.Uint64(f.Payload), number: binary.BigEndian.Uint64(f.Payload[8:]),
		})
	}
	f.Release()
}

func (d *listenerHandler) Closed(env.Conn, error) {}

func options() env.Options {
	return env.Options{FrameBytesMax: 1 << 20, UnsentBytesMax: 1 << 20, BufferedBytesMax: 1 << 20}
}

// toyBoot boots the service.
func toyBoot(b bugs) sim.Boot {
	return func(w *env.World) {
		s := &service{bugs: b, world: w, last: map[uint64]uint64{}}
		w.Shards.Receive(func(_ int, message any) {
			switch m := message.(type) {
			case *pendingRequest:
				s.request(m)
			case response:
				m.conn.Send([]env.Chunk{{Bytes: frame(m.last)}})
			}
		})
		if w.Shards.Self() == 0 {
			w.Loop.Spawn("service", s.run)
			return
		}
		listen(w)
	}
}

func listen(w *env.World) {
	if _, err := w.Network.Listen(env.Address(":9092"), options(), &listenerHandler{w}); err != nil {
		w.Halt(err)
	}
}

func frame(number uint64) []byte {
	return binary.BigEndian.AppendUint64([]byte{0, 0, 0, 8}, number)
}

// request appends a number. Number 0 queries the client's last number.
func (s *service) request(r *pendingRequest) {
	if s.file == nil {
		return // not recovered yet; the client retries
	}
	if r.number == s.last[r.client]+1 {
		if s.bugs.asserts && r.number == 7 {
			panic("the toy was told to fail at 7")
		}
		p := appendRecord(make([]byte, 0, recordSize), r.client, r.number)
		if err := s.file.WriteAt(p, kafka.Position(s.end)); err != nil {
			s.world.Halt(err)
			return
		}
		s.end += recordSize
		s.last[r.client] = r.number
	}
	if s.bugs.respondEarly {
		s.respond(*r)
		return
	}
	s.waiting = append(s.waiting, *r)
	s.work.Notify()
}

func (s *service) respond(r pendingRequest) {
	s.world.Shards.Send(r.shard, response{r.conn, s.last[r.client]})
}

// run recovers, and then syncs and responds in a loop.
func (s *service) run(t *task.Task) {
	if err := s.recover(t); err != nil {
		s.world.Halt(fmt.Errorf("recovery: %w", err))
		return
	}
	listen(s.world)
	for {
		for len(s.waiting) == 0 {
			_ = s.work.Wait(t, kafka.Never, "requests") // cannot fail without a deadline
		}
		batch := s.waiting
		s.waiting = s.spare[:0]
		end := s.end
		if err := s.writeBackAndRead(t); err != nil {
			s.world.Halt(err)
			return
		}
		err := s.file.Sync(t)
		if err != nil && s.bugs.retrySync {
			err = s.file.Sync(t)
		}
		if err != nil {
			s.world.Halt(err)
			return
		}
		s.world.Trace.Event("synced", "toy", int64(len(batch)), end)
		if err := s.mark(t, end); err != nil {
			s.world.Halt(err)
			return
		}
		s.respondAll(batch)
		s.spare = batch
	}
}

func (s *service) respondAll(batch []pendingRequest) {
	if s.bugs.mapOrder {
		byClient := map[uint64]pendingRequest{}
		for _, r := range batch {
			byClient[r.client] = r
		}
		for _, r := range byClient {
			s.respond(r)
		}
		return
	}
	for _, r := range batch {
		s.respond(r)
	}
}

// writeBackAndRead starts writeback of the last pages and reads an old record, to exercise both
// paths.
func (s *service) writeBackAndRead(t *task.Task) error {
	if s.end/recordSize%8 == 0 {
		s.file.StartWriteback(kafka.Position(max(0, s.end-8192)), 8192)
	}
	if s.end < 2*recordSize {
		return nil
	}
	p := make([]byte, recordSize)
	at := kafka.Position(s.end / recordSize / 2 * recordSize)
	_, err := s.file.ReadNow(p, at)
	if errors.Is(err, env.ErrCold) {
		_, err = s.file.ReadAt(t, p, at)
	}
	return err
}

// mark durably records the file's synced end.
func (s *service) mark(t *task.Task, end int64) error {
	s.marked++
	clear(s.block)
	copy(s.block, appendRecord(nil, uint64(s.marked), uint64(end)))
	return s.marks.WriteThrough(t, s.block, kafka.Position(s.marked%2)*env.BlockSize)
}

// openMarks opens or creates the marks file and returns the last mark.
func (s *service) openMarks(t *task.Task) (end int64, err error) {
	disk := s.world.Disk
	s.block = disk.Buffer(env.BlockSize)
	s.marks, err = disk.Open("marks")
	if errors.Is(err, env.ErrNotExist) {
		if s.marks, err = disk.Create("marks"); err != nil {
			return 0, err
		}
	}
	if err != nil {
		return 0, err
	}
	if err := s.marks.Preallocate(2 * env.BlockSize); err != nil {
		return 0, err
	}
	if err := s.marks.Sync(t); err != nil {
		return 0, err
	}
	if err := disk.SyncDir(t, ""); err != nil {
		return 0, err
	}
	for i := range 2 {
		if _, err := s.marks.ReadAt(t, s.block, kafka.Position(i)*env.BlockSize); err != nil {
			return 0, err
		}
		number, at := binary.BigEndian.Uint64(s.block), binary.BigEndian.Uint64(s.block[8:])
		sum := binary.BigEndian.Uint64(s.block[16:])
		if sum == chance.Combine(number, at) && int64(number) > s.marked {
			s.marked, end = int64(number), int64(at)
		}
	}
	return end, nil
}

// recover reads the file, truncates it at the first bad record, and rewrites it, because data in
// the page cache may not be durable.
func (s *service) recover(t *task.Task) error {
	marked, err := s.openMarks(t)
	if err != nil {
		return err
	}
	content, err := s.read(t)
	if err != nil {
		return err
	}
	assert.That(int64(len(content)) >= marked, "the file holds what was synced")
	disk := s.world.Disk
	if s.bugs.trustCache && len(content) > 0 {
		if s.file, err = disk.Open("data"); err == nil {
			s.end = int64(len(content))
			err = s.file.Truncate(s.end)
		}
		return err
	}
	if err := disk.Remove("data.new"); err != nil && !errors.Is(err, env.ErrNotExist) {
		return err
	}
	f, err := disk.Create("data.new")
	if err != nil {
		return err
	}
	if err := f.WriteAt(content, 0); err != nil {
		return err
	}
	if err := f.Sync(t); err != nil {
		return err
	}
	if err := disk.Rename("data.new", "data"); err != nil {
		return err
	}
	if !s.bugs.skipSyncDir {
		if err := disk.SyncDir(t, ""); err != nil {
			return err
		}
	}
	s.file, s.end = f, int64(len(content))
	return nil
}

// read returns the valid records of the file, if there is one.
func (s *service) read(t *task.Task) ([]byte, error) {
	f, err := s.world.Disk.Open("data")
	if errors.Is(err, env.ErrNotExist) {
		return nil, nil
	}
	if err != nil {
		return nil, err
	}
	defer f.Close()
	content := make([]byte, f.Size())
	n, err := f.ReadAt(t, content, 0)
	if err != nil {
		return nil, err
	}
	end := 0
	for end+recordSize <= n {
		p := content[end:]
		client, number := binary.BigEndian.Uint64(p), binary.BigEndian.Uint64(p[8:])
		if binary.BigEndian.Uint64(p[16:]) != chance.Combine(client, number) {
			break
		}
		s.last[client] = number
		end += recordSize
	}
	s.world.Trace.Sometimes("toy: a torn tail was cut", end < n)
	return content[:end], nil
}

// client appends numbers as fast as they are acknowledged.
type client struct {
	sim   *sim.World
	node  func() *sim.Node
	world *env.World
	id    uint64
	conn  env.Conn
	acked uint64
	got   task.Queue[uint64]
	ended bool
	think time.Duration
	// stop makes the client query and check its last number.
	stop    bool
	checked bool
}

func (c *client) Opened(env.Conn) {}

func (c *client) Received(_ env.Conn, f *env.Frame) {
	c.got.Put(binary.BigEndian.Uint64(f.Payload))
	f.Release()
}

func (c *client) Closed(conn env.Conn, _ error) { c.ended = c.ended || conn == c.conn }

func (c *client) boot(w *env.World) {
	c.world = w
	w.Loop.Spawn("client", c.run)
}

func (c *client) run(t *task.Task) {
	for number := uint64(1); !c.stop; {
		_, wanted := c.sim.Plan().Draw(fault.Operation, c.node().Index())
		if wanted && c.call(t, number) {
			number = c.acked + 1
		}
		t.Sleep(c.think)
	}
	for !c.checked {
		before := c.acked
		if c.call(t, 0) {
			c.checked = true
			if c.acked < before {
				c.sim.Fail(c.node().Name(), fmt.Sprintf("answered %d, kept %d", before, c.acked))
			}
		}
	}
}

// call sends a number and waits for the response.
func (c *client) call(t *task.Task, number uint64) bool {
	if c.conn == nil && !c.dial(t) {
		return false
	}
	c.conn.Send([]env.Chunk{{Bytes: c.request(number)}})
	limit := t.Now().Plus(time.Second)
	for !c.ended {
		last, err := c.got.Take(t, min(limit, t.Now().Plus(20*time.Millisecond)), "an answer")
		if err == nil && (number == 0 || last >= number) {
			c.acked = last
			return true
		}
		if t.Now() >= limit {
			break
		}
	}
	c.conn.Close()
	c.conn = nil
	return false
}

func (c *client) request(number uint64) []byte {
	p := binary.BigEndian.AppendUint64([]byte{0, 0, 0, 16}, c.id)
	return binary.BigEndian.AppendUint64(p, number)
}

func (c *client) dial(t *task.Task) bool {
	conn, err := c.world.Network.Dial(t, "toy:9092", options(), c, t.Now().Plus(time.Second))
	if err != nil {
		t.Sleep(50 * time.Millisecond)
		return false
	}
	c.conn, c.ended, c.got = conn, false, task.Queue[uint64]{}
	return true
}

// toy configures a run of the toy.
type toy struct {
	bugs    bugs
	clients int
	think   time.Duration
	lasts   time.Duration
}

// run is a sim.Runner.
func (o toy) run(c sim.Config) *sim.Report {
	w := sim.New(c)
	server := w.AddNode("toy", 2, toyBoot(o.bugs))
	server.OnTerminate = func() {
		server.Spawn(0, "end", func(_ *task.Task, w *env.World) { w.Halt(nil) })
	}
	clients := make([]*client, o.clients)
	for i := range clients {
		cl := &client{sim: w, id: uint64(i + 1), think: o.think}
		node := w.AddClient(fmt.Sprint("client-", i+1), cl.boot)
		cl.node = func() *sim.Node { return node }
		clients[i] = cl
	}
	w.Unleash(server)
	w.RunFor(o.lasts)
	w.Calm()
	for _, cl := range clients {
		cl.stop = true
	}
	limit := w.Now().Plus(time.Minute)
	w.RunWhile(limit, func() bool {
		for _, cl := range clients {
			if !cl.checked {
				return true
			}
		}
		return false
	})
	for _, cl := range clients {
		if !cl.checked {
			w.Fail("world", "a healed toy does not answer")
		}
	}
	return w.Close()
}
