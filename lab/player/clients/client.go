package clients

import (
	"fmt"
	"time"

	"odradek/core/base/units"
	"odradek/core/env"
	"odradek/core/task"
	"odradek/jepsen/history"
	"odradek/lab/scenario"
	"odradek/sim"
)

// namedClient is a declared client, or the admin client. It outlives its processes.
type namedClient struct {
	name        string
	declaration *scenario.Statement
	node        *sim.Node
	// process is the latest of the client's processes. It runs the producer or the consumer.
	process   *process
	processes int
	producer  *producer
	consumer  *consumer
	// busy is set during a call, such as a commit. patience is the longest timeout of any call,
	// besides blockMax.
	busy           bool
	requestTimeout time.Duration
	closed         bool
	lastError      error
	endOffset      scenario.Value

	// turns counts the records without a key that the producer has sent to each topic.
	turns map[string]int
	// loads counts the producer's loads in progress.
	loads int

	application application
	// consumeLine is the line of the latest consume statement.
	consumeLine int
	// joined is set once the consumer's process has been seen in a stable group.
	joined bool
}

func connectionOptions(s *scenario.Statement) processOptions {
	return processOptions{
		Name:           s.Get("name"),
		RequestTimeout: s.Duration("request-timeout"),
		Backoff:        s.Duration("backoff"),
		Bootstrap:      scenario.NodeID(s.Get("bootstrap")),
		MetadataAge:    s.Duration("metadata-age"),
	}
}

func (cl *namedClient) checkUp() error {
	if !cl.node.Up() {
		return fmt.Errorf("%s is %s; restart it first", cl.name, cl.status())
	}
	return nil
}

func (cl *namedClient) noteEnd() {
	cl.busy = false
	cl.joined = false
	if cl.producer != nil {
		cl.producer.Crash()
	}
}

func (cl *namedClient) report(err error) { cl.lastError = err }

// wake has the client's tasks look at state that was changed from outside its process.
func (cl *namedClient) wake() {
	cl.node.Spawn(0, "wake", func(*task.Task, *env.World) { cl.process.Changed.Broadcast() })
}

// prepare marks the client as busy, and returns the body of the task that makes a call. action
// completes the sentence "NAME fails to".
func (cl *namedClient) prepare(action string, call func(*task.Task) error) func(*task.Task) {
	cl.busy = true
	cl.lastError = nil
	return func(t *task.Task) {
		if err := call(t); err != nil {
			cl.report(err)
			cl.process.Narrate("fails to %s: %v", action, err)
		}
		cl.busy = false
		cl.process.Changed.Broadcast()
	}
}

// start begins a call in the client's process.
func (cl *namedClient) start(action string, call func(*task.Task) error) {
	body := cl.prepare(action, call)
	cl.node.Spawn(0, "call", func(t *task.Task, _ *env.World) { body(t) })
}

// call makes a call, and waits until it or the process has ended.
func (c *Clients) call(cl *namedClient, action string, call func(*task.Task) error) error {
	cl.start(action, call)
	return c.awaitIdle(cl)
}

func (c *Clients) awaitIdle(cl *namedClient) error {
	return c.awaitClient(cl, func() bool { return !cl.busy })
}

// awaitClient waits for something that the client's own timeouts guarantee, provided that it runs.
func (c *Clients) awaitClient(cl *namedClient, done func() bool) error {
	limit := cl.requestTimeout + 2*blockMax
	ok, err := c.stage.Await(limit, done)
	if err == nil && !ok {
		return fmt.Errorf("%s is still paused after %s; heal it first", cl.name, units.Duration(limit))
	}
	return err
}

func (c *Clients) commit(cl *namedClient, s *scenario.Statement) error {
	if cl.producer != nil {
		return c.endTransaction(cl, s)
	}
	cl.start("commit", cl.consumer.Commit)
	if !s.Bool("wait") {
		return nil
	}
	return c.awaitIdle(cl)
}

// flush keeps the client's last error, which belongs to the work that it waits for.
func (c *Clients) flush(cl *namedClient, _ *scenario.Statement) error {
	if cl.producer == nil {
		return nil
	}
	if err := c.awaitLoads(cl); err != nil {
		return err
	}
	cl.node.Spawn(0, "flush", func(t *task.Task, _ *env.World) { cl.producer.Flush(t) })
	if err := c.awaitClient(cl, func() bool { return cl.producer.Pending() == 0 }); err != nil {
		return err
	}
	return c.awaitTransit(cl)
}

func (c *Clients) close(cl *namedClient, _ *scenario.Statement) error {
	cl.closed = true
	err := c.call(cl, "close cleanly", func(t *task.Task) error {
		if cl.consumer != nil {
			return cl.consumer.Close(t)
		}
		cl.producer.Flush(t)
		if cl.producer.Transaction() == nil {
			return nil
		}
		return cl.endTransaction(t, history.Abort)
	})
	if err != nil {
		return err
	}
	if err := c.awaitTransit(cl); err != nil {
		return err
	}
	cl.process.Narrate("has closed")
	cl.node.Kill()
	return nil
}

func (c *Clients) readEndOffset(cl *namedClient, s *scenario.Statement) error {
	partition := partitionNamed(s.Get("partition"))
	cl.endOffset = nil
	return c.call(cl, "read the end offset of "+partition.String(), func(t *task.Task) error {
		p := cl.process
		deadline := t.Now().Plus(blockMax)
		request := func(from knownLeader) error {
			operation := p.Invoke(eventOn(partition, history.Offsets))
			read := readOptions{Partition: partition, From: from, Deadline: deadline}
			end, err := p.ListOffset(t, read, latest)
			if err != nil {
				operation.Complete(history.Event{}, err, false)
				return err
			}
			operation.Complete(history.Event{End: &end}, nil, false)
			cl.endOffset = scenario.NumberValue(end)
			p.Narrate("learns from broker-%d that %s ends at offset %d", from.Broker, partition, end)
			return nil
		}
		if s.Has("from") {
			return request(knownLeader{Broker: scenario.NodeID(s.Get("from")), Epoch: -1})
		}
		return p.WithLeader(t, partition, deadline, request)
	})
}
