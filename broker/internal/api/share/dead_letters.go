package share

import (
	"time"

	"odradek/core/sharepartition"
	"odradek/core/task"
)

const (
	// deadLettersPerStep limits the dead letters written between two state writes. This also limits
	// how many are written twice after a failover.
	deadLettersPerStep = 1000
	// deadLetterRetryMax is the longest pause between attempts.
	deadLetterRetryMax = 5 * time.Second
)

// startArchiving also runs when a worker's fetch has loaded the partition, and so writes the dead
// letters that an earlier leader has left. Apache Kafka 4.4 does the same, with the same state and
// settings, so either program continues the other's work.
func (p *partition) startArchiving() {
	if !p.archiving && p.state.Counts().Archiving > 0 {
		p.archiving = true
		p.handler.World.Loop.Spawn("write dead letters", p.runArchiving)
	}
}

// runArchiving writes the pending dead letters. It retries indefinitely: a record is archived
// without a dead letter only if the group no longer has a dead-letter topic. In a group without
// backoff, a waiting record stalls the partition share.partition.max.record.locks offsets later.
func (p *partition) runArchiving(t *task.Task) {
	world := p.handler.World
	for pause := retryInterval; !p.isClosed(); {
		due := p.state.DeadLetters(int64(world.Limit("dead letters per step", 2, deadLettersPerStep)))
		if len(due) == 0 {
			break
		}
		written, err := p.writeDeadLetters(t, due)
		if p.isClosed() {
			break
		}
		p.state.Archive(written)
		p.settle()
		if world.Trace.Sometimes("dead letters are retried", err != nil); err == nil {
			pause = retryInterval
			continue
		}
		if p.isStale() {
			p.requestRead(p.reads.done + 1) // the read closes the partition if the group was deleted
		}
		t.Sleep(pause)
		pause = min(2*pause, deadLetterRetryMax)
	}
	p.archiving = false
}

// writeDeadLetters writes the due records to the dead-letter topic, and returns the prefix of due
// that may now be archived. DeadLetters.Write logs any error.
func (p *partition) writeDeadLetters(t *task.Task,
	due []sharepartition.DeadLetter) ([]sharepartition.DeadLetter, error) {
	c := p.handler.configOf(p.key.Group)
	if c.DeadLetterTopic == "" {
		return due, nil
	}
	q := DeadLetterRequest{Group: p.key.Group, Topic: c.DeadLetterTopic,
		CopyRecord: c.DeadLetterCopyRecord}
	for _, d := range due {
		r := DeadLetterRange{First: d.First, Last: d.End - 1, DeliveryCount: d.Deliveries,
			Cause: CauseDeliveryLimit}
		if d.Rejected {
			r.Cause = CauseRejected
		}
		q.Ranges = append(q.Ranges, r)
	}
	end, err := p.handler.DeadLetters.Write(t, p.hosted, q)
	for i := 0; err != nil && i < len(due); i++ {
		if due[i].End = min(due[i].End, end); due[i].Len() <= 0 {
			return due[:i], err
		}
	}
	return due, err
}
