package netio_test

import (
	"os"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"odradek/core/env"
	"odradek/core/env/envtest"
	"odradek/core/task"
	"odradek/dev/testkit/suite"
	"odradek/diskio"
	"odradek/netio"
)

// harness is the envtest.Harness of the real network and the real disk.
type harness struct {
	way diskio.Way
	// newDir creates a directory for a test.
	newDir func(t testing.TB) string
	// tls, when set, encrypts every connection.
	tls netio.TLS
	// guarded is diskio.Options.Guarded.
	guarded *atomic.Bool
}

// Directory creates an empty log directory.
func (h harness) Directory(t testing.TB) envtest.Directory { return h.newDir(t) }

// Run boots a node and runs a body on each shard.
func (h harness) Run(t testing.TB, on envtest.Directory, bodies ...envtest.Body) {
	t.Helper()
	// Skip the disk space reserve: allocating its file would dominate the hundreds of node starts.
	directory, err := diskio.Open(on.(string),
		diskio.Options{Way: h.way, NoReserve: true, Guarded: h.guarded})
	if err != nil {
		t.Fatal(err)
	}
	var running sync.WaitGroup
	running.Add(len(bodies))
	node, err := netio.Start(netio.Config{
		Shards:        len(bodies),
		TLS:           h.tls,
		SharedThreads: h.guarded != nil,
		OpenDisk: func(s *netio.Shard) (netio.Disk, error) {
			return directory.Disk(s)
		},
		Boot: func(w *env.World) {
			w.Disk = w.Disk.(*diskio.Disk).Guard()
			if h.tls != nil {
				w.Network = encrypted{w.Network}
			}
			w.Loop.Spawn("body", func(tk *task.Task) {
				defer running.Done()
				bodies[w.Shards.Self()](tk, w)
			})
		},
	})
	if err != nil {
		t.Fatal(err)
	}
	done := make(chan struct{})
	go func() { running.Wait(); close(done) }() // exits when the bodies return
	select {
	case <-done:
	case <-time.After(60 * time.Second): // only a hung test takes this long
		t.Error("the bodies do not return:\n" + describeTasks(node, len(bodies)))
	}
	node.Stop()
	if err := node.Wait(); err != nil {
		t.Error(err)
	}
	if err := directory.Close(); err != nil {
		t.Error(err)
	}
}

// describeTasks returns the state of every shard's tasks.
func describeTasks(node *netio.Node, shards int) string {
	lines := make(chan string, shards)
	for shard := range shards {
		shard := node.Shard(shard)
		shard.Post(func() {
			lines <- strings.Join(shard.Loop().Stories(), "\n")
		})
	}
	var all strings.Builder
	for range shards {
		select {
		case text := <-lines:
			all.WriteString(text + "\n")
		case <-time.After(time.Second): // the shard itself hangs
			all.WriteString("a shard does not answer\n")
		}
	}
	return all.String()
}

func temporary(t testing.TB) string { return t.TempDir() }

func TestConformance(t *testing.T) {
	t.Parallel()
	t.Run("best", func(t *testing.T) {
		t.Parallel()
		envtest.Suite(t, harness{newDir: temporary})
	})
	t.Run("guarded, in memory", func(t *testing.T) {
		suite.LongOnly(t)
		t.Parallel()
		guarded := new(atomic.Bool)
		guarded.Store(true)
		envtest.Suite(t, harness{newDir: inMemory, guarded: guarded})
	})
	t.Run("no direct access, in memory", func(t *testing.T) {
		suite.LongOnly(t)
		t.Parallel()
		envtest.Suite(t, harness{way: diskio.WayCached, newDir: inMemory})
	})
}

// inMemory creates a directory on tmpfs, if possible.
func inMemory(t testing.TB) string {
	dir, err := os.MkdirTemp("/dev/shm", "netio-test-")
	if err != nil {
		return t.TempDir()
	}
	t.Cleanup(func() { _ = os.RemoveAll(dir) })
	return dir
}
