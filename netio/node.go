package netio

import (
	"context"
	"errors"
	"fmt"
	"runtime"
	"strings"
	"sync"
	"sync/atomic"
	"time"

	"odradek/core/env"
	"odradek/core/task"
)

// shardsMax bounds the shards of a node, because each pair of shards needs mailbox memory.
const shardsMax = 256

// Disk is a shard's handle to a log directory. The shard closes it after its last task has exited.
type Disk interface {
	env.Disk
	Close()
}

// Config configures a node.
type Config struct {
	// Shards is the number of event loops, at least 1.
	Shards int
	// KeepGOMAXPROCS stops Start from calling RaiseGOMAXPROCS. The node works with any GOMAXPROCS.
	KeepGOMAXPROCS bool
	// SharedThreads runs the shards as ordinary goroutines instead of locking each to an OS thread.
	// diskio.Options.Guarded requires this.
	SharedThreads bool
	// ConnectionsMax caps the node's accepted connections regardless of LimitConnections, to leave
	// descriptors for the rest of the process. Zero means no limit.
	ConnectionsMax int
	// SpareDescriptors, if set, returns how many connections beyond ConnectionsMax the process can
	// afford at the moment. It is called on any thread, and must not block.
	SpareDescriptors func() int
	// PooledBytesMax, if positive, limits the total size of the large free buffers that a shard keeps
	// for reuse. It can only lower the built-in limit, largeBytesMax.
	PooledBytesMax int64
	// Rejected, if set, receives the reason for a rejected connection: ErrNodeFull, ErrTooMany or
	// ErrTooManyOfHost. It is called on any thread, at most once a minute per reason.
	Rejected func(reason error)
	// TLS is needed for connections with env.Options.TLS.
	TLS TLS
	// HandshakeFailed, if set, receives TLS handshake errors. It is called on any thread, at a limited
	// rate.
	HandshakeFailed func(reason error)
	// OpenDisk opens a shard's handle to the log directory. It is called on the shard's thread before
	// Boot. If it is nil, the shards have no disk.
	OpenDisk func(s *Shard) (Disk, error)
	// Boot initialises a shard: it spawns tasks, opens listeners and sets the message handler. It is
	// called on the shard's thread. Shards boot concurrently, and messages stay queued until their
	// receiver has called Receive.
	Boot func(w *env.World)
}

// Node is a running set of shards. Its methods may be called by any thread.
type Node struct {
	count     int
	start     time.Time
	seed      *random
	openDisk  func(s *Shard) (Disk, error)
	shards    []*Shard
	listeners listeners
	resolver  resolver
	rejected  func(reason error)
	tls       TLS
	failures  failures
	running   sync.WaitGroup
	// helpers are the goroutines that shards start for computations and TLS handshakes.
	helpers sync.WaitGroup

	handshakesSucceeded, handshakesFailed atomic.Int64

	sharedThreads bool

	mutex sync.Mutex
	cause error
}

// Start launches a node's shards and returns. Wait reports later failures, including a failure to
// open the disk.
func Start(c Config) (*Node, error) {
	if c.Shards < 1 || c.Shards > shardsMax {
		return nil, fmt.Errorf("invalid shard count %d: it must be between 1 and %d", c.Shards, shardsMax)
	}
	if c.Boot == nil {
		return nil, errors.New("start node: Config.Boot is nil")
	}
	if !c.KeepGOMAXPROCS {
		RaiseGOMAXPROCS(c.Shards)
	}
	n := &Node{
		count: c.Shards, start: time.Now(), seed: newRandom(freshSeed()), openDisk: c.OpenDisk,
	}
	n.sharedThreads = c.SharedThreads
	n.listeners.nodeMax, n.rejected = c.ConnectionsMax, c.Rejected
	n.listeners.spare = c.SpareDescriptors
	n.resolver.lookup, n.resolver.names = systemLookup, map[env.Address]*resolvedName{}
	n.resolver.ctx, n.resolver.cancel = context.WithCancel(context.Background())
	n.tls, n.failures.report = c.TLS, c.HandshakeFailed
	for i := range c.Shards {
		s, err := newShard(n, i)
		if err != nil {
			for _, created := range n.shards {
				created.release()
			}
			n.Release()
			return nil, fmt.Errorf("start shard %d: %w", i, err)
		}
		s.memory.largeLimit = c.PooledBytesMax
		n.shards = append(n.shards, s)
	}
	n.running.Add(c.Shards)
	for _, s := range n.shards {
		go s.run(c.Boot) // exits on Stop, Halt or a failure; Wait joins it
	}
	return n, nil
}

// RaiseGOMAXPROCS raises GOMAXPROCS to the value at which a node with the given number of shards is
// fastest. A shard holds its P (the Go scheduler's processor) during short system calls, so each
// shard needs a second P for background computation. The garbage collector, the disk workers and
// signal handling share one more. With the portable backend, RaiseGOMAXPROCS does nothing.
func RaiseGOMAXPROCS(shards int) {
	if wanted := processorsFor(shards); rawSystemCalls && runtime.GOMAXPROCS(0) < wanted {
		runtime.GOMAXPROCS(wanted)
	}
}

func processorsFor(shards int) int { return 2*shards + 1 }

// runningShards counts the shards of all nodes in the process. processors is a recent value of
// GOMAXPROCS, which takes a lock to read.
var runningShards, processors atomic.Int64

// Shard returns the shard with the given index. Callers use its Post method to run code, such as
// signal handling, on the shard's thread.
func (n *Node) Shard(index int) *Shard { return n.shards[index] }

// Handshakes returns the numbers of completed TLS handshakes. Any thread may call it.
func (n *Node) Handshakes() (succeeded, failed int64) {
	return n.handshakesSucceeded.Load(), n.handshakesFailed.Load()
}

// Stop shuts the node down. Each connection's ConnHandler.Closed receives ErrClosed, and the tasks
// are cancelled. Stop does not block; use Wait to wait for the shutdown.
func (n *Node) Stop() { n.stopAll() }

// Wait blocks until all of the node's threads have exited. It returns nil after Stop, *Halted after
// World.Halt, *Failure after a panic, or the error from opening the disk.
func (n *Node) Wait() error {
	n.running.Wait()
	n.resolver.cancel()
	n.resolver.running.Wait()
	n.helpers.Wait()
	// Unmap the shards' buffers only now that all threads have exited. Until then, other shards and
	// helpers may still read a stopped shard's frames.
	n.mutex.Lock()
	defer n.mutex.Unlock()
	for _, s := range n.shards {
		s.memory.close()
	}
	return n.cause
}

// Release unmaps the buffers of frames that were never released. Wait leaves those buffers mapped.
// Call Release after Wait has returned. No frame of the node may be used afterwards.
func (n *Node) Release() {
	n.mutex.Lock()
	defer n.mutex.Unlock()
	for _, s := range n.shards {
		s.memory.inUse = 0
		s.memory.close()
	}
}

func (n *Node) stopAll() {
	for _, s := range n.shards {
		s.stop.Store(true)
		s.waker.wake()
	}
}

// fail records the node's first failure. Later ones are consequences of it.
func (n *Node) fail(err error) {
	n.mutex.Lock()
	defer n.mutex.Unlock()
	if n.cause == nil {
		n.cause = err
	}
}

func (n *Node) failure() error {
	n.mutex.Lock()
	defer n.mutex.Unlock()
	return n.cause
}

// Halted is the error of a node that stopped itself with World.Halt.
type Halted struct {
	// Reason is the argument of World.Halt.
	Reason error
}

// Error returns a message that includes the reason.
func (h *Halted) Error() string { return fmt.Sprintf("the node halted: %v", h.Reason) }

// Unwrap returns the reason.
func (h *Halted) Unwrap() error { return h.Reason }

// Failure is the error of a node that stopped because of a panic.
type Failure struct {
	// Shard is the index of the shard that panicked.
	Shard int
	// Value is the panic value. It is a *task.Failure if a task panicked.
	Value any
	// Stack is the thread's stack trace. A task's stack trace is in Value.
	Stack []byte
	// Stories describes the shard's tasks at the time of the panic, oldest first.
	Stories []string
}

// Error returns the panic value, the stack trace and the state of the shard's tasks.
func (f *Failure) Error() string {
	var text strings.Builder
	fmt.Fprintf(&text, "shard %d failed: %v\n", f.Shard, f.Value)
	var failed *task.Failure
	if err, ok := f.Value.(error); !ok || !errors.As(err, &failed) {
		text.Write(f.Stack)
	}
	const storiesMax = 50 // keeps waiting fetches from flooding the report
	for i, story := range f.Stories {
		if i == storiesMax {
			fmt.Fprintf(&text, "... and %d more tasks\n", len(f.Stories)-i)
			break
		}
		fmt.Fprintf(&text, "  %s\n", story)
	}
	return text.String()
}

// Unwrap returns the panic value if it is an error.
func (f *Failure) Unwrap() error {
	err, _ := f.Value.(error)
	return err
}
