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
	"odradek/lab/player/stage"
)

// recoveryWait bounds the wait before the final reads. It allows for fencing a dead leader.
const recoveryWait = 20 * time.Second

var errUnsettled = errors.New("the partition has no leader whose whole log is committed")

// AwaitLoads runs until every load has sent its last record.
func (c *Clients) AwaitLoads() error { return c.awaitLoads(c.all...) }

// Finish lets the loads end, stops the clients and reads every partition for the history. The
// clients' own figures are those of the moment when they stop. Loss and the other figures that
// depend on the logs are those of the final reads. Faults stay in force meanwhile. Those with a
// duration still expire, but no client restarts or resumes once the loads have ended.
func (c *Clients) Finish() error {
	if err := c.AwaitLoads(); err != nil {
		return err
	}
	measures := c.ledger.Measure()
	for _, e := range c.unfinished() {
		c.stage.Record(e)
	}
	for _, cl := range c.all {
		cl.node.Pause()
	}
	c.final = &measures
	if err := c.settleSlowly(recoveryWait, c.isQuiet); err != nil {
		return err
	}
	err := c.call(c.admin, "read the logs", func(t *task.Task) error {
		reads := c.finalReads()
		task.Each(t, "scan", len(reads), max(1, len(reads)), func(t *task.Task, i int) {
			c.recordScan(t, reads[i])
		})
		return nil
	})
	c.ledger.Recount(c.final)
	return err
}

// Snapshot returns events that complete the history so far for a check: the sends in progress end
// with an unknown outcome, and each partition is read in no time. It changes nothing. Unless it is
// already false, the condition linearizable is therefore unknown while a partition has no leader,
// or an acknowledged record is not below the high watermark.
func (c *Clients) Snapshot() []history.Event {
	events := c.unfinished()
	for _, read := range c.finalReads() {
		result, err := c.scanInstantly(read)
		if err != nil {
			events = append(events, failedRead(read, err))
			continue
		}
		invocation := scanEvent(read)
		invocation.Type = history.Invoke
		invocation.Process = stage.Admin
		events = append(events, invocation, result)
	}
	for i := range events {
		events[i].Time = c.stage.Now()
	}
	return events
}

// scanInstantly is like scan, but inspects the leader instead of sending requests.
func (c *Clients) scanInstantly(read readOptions) (history.Event, error) {
	entries, err := c.leaderLog(read.Partition)
	if err != nil {
		return history.Event{}, err
	}
	leader := c.leaderOf(read.Partition)
	if leader == nil || c.acknowledgedFrom(read.Partition, int64(leader.HighWatermark())) {
		return history.Event{}, errUnsettled
	}
	result := history.Event{
		Type:    history.OK,
		Process: stage.Admin,
		Start:   new(int64(leader.Log.LogStartOffset())),
		End:     new(int64(leader.HighWatermark())),
	}
	limit := *result.End
	if read.Isolation == history.ReadCommitted {
		limit = int64(leader.LastStableOffset())
		result.Stable = &limit
		entries = slices.DeleteFunc(entries, func(e ledger.Entry) bool { return e.Aborted })
	}
	isHidden := func(e ledger.Entry) bool { return e.Compacted || e.Deleted || e.Offset >= limit }
	result.Records = historyRecords(slices.DeleteFunc(entries, isHidden))
	return result, nil
}

func (c *Clients) unfinished() (events []history.Event) {
	for _, cl := range c.all {
		if cl.producer != nil && c.final == nil {
			events = append(events, cl.producer.Unfinished()...)
		}
	}
	return events
}

// isQuiet reports whether waiting longer would tell nothing new about the records.
func (c *Clients) isQuiet() bool {
	if slices.ContainsFunc(c.ledger.Written(), c.isUnsettled) || c.anyAwaitsMarkers() {
		return false
	}
	audit, _ := c.ledger.Audit(ledger.Filter{}) // waiting does not repair a corrupt log
	return audit.InTransit == nil
}

// isUnsettled reports whether a partition lacks a leader whose whole log a consumer can read.
func (c *Clients) isUnsettled(p ledger.Partition) bool {
	leader := c.leaderOf(p)
	return leader == nil || leader.HighWatermark() < leader.Log.LogEndOffset()
}

func (c *Clients) finalReads() (reads []readOptions) {
	transactional := slices.ContainsFunc(c.all, func(cl *namedClient) bool {
		return cl.declaration.Has("transactional-id")
	})
	for _, p := range c.ledger.Written() {
		reads = append(reads, readOptions{Partition: p})
		if transactional {
			reads = append(reads, readOptions{Partition: p, Isolation: history.ReadCommitted})
		}
	}
	return reads
}

// recordScan makes a final read.
func (c *Clients) recordScan(t *task.Task, read readOptions) {
	operation := c.admin.process.Invoke(scanEvent(read))
	result, err := c.scan(t, read)
	operation.Complete(result.Event, err, false)
	if err != nil {
		c.stage.Record(failedRead(read, err))
	} else if read.Isolation != history.ReadCommitted {
		c.scans[read.Partition] = result
	}
}

// finalScan is the completion of a scan in the history, together with its records.
type finalScan struct {
	history.Event
	entries []ledger.Entry
}

// auditedLog returns the log from which the ledger counts lost and duplicated records. Once the
// history has a final scan, that decides which records the log has. Inspecting the leader adds only
// what no Fetch returns: outcomes of transactions, and records that are cleaned up or uncommitted.
func (c *Clients) auditedLog(p ledger.Partition) ([]ledger.Entry, error) {
	inspected, err := c.leaderLog(p)
	scan, isScanned := c.scans[p]
	if err != nil || !isScanned {
		return inspected, err
	}
	byOffset := func(e ledger.Entry, offset int64) int { return cmp.Compare(e.Offset, offset) }
	entries := slices.Clone(scan.entries)
	for _, e := range inspected {
		i, wasRead := slices.BinarySearchFunc(scan.entries, e.Offset, byOffset)
		if wasRead {
			entries[i].Open = e.Open
			entries[i].Aborted = e.Aborted
		} else if e.Compacted || e.Deleted || e.Offset >= *scan.End {
			entries = append(entries, e)
		}
	}
	slices.SortFunc(entries, func(a, b ledger.Entry) int { return byOffset(a, b.Offset) })
	return entries, nil
}

// failedRead keeps a history from passing: a record may have been lost after a consumer read it.
func failedRead(read readOptions, err error) history.Event {
	text := fmt.Sprintf("the final read of %s failed: %v", read.Partition, err)
	return history.Event{Type: history.Incomplete, Text: text}
}

// scan reads a whole partition with Fetch requests.
func (c *Clients) scan(t *task.Task, read readOptions) (result finalScan, err error) {
	read.Deadline = t.Now().Plus(blockMax)
	err = c.admin.process.Retry(t, t.Now().Plus(recoveryWait), func() error {
		leader := c.leaderOf(read.Partition)
		if leader == nil {
			return errUnsettled
		}
		read.From = knownLeader{Broker: int32(leader.Leader()), Epoch: int32(leader.Epoch())}
		result, err = c.fetchAll(t, read)
		switch {
		case errors.Is(err, kafka.ErrOffsetOutOfRange): // retention overtook the read
			return kafka.ErrOffsetNotAvailable
		case err != nil:
			return err
		case c.leaderOf(read.Partition) != leader:
			return kafka.ErrNotLeaderOrFollower
		case c.acknowledgedFrom(read.Partition, *result.End):
			return errUnsettled
		}
		return nil
	})
	if err != nil {
		return finalScan{}, err
	}
	return result, nil
}

// acknowledgedFrom reports whether the leader may have an acknowledged record at or after an
// offset. A scan that ends there would make that record look lost.
func (c *Clients) acknowledgedFrom(p ledger.Partition, offset int64) bool {
	entries, err := c.leaderLog(p)
	return err != nil || slices.ContainsFunc(entries, func(e ledger.Entry) bool {
		return e.Offset >= offset && e.Record.Outcome == ledger.Acknowledged
	})
}

func (c *Clients) fetchAll(t *task.Task, read readOptions) (result finalScan, err error) {
	start, err := c.admin.process.ListOffset(t, read, earliest)
	if err != nil {
		return result, err
	}
	result.Start = &start
	for at := (ledger.Position{Offset: start}); ; {
		fetched, err := c.admin.process.Fetch(t, read, at)
		if err != nil {
			return result, err
		}
		result.entries = append(result.entries, fetched.Entries...)
		if fetched.Next.Offset >= fetched.Limit || fetched.Next == at {
			result.Records = historyRecords(result.entries)
			result.End = &fetched.HighWatermark
			if read.Isolation == history.ReadCommitted {
				result.Stable = &fetched.Limit
			}
			return result, nil
		}
		at = fetched.Next
	}
}

func scanEvent(read readOptions) history.Event {
	e := eventOn(read.Partition, history.Scan)
	e.Isolation = read.Isolation
	return e
}

func eventOn(p ledger.Partition, f history.Func) history.Event {
	return history.Event{F: f, Topic: p.Topic, Partition: p.Index}
}
