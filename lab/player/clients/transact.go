package clients

import (
	"fmt"
	"slices"
	"strings"
	"time"

	"odradek/core/task"
	"odradek/jepsen/history"
	"odradek/lab/scenario"
)

// markersWait bounds the wait for a transaction's markers, which follow the coordinator's response.
const markersWait = time.Second

// checkInTransaction rejects a step that a transactional producer can take only after begin. If a
// failure has caused the mistake, the step goes ahead and reports that failure as its outcome.
func (cl *namedClient) checkInTransaction() error {
	p := cl.producer
	if cl.declaration.Has("transactional-id") && p.Transaction() == nil && !p.Troubled() {
		return fmt.Errorf("%s has no open transaction; write begin %[1]s first", cl.name)
	}
	return nil
}

func (c *Clients) begin(cl *namedClient, _ *scenario.Statement) error {
	if cl.producer.Transaction() != nil && !cl.producer.Troubled() {
		return fmt.Errorf("%s has an open transaction; commit or abort it first", cl.name)
	}
	return c.call(cl, "begin a transaction", func(*task.Task) error {
		err := cl.producer.Begin()
		if err == nil {
			cl.process.Narrate("begins a transaction")
		}
		return err
	})
}

// endTransaction runs a producer's commit or abort statement.
func (c *Clients) endTransaction(cl *namedClient, s *scenario.Statement) error {
	if err := cl.checkInTransaction(); err != nil {
		return err
	}
	cl.start(s.Name, func(t *task.Task) error { return cl.endTransaction(t, history.Func(s.Name)) })
	if !s.Bool("wait") {
		return nil
	}
	if err := c.awaitIdle(cl); err != nil {
		return err
	}
	return c.settle(markersWait, func() bool { return !c.awaitsMarkers(cl) })
}

func (cl *namedClient) endTransaction(t *task.Task, how history.Func) error {
	err := cl.producer.End(t, how)
	switch {
	case err == nil:
		cl.lastError = nil
		cl.process.Narrate("%ss its transaction", how)
	case cl.producer.InDoubt():
		return fmt.Errorf("%w; the outcome is unknown", err)
	}
	return err
}

// awaitsMarkers reports whether a client's transaction is decided, but not yet complete.
func (c *Clients) awaitsMarkers(cl *namedClient) bool {
	if !cl.declaration.Has("transactional-id") {
		return false
	}
	transaction, _ := c.stage.Observer.Transaction(cl.declaration.Get("transactional-id"))
	return strings.HasPrefix(transaction.State, "Prepare")
}

func (c *Clients) anyAwaitsMarkers() bool { return slices.ContainsFunc(c.all, c.awaitsMarkers) }

func (c *Clients) sendOffsets(cl *namedClient, s *scenario.Statement) error {
	source := c.find(s.Get("consumer"))
	if err := source.checkUp(); err != nil {
		return err
	}
	if err := cl.checkInTransaction(); err != nil {
		return err
	}
	return c.call(cl, "add the offsets of "+source.name, func(t *task.Task) error {
		commit, err := source.consumer.CommitRequest()
		if err != nil {
			return err
		}
		err = cl.producer.SendOffsets(t, commit)
		if err == nil {
			cl.process.Narrate("adds %s for group %s to its transaction",
				describeCommit(commit), commit.Group)
		}
		return err
	})
}
