package netio_test

import (
	"bytes"
	"testing"
	"time"

	"odradek/core/env"
	"odradek/core/kafka"
	"odradek/core/task"
	"odradek/dev/testkit/suite"
	"odradek/diskio"
)

// hungFile is on a file system without non-blocking reads, which hangs until thawed is resolved.
type hungFile struct {
	*diskio.File
	thawed task.Future[bool]
}

func (*hungFile) ReadsBlock() bool { return true }
func (*hungFile) Descriptor() int  { panic("sendfile would block the shard") }

func (*hungFile) ReadNow([]byte, kafka.Position) (int, error) {
	panic("the read would block the shard")
}

func (f *hungFile) ReadCopy(t *task.Task, position kafka.Position, length int) ([]byte, error) {
	suite.Must(f.thawed.Await(t, kafka.Never, "the file system"))
	return f.File.ReadCopy(t, position, length)
}

func TestHungReadHoldsUpOnlyItsConnection(t *testing.T) {
	world := harness{way: diskio.WayCached, newDir: inMemory}
	t.Run("plain", func(t *testing.T) { sendHungFile(t, world) })
	world.tls = newMutual()
	t.Run("TLS", func(t *testing.T) { sendHungFile(t, world) })
}

func sendHungFile(t *testing.T, world harness) {
	content := framed(bytes.Repeat([]byte("0123456"), 1<<17))
	world.Run(t, world.Directory(t), func(tk *task.Task, w *env.World) {
		hung := &hungFile{File: suite.Must(w.Disk.Create("hung")).(*diskio.File)}
		suite.MustSucceed(hung.WriteAt(content, 0))
		var equal task.Future[bool]
		l := suite.Must(w.Network.Listen("127.0.0.1:0", highLimits(), &funcHandler{
			received: func(_ env.Conn, f *env.Frame) {
				if hung.thawed.Done() {
					equal.Resolve(bytes.Equal(f.Payload, content[4:]), nil)
				} else {
					hung.thawed.Resolve(true, nil)
				}
				f.Release()
			}}))
		dial := func() env.Conn {
			return suite.Must(w.Network.Dial(tk, l.Address(), highLimits(), new(echo), kafka.Never))
		}
		response := []env.Chunk{{Bytes: content[:10]}, {File: hung, Position: 10, Length: 90},
			{Bytes: content[100:200]}, {File: hung, Position: 200, Length: int64(len(content)) - 200}}
		closedEarly := dial()
		closedEarly.Send(response)
		dial().Send(response)
		suite.MustSucceed(hung.Close())
		other := dial()
		closedEarly.Close()
		other.Send([]env.Chunk{{Bytes: oneByte}})
		if !suite.Must(equal.Await(tk, kafka.Never, "the file")) {
			t.Error("other bytes arrived")
		}
	})
}

func TestShardRestsWhileAReadHangsAfterAFullSocket(t *testing.T) {
	const frames = 16
	content := framed(make([]byte, 900<<10))
	world := harness{way: diskio.WayCached, newDir: inMemory}
	world.Run(t, world.Directory(t), func(tk *task.Task, w *env.World) {
		hung := &hungFile{File: suite.Must(w.Disk.Create("hung")).(*diskio.File)}
		suite.MustSucceed(hung.WriteAt(content, 0))
		var received, turns int
		l := suite.Must(w.Network.Listen("127.0.0.1:0", highLimits(), &funcHandler{
			received: func(_ env.Conn, f *env.Frame) {
				received++
				f.Release()
			}}))
		c := suite.Must(w.Network.Dial(tk, l.Address(), highLimits(), new(echo), kafka.Never))
		c.Send([]env.Chunk{{Bytes: bytes.Repeat(content, frames)},
			{File: hung, Length: int64(len(content))}})
		for received < frames {
			tk.Sleep(time.Millisecond)
		}
		w.Loop.AtTurnEnd(func() { turns++ })
		tk.Sleep(50 * time.Millisecond)
		if turns > 100 {
			t.Errorf("the idle shard has run %d turns", turns)
		}
		hung.thawed.Resolve(true, nil)
		for received == frames {
			tk.Sleep(time.Millisecond)
		}
	})
}
