package netio

import "time"

const (
	// shareTime is how long a turn serves new arrivals, and the queue of heavy connections.
	shareTime = 2 * time.Millisecond
	// lightShareTime is the share of a light queue. It exceeds the time of a turn's tasks, so that
	// a backlog forms among the tasks, which are scheduled fairly, and not in this FIFO queue.
	lightShareTime = 8 * time.Millisecond
	// One connection may deliver frames for deliveryTimeMax, so that a pipeline shares one commit. If
	// at least crowdMin heavy connections wait, the limit is crowdedDeliveryTimeMax. The clock is read
	// after every framesPerClockRead frames.
	deliveryTimeMax        = 5 * time.Millisecond
	crowdedDeliveryTimeMax = time.Millisecond
	crowdMin               = 8
	framesPerClockRead     = 8
	// Receiving is light if it took at most lightTimeMax the last time. Sending is light if at most
	// lightBytesMax are queued.
	lightTimeMax  = 200 * time.Microsecond
	lightBytesMax = 4 << 10
	// A connection's first setupReads say little about its next request, which may join a group.
	setupReads = 8
)

// weight is the expected cost of serving a connection.
type weight uint8

const (
	_ weight = iota // unknown
	// fresh is light, but within setupReads.
	fresh
	light
	heavy
)

// rotation makes connections take turns at receiving, or at sending. A connection is served as soon
// as it is offered, until that has taken shareTime in this turn. The rest wait in three queues with
// a share each, so that a light connection waits for neither heavy ones nor a crowd of new ones.
// Connections between nodes never wait.
type rotation struct {
	// serve does a bounded amount of work for a connection, and returns the time that it took.
	serve               func(*conn) time.Duration
	spent               time.Duration
	fresh, light, heavy []*conn
}

// offer serves or queues a connection, which must not be queued already.
func (r *rotation) offer(c *conn, w weight) {
	overtakes := w == heavy && len(r.heavy) > 0
	switch {
	case c.priority:
		r.serve(c)
	case r.spent < shareTime && !overtakes:
		r.spent += r.serve(c)
	case w == fresh:
		r.fresh = append(r.fresh, c)
	case w == light:
		r.light = append(r.light, c)
	default:
		r.heavy = append(r.heavy, c)
	}
}

// finishTurn gives the queues their shares.
func (r *rotation) finishTurn() {
	r.spent = 0
	r.light = r.serveQueue(r.light, lightShareTime)
	r.fresh = r.serveQueue(r.fresh, lightShareTime)
	r.heavy = r.serveQueue(r.heavy, shareTime)
}

func (r *rotation) serveQueue(queue []*conn, share time.Duration) (rest []*conn) {
	for spent := time.Duration(0); len(queue) > 0 && spent < share; queue = queue[1:] {
		spent += r.serve(queue[0])
		queue[0] = nil
	}
	return queue
}

func (r *rotation) pending() bool { return len(r.fresh)+len(r.light)+len(r.heavy) > 0 }

// Prioritize marks an accepted connection as coming from another node. Like a dialled connection,
// it is then served in every turn.
func (c *conn) Prioritize() { c.priority = true }

// markInput schedules a call of serveInput.
func (c *conn) markInput() {
	if !c.hasInput {
		c.hasInput = true
		c.shard.input = append(c.shard.input, c)
	}
}

// receive delivers the frames of the connections that have input.
func (s *Shard) receive() {
	s.inputNow, s.input = s.input, s.inputNow[:0]
	for _, c := range s.inputNow {
		s.receivers.offer(c, c.weight)
	}
	clear(s.inputNow)
	s.receivers.finishTurn()
}

// serveInput delivers buffered frames, and then reads the socket if it has reported an event.
func (c *conn) serveInput() time.Duration {
	events := c.events
	c.events = 0
	c.hasInput = false
	c.framesServed = 0
	if c.resuming {
		c.resume()
	}
	if events != 0 {
		c.readable(events)
		if c.lender != nil {
			c.lender.FrameProgress(c.body.bytes[:c.received])
		}
	}
	if c.preempted {
		c.preempted = false
		c.maybeResume()
	}
	spent := c.shard.loop.Lap("receive")
	if spent > lightTimeMax {
		c.weight = heavy
	} else if c.framesServed > 0 {
		c.weight = light
		if c.lightReads < setupReads {
			c.lightReads++
			c.weight = fresh
		}
	}
	return spent
}

// countFrame stops the delivery of frames once the connection has used up its time.
func (c *conn) countFrame() {
	c.framesServed++
	if c.framesServed%framesPerClockRead != 0 {
		return
	}
	limit := deliveryTimeMax
	if len(c.shard.receivers.heavy) >= crowdMin {
		limit = crowdedDeliveryTimeMax
	}
	c.preempted = c.shard.loop.SinceLap() >= limit
}

// flush sends the queued data of dirty connections, with one call each if possible.
func (s *Shard) flush() {
	s.dirtyNow, s.dirty = s.dirty, s.dirtyNow[:0]
	for _, c := range s.dirtyNow {
		if c.unsent > lightBytesMax || c.state == connEnding {
			s.senders.offer(c, heavy)
		} else {
			s.senders.offer(c, light)
		}
	}
	clear(s.dirtyNow)
	s.senders.finishTurn()
}

// serveOutput flushes a connection, and closes it if the peer has sent EOF.
func (c *conn) serveOutput() time.Duration {
	c.flush()
	if c.state == connEnding {
		c.end(nil)
	}
	return c.shard.loop.Lap("send")
}
