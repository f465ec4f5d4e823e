package disturbance

import (
	"math/bits"
	"strings"
	"time"
)

// Kind is a type of disturbance, or a set of them.
type Kind uint32

// The disturbances of a node.
const (
	// Down lasts from the end of a process, for any reason, to the start of the next.
	Down Kind = 1 << iota
	// Shutdown lasts from the request for a clean shutdown to the end of the process.
	Shutdown
	// Paused is a pause of the process or of one shard.
	Paused
	// Busy is other work that occupies a shard's CPU.
	Busy
	// ClockJump is a jump of the wall clock.
	ClockJump
	// DiskSlow is a stall, a hung file system, a saturated device or one slow operation.
	DiskSlow
	// DiskError is an I/O error that an operation returns, or lasts while the disk is broken.
	DiskError
	// DiskFull is a shortage of space or inodes.
	DiskFull
	// NoDescriptors is a shortage of file descriptors.
	NoDescriptors
	// DiskCorrupt is the moment at which stored data is corrupted, replaced or removed.
	DiskCorrupt
	// PowerLoss is the moment at which a disk loses its cache.
	PowerLoss

	// The disturbances of a link, in either direction.

	// NetworkPartition is a network partition.
	NetworkPartition
	// Delay lasts while data is in flight for longer than on a healthy link: because of a spike, a
	// slow link, a bandwidth limit, or a retransmission after another fault.
	Delay
	// HalfOpen lasts until the dialler abandons a connection that drops all data, whose peer has lost
	// power, or that is never established.
	HalfOpen
	// Reset is the moment at which a connection is reset or refused.
	Reset
	// StaleDNS lasts while one node resolves the other's name to a wrong address.
	StaleDNS

	// Jitter lasts for a message or disk operation whose random latency has a tail of at least
	// JitterMin. It is not a fault, and continues after the faults end, but it can outlast a short
	// timeout.
	Jitter

	// All is the set of the kinds above.
	All Kind = 1<<iota - 1

	// MemoryWait lasts while a frame waits for its receiver to release other frames. It explains
	// nothing by itself, but shows that a request depends on those of other connections.
	MemoryWait = All + 1
)

const (
	// Delays are the kinds that only postpone work, so their effect depends on their duration.
	Delays = Paused | Busy | DiskSlow | NetworkPartition | Delay | HalfOpen
	// Failures are the kinds that can make an operation fail, however brief they are.
	Failures = Down | Shutdown | DiskError | DiskFull | NoDescriptors | Reset | StaleDNS
)

// JitterMin is the shortest latency tail that is recorded.
const JitterMin = 5 * time.Millisecond

var kindNames = [...]string{"down", "shutting down", "paused", "CPU busy", "clock jump",
	"slow disk", "disk error", "full disk", "no file descriptors", "corrupt disk", "power loss",
	"network partition", "network delay", "half-open connection", "connection reset", "stale DNS",
	"latency tail"}

// String describes the kinds in the set.
func (k Kind) String() string {
	var names []string
	for rest := uint32(k & All); rest != 0; rest &= rest - 1 {
		names = append(names, kindNames[bits.TrailingZeros32(rest)])
	}
	return strings.Join(names, ", ")
}
