package cluster

import (
	"slices"
	"time"

	"odradek/controller"
	"odradek/controller/raft"
	"odradek/core/kafka"
	"odradek/core/task"
)

// The controller moves leadership away from a broker whose disk is full (controller/full_disk.go).
// This file has the periodic check; package replication handles a follower with a full disk.

// diskWatch is the state of the full-disk check. It outlives each activeController.
type diskWatch struct {
	next kafka.Instant
	// full are the brokers that were full at the last check.
	full []kafka.BrokerID
	// ownFull counts the consecutive checks at which this node's disk was full.
	ownFull int
	// resignAfter is when this node may resign again, unless appendFailed: the metadata log has
	// rejected a write for lack of space.
	resignAfter  kafka.Instant
	appendFailed bool
}

const (
	// checksBeforeResigning gives disks that fill up together the time to be reported.
	checksBeforeResigning = 3
	// resignInterval limits elections when the successor is full, too. A node that is only a
	// controller sends no heartbeats, so the state of its disk is unknown.
	resignInterval = 10 * time.Minute
)

// watchDisks runs once in a heartbeat interval, however often it is called.
func (c *activeController) watchDisks(t *task.Task) {
	s, w := c.manager, &c.manager.diskWatch
	if t.Now() < w.next {
		return
	}
	w.next = t.Now().Plus(kafka.Milliseconds(s.Node.Cluster.HeartbeatMs))
	var full []kafka.BrokerID
	for b := range c.image.Brokers() {
		isFull, was := c.sessions.IsFull(b.ID), slices.Contains(w.full, b.ID)
		if isFull {
			full = append(full, b.ID)
		}
		if isFull && !was {
			s.World.Log.Error("broker's disk is full; replicas with free space take over", "broker", b.ID,
				"remedy", "free disk space, lower retention or reassign partitions")
		}
	}
	if w.full = full; len(full) > 0 {
		c.runDecision(t, controller.View.RelieveFullBrokers)
	}
	c.resignIfFull(t.Now())
}

// resignIfFull hands the quorum over before the reserved space is used up.
func (c *activeController) resignIfFull(now kafka.Instant) {
	s, w := c.manager, &c.manager.diskWatch
	if !s.World.Disk.Full() {
		w.ownFull, w.resignAfter, w.appendFailed = 0, 0, false
		return
	}
	succeeds := func(p raft.Progress) bool {
		return !p.Observer && !c.sessions.IsFull(p.Voter.ID) && p.End >= c.log.committedEnd() &&
			now.Since(p.Heard) < kafka.Milliseconds(s.Node.Cluster.FetchMs)
	}
	w.ownFull++
	if c.resigned || w.ownFull < checksBeforeResigning || now < w.resignAfter && !w.appendFailed ||
		!slices.ContainsFunc(s.quorum.Followers(), succeeds) {
		return
	}
	w.ownFull, w.resignAfter, w.appendFailed = 0, now.Plus(resignInterval), false
	s.World.Log.Warn("resigning as quorum leader: the disk is full", "epoch", s.quorum.Epoch())
	s.quorum.Resign()
}

func (c *activeController) anyDiskFull() bool {
	for b := range c.image.Brokers() {
		if c.sessions.IsFull(b.ID) {
			return true
		}
	}
	return false
}
