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

// shardsMax bounds the shards of a node; mailboxes cost memory for each pair.
const shardsMax = 256

// Disk is a log directory as one shard sees it, which the shard closes when it
// ends, after its last task.
type Disk interface {
	env.Disk
	Close()
}

// Config says what node to start.
type Config struct {
	// Shards is how many threads serve it, 1 or more.
	Shards int
	// KeepGOMAXPROCS stops Start from calling RaiseGOMAXPROCS. The node works at any value.
	KeepGOMAXPROCS bool
	// SharedThreads lets the shards move between threads, as diskio.Options.Guarded requires.
	SharedThreads bool
	// ConnectionsMax is how many accepted connections the node has at once, whatever
	// LimitConnections allows: the rest of the process needs descriptors, too. 0: any.
	ConnectionsMax int
	// PooledBytesMax, if positive, lowers the total size of the large free buffers that a shard keeps.
	PooledBytesMax int64
	// Refused, when set, is told on any thread why connections are refused, once a minute at
	// most for each reason: ErrNodeFull, ErrTooMany or ErrTooManyOfHost.
	Refused func(why error)
	// TLS is needed for connections with env.Options.TLS.
	TLS TLS
	// HandshakeFailed, when set, is told on any thread why TLS handshakes fail, at a limited rate.
	HandshakeFailed func(why error)
	// OpenDisk opens the shard's handle of the log directory. It is called on
	// the shard's thread before Boot. Nil: worlds without a disk.
	OpenDisk func(s *Shard) (Disk, error)
	// Boot builds the shard's logic: it spawns tasks, listens, sets who gets
	// mail. It is called on the shard's thread; the shards boot at the same
	// time, and mail between them waits until its receiver called Receive.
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
	refused   func(why error)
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

// Start boots a node. It returns when its threads run; what goes wrong later,
// opening the disk included, is returned by Wait.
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
	n.listeners.nodeMax, n.refused = c.ConnectionsMax, c.Refused
	n.resolver.lookup, n.resolver.names = systemLookup, map[env.Address]*resolvedName{}
	n.resolver.ctx, n.resolver.cancel = context.WithCancel(context.Background())
	n.tls, n.failures.report = c.TLS, c.HandshakeFailed
	for i := range c.Shards {
		s, err := newShard(n, i)
		if err != nil {
			for _, made := range n.shards {
				made.release()
			}
			n.Release()
			return nil, fmt.Errorf("start shard %d: %w", i, err)
		}
		s.memory.largeLimit = c.PooledBytesMax
		n.shards = append(n.shards, s)
	}
	n.running.Add(c.Shards)
	for _, s := range n.shards {
		go s.run(c.Boot) // ends with Stop, Halt or a failure; Wait joins it
	}
	return n, nil
}

// RaiseGOMAXPROCS raises GOMAXPROCS to the value at which a node with the given number of shards is
// fastest. A shard holds its P during short system calls, so its background computation needs a
// second one, and the garbage collector, the disk workers and signal handling share one more.
// With the portable backend it does nothing.
func RaiseGOMAXPROCS(shards int) {
	if wanted := 2*shards + 1; rawSystemCalls && runtime.GOMAXPROCS(0) < wanted {
		runtime.GOMAXPROCS(wanted)
	}
}

// Shard returns a shard, for its Post: signals, and what a starter wants of the
// logic, have to get onto its thread.
func (n *Node) Shard(index int) *Shard { return n.shards[index] }

// Handshakes counts the TLS handshakes that have ended. Any thread may call it.
func (n *Node) Handshakes() (succeeded, failed int64) {
	return n.handshakesSucceeded.Load(), n.handshakesFailed.Load()
}

// Stop ends the node: every connection's door is told ErrClosed, the tasks are
// cancelled. It returns at once; Wait returns when it is done.
func (n *Node) Stop() { n.stopAll() }

// Wait returns when all threads of the node have ended: nil after Stop, *Halted
// after World.Halt, *Failure after a panic, or the error of opening the disk.
func (n *Node) Wait() error {
	n.running.Wait()
	n.resolver.cancel()
	n.resolver.running.Wait()
	n.helpers.Wait()
	// Not earlier: other shards and helpers may still be reading a stopped shard's frames.
	n.mutex.Lock()
	defer n.mutex.Unlock()
	for _, s := range n.shards {
		s.memory.close()
	}
	return n.cause
}

// Release unmaps the buffers of frames that were never released, which Wait leaves readable. Call
// it after Wait has returned. No frame of the node may be used afterwards.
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

// fail keeps the first failure: the others follow from it.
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

// Halted is why a node ended that gave itself up.
type Halted struct {
	// Reason is what World.Halt was called with.
	Reason error
}

// Error gives the node's last words.
func (h *Halted) Error() string { return fmt.Sprintf("the node halted: %v", h.Reason) }

// Unwrap gives the reason.
func (h *Halted) Unwrap() error { return h.Reason }

// Failure is why a node ended on whose thread something panicked.
type Failure struct {
	// Shard is whose thread it was.
	Shard int
	// Value is what it panicked with; *task.Failure when a task did.
	Value any
	// Stack is the thread's stack; a task's own is in Value.
	Stack []byte
	// Stories are the tasks of the shard at that moment, oldest first.
	Stories []string
}

// Error tells what happened, where, and what else the shard was doing.
func (f *Failure) Error() string {
	var text strings.Builder
	fmt.Fprintf(&text, "shard %d failed: %v\n", f.Shard, f.Value)
	var failed *task.Failure
	if err, ok := f.Value.(error); !ok || !errors.As(err, &failed) {
		text.Write(f.Stack)
	}
	const storiesMax = 50 // enough to see what is going on, not a screenful of fetches
	for i, story := range f.Stories {
		if i == storiesMax {
			fmt.Fprintf(&text, "... and %d more tasks\n", len(f.Stories)-i)
			break
		}
		fmt.Fprintf(&text, "  %s\n", story)
	}
	return text.String()
}

// Unwrap gives the panic's value when it was an error.
func (f *Failure) Unwrap() error {
	err, _ := f.Value.(error)
	return err
}
