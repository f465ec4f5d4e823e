package steptest

import (
	"strings"
	"testing"
	"time"

	"github.com/twmb/franz-go/pkg/kmsg"

	"odradek/core/env"
	"odradek/core/kafka"
	"odradek/core/task"
	"odradek/dev/testkit/enumerate"
	"odradek/sim/server"
)

// A connection is paused while its producer waits for a checkpoint on another shard, and resumes
// however that wait ends.
func TestCheckpointPausesAConnectionOfAnotherShard(t *testing.T) {
	for name, play := range map[string]func(*rollingRun){
		"checkpoint":        (*rollingRun).completeCheckpoint,
		"closed connection": (*rollingRun).closeConnection,
		"deleted topic":     (*rollingRun).deleteTopic,
		"timeouts":          (*rollingRun).timeOut,
	} {
		t.Run(name, func(t *testing.T) {
			enumerate.Run(t, enumerate.Bounds{}, func(c *enumerate.Case) {
				r := newRollingRun(c)
				play(r)
				r.conn.close()
				n := r.firstNode()
				r.await("the release of all connections and frames",
					func() bool { return n.Connections() == 0 && n.Buffered() == 0 })
			})
		})
	}
}

func (r *rollingRun) completeCheckpoint() {
	r.sendAndPause(3, longMillis)
	r.stalled = false
	last := r.send(3, longMillis)
	r.expect(last, kafka.None)
	offset := last.response.(*kmsg.ProduceResponse).Topics[0].Partitions[0].BaseOffset
	if offset != int64(r.values-1) {
		r.c.Fatalf("the last of %d records has offset %d", r.values, offset)
	}
}

func (r *rollingRun) closeConnection() {
	r.mail.holds = true
	r.send(3, longMillis)
	r.await("the messages of three requests", func() bool { return len(r.mail.held) >= 3 })
	r.mail.act() // the others arrive after the connection has closed
	r.await("the pause", func() bool { return r.accepted.paused })
	r.firstNode().Spawn(r.accepted.shard, "close", func(*task.Task, *env.World) {
		r.accepted.Close()
	})
	r.runFor(5 * time.Millisecond)
	r.deliverMail()
	r.runFor(time.Second)
	r.stalled = false
}

func (r *rollingRun) deleteTopic() {
	last := r.sendAndPause(3, longMillis)
	admin := r.connect(r.firstNode())
	deletion := admin.send(&kmsg.DeleteTopicsRequest{Version: 5, TopicNames: []string{topicName},
		TimeoutMillis: longMillis})
	r.expect(last, kafka.ErrNotLeaderOrFollower)
	r.stalled = false
	r.expect(deletion, kafka.None)
	r.expect(admin.send(createTopic(topicName, 1, 1)), kafka.None)
	admin.close()
	r.expect(r.send(1, longMillis), kafka.None)
}

// timeOut leaves requests in the queue that already have their responses.
func (r *rollingRun) timeOut() {
	r.expect(r.sendAndPause(10, 1), kafka.ErrRequestTimedOut)
	r.runFor(150 * time.Millisecond) // another one reaches the head of the queue
	last := r.sendAndPause(1, longMillis)
	r.stalled = false
	r.expect(last, kafka.None)
}

// rollingRun has a partition with too many unsynced segments, and a connection to the other shard.
type rollingRun struct {
	*orderRun
	// stalled blocks the partition's checkpoints.
	stalled bool
	// mail holds the messages from the partition's shard.
	mail *outbox
	// conn is the client's end of the connection, and accepted the broker's.
	conn     *connection
	accepted *watchedConn
}

func newRollingRun(c *enumerate.Case) *rollingRun {
	r := &rollingRun{orderRun: newOrderRun(c)}
	r.world.Network().Direct(steadyNetwork{})
	mail := []*outbox{{}, {}}
	var newest *watchedConn
	n := r.addNode(server.Config{ID: 1, Shards: 2, Boots: func(w *env.World) {
		box := mail[w.Shards.Self()]
		box.Shards = w.Shards
		w.Shards = box
		w.Disk = checkpointDisk{w.Disk, &r.stalled}
		w.Network = acceptor{w.Network, func(conn env.Conn) env.Conn {
			newest = &watchedConn{Conn: conn, shard: box.Self()}
			return newest
		}}
	}}, "log.index.size.max.bytes=12")
	r.await("startup", n.Serves)
	r.insist(r.firstNode, func() kmsg.Request { return createTopic(topicName, 1, 1) })
	id := kafka.TopicPartition{Topic: n.Shards()[0].Metadata().Topic(topicName).ID}
	r.conn = r.connect(n)
	for n.Shards()[newest.shard].Replica(id) != nil {
		r.conn.close()
		r.conn = r.connect(n)
	}
	r.accepted = newest
	r.mail = mail[1-newest.shard]
	r.expect(r.send(1, longMillis), kafka.None)
	r.stalled = true
	r.expect(r.send(35, longMillis), kafka.None) // each batch rolls a segment
	return r
}

// send pipelines Produce requests, and returns the last one.
func (r *rollingRun) send(count int, timeoutMillis int32) (last *exchange) {
	for range count {
		q := r.produce(1, plain).(*kmsg.ProduceRequest)
		q.TimeoutMillis = timeoutMillis
		last = r.conn.send(q)
	}
	return last
}

// sendAndPause is send, and checks that only a message between the shards pauses the connection.
func (r *rollingRun) sendAndPause(count int, timeoutMillis int32) *exchange {
	r.mail.holds = true
	last := r.send(count, timeoutMillis)
	r.runFor(5 * time.Millisecond)
	if r.accepted.paused {
		r.c.Fatal("the connection is paused before its shard knows of the wait")
	}
	r.deliverMail()
	r.runFor(5 * time.Millisecond)
	if !r.accepted.paused {
		r.c.Fatal("the connection is read while its producer waits for a checkpoint")
	}
	return last
}

func (r *rollingRun) deliverMail() {
	r.mail.holds = false
	for r.mail.next() != "" {
		r.mail.act()
	}
}

// expect waits for a response, after which the connection must be read again.
func (r *rollingRun) expect(e *exchange, want kafka.ErrorCode) {
	r.await("a response", e.done)
	if got := codesOf(e.response)[0]; e.response == nil || got != want {
		r.c.Fatalf("%T has the response %+v, want %v", e.request, e.response, want)
	}
	if r.accepted.paused {
		r.c.Fatal("an idle connection is paused")
	}
}

type watchedConn struct {
	env.Conn
	shard  int
	paused bool
}

func (c *watchedConn) Pause(paused bool) {
	c.paused = paused
	c.Conn.Pause(paused)
}

// checkpointDisk can block the topic's checkpoints, which sync the directory of new segments.
type checkpointDisk struct {
	env.Disk
	stalled *bool
}

func (d checkpointDisk) SyncDir(t *task.Task, dir string) error {
	for *d.stalled && strings.HasPrefix(dir, topicName) {
		t.Sleep(time.Millisecond)
	}
	return d.Disk.SyncDir(t, dir)
}
