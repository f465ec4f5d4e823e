package clients

import (
	"slices"

	"odradek/core/base/units"
	"odradek/core/kafka"
	"odradek/core/task"
	"odradek/lab/player/clients/ledger"
)

// membership is a consumer's state in its group.
type membership struct {
	memberID string
	// generation is the member epoch in the consumer protocol. It is -1 outside a group.
	generation  int32
	heartbeatAt kafka.Instant
	// joining is set until a rebalance has given the member its assignment.
	joining bool
	// revoking is set while the member commits before it gives up partitions.
	revoking bool
	// evicted is set from when the member is known to be out of the group until its next poll. It
	// keeps its identity and its partitions meanwhile, as a busy application does.
	evicted bool
	closing bool
	// lastError is the error of the last request, and fatal one that has ended the membership.
	lastError, fatal error
}

// Joined reports whether the consumer believes that it is a member, and that it has its assignment.
func (c *consumer) Joined() bool { return !c.joining && !c.evicted }

// MemberID returns the member ID, or "" if there is none yet.
func (c *consumer) MemberID() string { return c.memberID }

// Fatal returns the error that has ended the membership, or nil.
func (c *consumer) Fatal() error { return c.fatal }

// Resume notes that the application is polling, so that an evicted member joins again.
func (c *consumer) Resume() {
	c.polledAt = c.Now()
	if c.evicted {
		c.evicted = false
		c.joining = true
		c.generation = -1
		c.assign(nil)
	}
}

// runMembership is the task that joins the group and sends heartbeats.
func (c *consumer) runMembership(t *task.Task) {
	for failures := 0; c.fatal == nil; {
		c.Await(t, kafka.Never, func() bool { return !c.evicted || c.isPolling() })
		if !c.joining && !c.evicted {
			t.SleepUntil(min(c.heartbeatAt, c.polledAt.Plus(c.config.PollIntervalMax)))
		}
		if c.closing {
			return
		}
		c.lastError = c.advance(t)
		c.handleGroupError(c.lastError)
		c.Changed.Broadcast()
		if retriable(c.lastError) {
			failures++
			t.Sleep(c.BackoffAfter(failures))
		} else {
			failures = 0
		}
	}
}

func (c *consumer) isPolling() bool { return c.polling || c.app.Continuous }

// advance sends the request that is due.
func (c *consumer) advance(t *task.Task) error {
	if c.isPolling() {
		c.Resume()
	}
	switch {
	case !c.joining && t.Now().Since(c.polledAt) >= c.config.PollIntervalMax:
		c.Narrate("has not polled for %s, and gives up its membership",
			units.Duration(c.config.PollIntervalMax))
		c.evicted = true
		_ = c.leave(t) // if that fails, the session expires
		return nil
	case !c.config.Classic:
		return c.sendGroupHeartbeat(t)
	case c.joining:
		return c.rebalance(t)
	}
	return c.sendHeartbeat(t)
}

func (c *consumer) handleGroupError(err error) {
	if err == nil || retriable(err) || c.closing {
		return
	}
	switch code := codeOf(err); code {
	case kafka.ErrRebalanceInProgress, kafka.ErrMemberIDRequired:
		c.joining = true
	case kafka.ErrUnknownMemberID, kafka.ErrIllegalGeneration, kafka.ErrFencedMemberEpoch,
		kafka.ErrGroupIDNotFound:
		c.evicted = true
		if !c.joining {
			c.Narrate("learns that it is no longer a member of group %s: %v", c.config.Group, err)
			return
		}
		if code == kafka.ErrUnknownMemberID {
			c.memberID = ""
		}
		c.Resume()
	default:
		c.fatal = err
		c.assign(nil)
		c.app.Report(err)
		c.Narrate("cannot be a member of group %s: %v", c.config.Group, err)
	}
}

// revoke gives up the partitions that are not in keep, and reports whether there were any.
func (c *consumer) revoke(t *task.Task, keep []ledger.Partition) bool {
	var kept, lost []ledger.Partition
	for _, p := range c.Assignment() {
		if slices.Contains(keep, p) {
			kept = append(kept, p)
		} else {
			lost = append(lost, p)
		}
	}
	if len(lost) == 0 {
		return false
	}
	c.revoking = true
	c.autoCommit(t, c.sessionDeadline())
	c.revoking = false
	c.assign(kept)
	c.Narrate("gives up %s", describePartitions(lost))
	return true
}

// adopt applies an assignment, and reports whether that revoked partitions.
func (c *consumer) adopt(t *task.Task, partitions []ledger.Partition) (revoked bool) {
	revoked = c.revoke(t, partitions)
	before := len(c.claims)
	c.assign(partitions)
	if len(c.claims) > before {
		c.Narrate("owns %s", describePartitions(c.Assignment()))
	}
	if c.joining {
		c.polledAt = t.Now() // an application spends a rebalance inside its poll
	}
	return revoked
}

// leave tells the coordinator that the member is leaving. A static member keeps its place.
func (c *consumer) leave(t *task.Task) error {
	switch {
	case c.memberID == "" || c.fatal != nil:
		return nil
	case c.config.Classic:
		return c.leaveClassic(t)
	}
	return c.leaveWithHeartbeat(t)
}

// sessionDeadline bounds a request whose response is useless once the session has expired.
func (c *consumer) sessionDeadline() kafka.Instant { return c.Now().Plus(c.config.SessionTimeout) }

func (c *consumer) coordinator() coordinator {
	return groupCoordinator(c.config.Group)
}
