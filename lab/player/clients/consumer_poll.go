package clients

import (
	"cmp"
	"errors"
	"fmt"
	"slices"
	"time"

	"odradek/core/kafka"
	"odradek/core/task"
	"odradek/jepsen/history"
	"odradek/lab/player/clients/ledger"
)

// fetchWait is the Java client's fetch.max.wait.ms.
const fetchWait = 500 * time.Millisecond

// chunk has the records that follow one version of a claim's position.
type chunk struct {
	fetchResult
	claim   *claim
	version int
	broker  int32
	err     error
}

// Poll returns up to limit of the available records to the application, in the order of the
// partitions. With hold, the application does not process them yet.
func (c *consumer) Poll(t *task.Task, limit int, timeout time.Duration, hold bool) (err error) {
	c.ProcessHeld()
	c.app.Polled = nil
	c.polling = true
	c.Resume()
	chunks, err := c.readAll(t, t.Now().Plus(timeout))
	c.polling = false
	c.polledAt = t.Now()
	for _, ch := range chunks {
		err = cmp.Or(err, ch.err)
		capacity := limit - len(c.app.Polled)
		if ch.err != nil || ch.version != ch.claim.version || capacity == 0 {
			continue
		}
		if len(ch.Entries) > capacity {
			last := ch.Entries[capacity-1]
			ch.Entries = ch.Entries[:capacity]
			ch.Next = ledger.Position{Offset: last.Offset + 1, Epoch: last.Epoch}
		}
		ch.claim.moveTo(ch.Next)
		c.app.Polled = append(c.app.Polled, ch.records()...)
		if hold && len(ch.Entries) > 0 {
			c.held = append(c.held, ch)
			c.Narrate("fetches %s, and has yet to process that", ch)
		} else {
			c.deliver(ch, "reads")
		}
	}
	if err == nil && len(c.app.Polled) == 0 {
		c.narrateNothing(chunks)
	}
	return err
}

// ProcessHeld processes the records that a poll has held, and reports whether there were any.
func (c *consumer) ProcessHeld() bool {
	held := c.held
	c.held = nil
	for _, ch := range held {
		c.deliver(ch, "processes")
	}
	return len(held) > 0
}

// readAll reads all partitions concurrently. It starts again if a rebalance interferes.
func (c *consumer) readAll(t *task.Task, deadline kafka.Instant) ([]chunk, error) {
	c.autoCommitIfDue(t, deadline)
	for {
		canRead := func() bool { return c.fatal != nil || c.canRead() }
		if !c.Await(t, deadline, canRead) || c.fatal != nil {
			return nil, cmp.Or[error](c.fatal, c.lastError, kafka.ErrRebalanceInProgress)
		}
		claims := c.claims
		chunks := make([]chunk, len(claims))
		task.Each(t, "poll", len(claims), max(1, len(claims)), func(t *task.Task, i int) {
			chunks[i] = c.read(t, claims[i], deadline)
		})
		if slices.Equal(claims, c.claims) || t.Now() >= deadline {
			return chunks, nil
		}
	}
}

func (c *consumer) canRead() bool {
	return !c.evicted && !c.revoking && !c.closing && (!c.joining || len(c.claims) > 0)
}

// runClaim is the task that finds a partition's position, and reads it while the application polls
// continuously.
func (c *consumer) runClaim(t *task.Task, cl *claim) {
	err := c.WithLeader(t, cl.partition, kafka.Never, func(leader knownLeader) error {
		return c.locate(t, cl, c.readOf(cl, leader, kafka.Never))
	})
	wanted := func() bool { return c.app.Continuous && c.canRead() && cl.stuck == nil }
	for !cl.revoked {
		if err != nil {
			cl.stuck = err
			c.app.Report(err)
			c.Narrate("cannot read %s: %v", cl.partition, err)
		}
		c.Await(t, kafka.Never, func() bool { return cl.revoked || wanted() })
		ch := c.read(t, cl, kafka.Never)
		err = ch.err
		if err == nil && wanted() && !cl.revoked && ch.version == cl.version {
			c.polledAt = t.Now()
			cl.moveTo(ch.Next)
			c.deliver(ch, "reads")
		}
	}
}

// read fetches what a partition has now, with retries. It does not advance the position.
func (c *consumer) read(t *task.Task, cl *claim, deadline kafka.Instant) chunk {
	ch := chunk{claim: cl, version: -1}
	err := c.WithLeader(t, cl.partition, deadline, func(leader knownLeader) error {
		r := c.readOf(cl, leader, deadline)
		for again := true; again && !cl.revoked; {
			if err := c.locate(t, cl, r); err != nil {
				return err
			}
			if err := c.validate(t, cl, r); err != nil {
				return err
			}
			ch = c.fetchAvailable(t, cl, r)
			again = c.redirect(t, &ch, r)
		}
		return ch.err
	})
	ch.err = err
	return ch
}

// redirect acts on a response that sends the consumer to another replica or offset, and reports
// whether to fetch again.
func (c *consumer) redirect(t *task.Task, ch *chunk, r readOptions) bool {
	cl := ch.claim
	switch {
	case ch.err != nil && ch.broker != r.From.Broker:
		cl.replica = 0
		if errors.Is(ch.err, kafka.ErrOffsetOutOfRange) { // only the leader can tell
			ch.err = kafka.ErrOffsetNotAvailable
		}
	case errors.Is(ch.err, kafka.ErrOffsetOutOfRange) && c.config.Reset != "none":
		if ch.version != cl.version {
			return true
		}
		ch.err = c.reset(t, cl, r)
		return ch.err == nil
	case ch.err == nil && ch.Preferred > 0 && ch.Preferred != ch.broker:
		cl.replica = ch.Preferred
		return true
	}
	return false
}

// fetchAvailable fetches up to the end that the first response reports.
func (c *consumer) fetchAvailable(t *task.Task, cl *claim, r readOptions) chunk {
	if cl.revoked {
		return chunk{claim: cl, version: -1}
	}
	r.From.Broker = cmp.Or(cl.replica, r.From.Broker)
	r.Wait = max(0, min(fetchWait, r.Deadline.Since(t.Now())/2))
	ch := chunk{claim: cl, version: cl.version, broker: r.From.Broker}
	ch.fetchResult, ch.err = c.fetch(t, r, cl.position)
	for ch.err == nil && ch.Preferred < 0 && ch.Next.Offset < ch.Limit {
		more, err := c.fetch(t, r, ch.Next)
		if err != nil || more.Next == ch.Next {
			break // the next read meets the error again
		}
		ch.Entries = append(ch.Entries, more.Entries...)
		ch.Next = more.Next
	}
	return ch
}

// fetch sends one request, and records it in the history.
func (c *consumer) fetch(t *task.Task, r readOptions,
	at ledger.Position) (fetchResult, error) {
	operation := c.Invoke(history.Event{
		F:         history.Poll,
		Topic:     r.Partition.Topic,
		Partition: r.Partition.Index,
		Isolation: r.Isolation,
		Offset:    &at.Offset,
	})
	fetched, err := c.Fetch(t, r, at)
	operation.Complete(history.Event{Records: historyRecords(fetched.Entries)}, err, false)
	return fetched, err
}

func (c *consumer) readOf(cl *claim, leader knownLeader, deadline kafka.Instant) readOptions {
	return readOptions{
		Partition: cl.partition,
		From:      leader,
		Isolation: c.config.Isolation,
		Deadline:  deadline,
		Rack:      c.config.Rack,
	}
}

// deliver has the application process a chunk.
func (c *consumer) deliver(ch chunk, verb string) {
	repeated := 0
	notable := false
	for _, e := range ch.Entries {
		if c.app.Reader.Deliver(c.Name, ledger.Copy{Record: e.Record, Offset: e.Offset}) {
			repeated++
		}
		notable = notable || !e.Record.Bulk || !c.app.Continuous
	}
	c.app.Reader.Move(c.Name, ch.claim.partition, ch.Next)
	if repeated > 0 {
		c.Narrate("%s %s; %d redelivered", verb, ch, repeated)
	} else if notable {
		c.Narrate("%s %s", verb, ch)
	}
}

// narrateNothing explains an empty poll.
func (c *consumer) narrateNothing(chunks []chunk) {
	reason := ""
	if len(chunks) == 0 {
		reason = ": it has no partitions"
	} else if ch := chunks[0]; len(chunks) == 1 && ch.version >= 0 {
		reason = fmt.Sprintf(": the high watermark of %s on broker-%d is %d",
			ch.claim.partition, ch.broker, ch.HighWatermark)
	}
	for _, ch := range chunks {
		if ch.Limit < ch.HighWatermark {
			reason = fmt.Sprintf(": an open transaction holds the last stable offset of %s at %d",
				ch.claim.partition, ch.Limit)
		}
	}
	c.Narrate("reads nothing%s", reason)
}

func (ch chunk) records() (records []*ledger.Record) {
	for _, e := range ch.Entries {
		records = append(records, e.Record)
	}
	return records
}

// String describes a chunk that has records.
func (ch chunk) String() string {
	offsets := describeOffsets(ch.Entries[0].Offset, ch.Entries[len(ch.Entries)-1].Offset)
	return fmt.Sprintf("%s from broker-%d (%s %s)",
		describeRecords(ch.records()), ch.broker, ch.claim.partition, offsets)
}
