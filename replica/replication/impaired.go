package replication

import (
	"slices"
	"time"

	"odradek/controller"
)

// The controller keeps a follower in a full or stalled directory out of the ISR.

// impairedFetchInterval is the fetch interval of a follower in a full or stalled directory. The
// follower keeps fetching to learn the leader's log start offset, so that DeleteRecords frees its
// disk space. It fetches rarely, because each fetch at the log end offset makes the leader propose
// it for the ISR.
const impairedFetchInterval = time.Second

// savesSpace reports whether a follower discards the records that it fetches, because its disk is
// full and it is outside the ISR. Appending them would only use up the space that is reserved for
// metadata and internal topics.
func (p *partition) savesSpace() bool {
	return p.Dir.Disk.Full() && !p.isInISR() && !controller.IsInternal(p.Topic)
}

func (p *partition) isInISR() bool { return slices.Contains(p.ISR(), p.manager.Node.NodeID) }

// skipsFetch reports whether the state of its log directory keeps a partition out of the next
// fetch. In a blocked directory, the log end offset may not be durable, and appending would delay
// the partitions of other directories.
func (p *partition) skipsFetch() bool {
	if p.Dir.IsBlocked() || p.IsUnresponsive() || p.Truncating {
		return true
	}
	if !p.savesSpace() && (!p.Dir.IsStalled() || p.isInISR()) {
		return false
	}
	now := p.manager.World.Loop.Now()
	if now < p.nextImpairedFetch {
		return true
	}
	p.nextImpairedFetch = now.Plus(impairedFetchInterval)
	return false
}
