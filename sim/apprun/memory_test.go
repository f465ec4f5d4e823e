package apprun

import (
	"runtime"
	"testing"
	"testing/synctest"
	"time"
	"weak"

	"odradek/core/env"
	"odradek/core/task"
	"odradek/dev/testkit/suite"
	"odradek/sim/apprun/bridge"
)

// A broker's process refers to its buffers and its files, including those that are deleted later.
// Memory is therefore flat only if whatever outlives a process does not refer to it.
func TestEndedBrokerIsCollected(t *testing.T) {
	suite.LongOnly(t)
	for _, survivor := range []string{"half-open connection", "closed connection", "tracked file"} {
		synctest.Test(t, func(t *testing.T) {
			c := suite.Must(bridge.Start(bridge.Config{Seed: 1, Nodes: 3}))
			defer c.Close()
			var conn env.Conn
			var process weak.Pointer[task.Loop]
			broker := c.Nodes[0]
			connect := func(self *task.Task, w *env.World) {
				deadline := self.Now().Plus(time.Second)
				limits := env.Options{FrameBytesMax: 1, UnsentBytesMax: 1}
				conn = suite.Must(w.Network.Dial(self, broker.Address(), limits, idleHandler{}, deadline))
				self.Sleep(time.Second)
				if survivor == "closed connection" {
					conn.Close()
				}
			}
			track := func(_ *task.Task, w *env.World) {
				suite.Must(w.Disk.Create("tracked")).Track()
			}
			c.Do(func() {
				broker.Spawn(0, "identify", func(_ *task.Task, w *env.World) { process = weak.Make(w.Loop) })
				if survivor == "tracked file" {
					broker.Spawn(0, "track", track)
				} else {
					c.Machine(bridge.Tester).Spawn(0, "connect", connect)
				}
			})
			inMemory := func() (found bool) {
				suite.NoError(t, c.Wait(t.Context(), 30*time.Second, nil))
				runtime.GC()
				c.Do(func() { found = process.Value() != nil })
				return found
			}
			if !inMemory() {
				t.Fatal("the running process is not found")
			}
			c.Do(broker.PowerLoss)
			c.Do(broker.Start)
			if inMemory() {
				t.Errorf("a %s keeps the ended process in memory", survivor)
			}
			runtime.KeepAlive(conn)
		})
	}
}

// idleHandler ignores the events of a connection.
type idleHandler struct{}

func (idleHandler) Opened(env.Conn)               {}
func (idleHandler) Received(env.Conn, *env.Frame) {}
func (idleHandler) Closed(env.Conn, error)        {}
