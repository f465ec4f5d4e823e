package apprun

import (
	"context"
	"errors"
	"fmt"
	"time"

	"github.com/twmb/franz-go/pkg/kerr"

	"odradek/core/kafka"
	"odradek/jepsen/history"
	"odradek/jepsen/history/recording"
	"odradek/sim/apprun/bridge"
)

const (
	// recoveryTimeout limits the wait for the brokers, and then for each partition.
	recoveryTimeout = 30 * time.Second
	retryBackoff    = 100 * time.Millisecond
	// markerTimeout limits the wait for all transaction markers. A client may have left a
	// transaction open.
	markerTimeout = 3 * time.Second
)

// Finish reads the topics that clients have used, and ends the history. The faults and the clients
// must have ended. If the reads fail, the history is incomplete. The error is that of
// CaptureConfig.Out.
func (c *Capture) Finish(ctx context.Context) error {
	if err := c.recorder.Flush(); err != nil {
		return err
	}
	err := c.cluster.Await(ctx, recoveryTimeout, c.cluster.Ready)
	if err == nil {
		err = c.cluster.Call(ctx, "read the topics", c.readTopics)
	}
	if err != nil {
		c.cluster.Do(func() {
			text := fmt.Sprintf("the history lacks final reads: %v", err)
			c.recorder.Incomplete(text)
			c.cluster.Emit(bridge.Event{Kind: bridge.Notice, Who: bridge.Tester, Text: text})
		})
	}
	return c.recorder.Close()
}

func (c *Capture) readTopics(cl bridge.Client) error {
	markerDeadline := cl.Task.Now().Plus(markerTimeout)
	for _, t := range c.topics {
		current := c.metadata.TopicByID(t.id)
		if current == nil {
			c.recorder.Invoke(history.DeleteTopic, t.call(bridge.Tester, 0)).OK(history.Event{})
			continue
		}
		for partition := range int32(current.PartitionCount()) {
			for c.isUnstable(t, partition) && cl.Task.Now() < markerDeadline {
				cl.Task.Sleep(retryBackoff)
			}
			if err := c.readPartition(cl, t, partition); err != nil {
				return fmt.Errorf("%s-%d: %w", t.name, partition, err)
			}
		}
	}
	return nil
}

// isUnstable reports whether a partition may still lack a transaction marker.
func (c *Capture) isUnstable(t *capturedTopic, partition int32) bool {
	leader, end, err := c.cluster.LogEnd(t.name, partition)
	if err != nil {
		return true
	}
	replica := c.cluster.Nodes[leader-1].Replica(t.name, kafka.Partition(partition))
	return int64(replica.LastStableOffset()) < end
}

// readPartition ends with read_uncommitted, which no open transaction stops. Only read_committed
// shows how the broker has ended each transaction.
func (c *Capture) readPartition(cl bridge.Client, t *capturedTopic, partition int32) error {
	if t.transactional {
		call := t.call(bridge.Tester, partition)
		call.Isolation = history.ReadCommitted
		if err := c.read(cl, call); err != nil {
			return err
		}
	}
	return c.read(cl, t.call(bridge.Tester, partition))
}

func (c *Capture) read(cl bridge.Client, call history.Event) error {
	deadline := cl.Task.Now().Plus(recoveryTimeout)
	for {
		err := c.tryRead(cl, call)
		transient := bridge.Retriable(err) || errors.Is(err, recording.ErrBehind) ||
			errors.Is(err, kerr.OffsetOutOfRange)
		if !transient || cl.Task.Now() > deadline {
			return err
		}
		cl.Task.Sleep(retryBackoff)
	}
}

// tryRead reads up to the log end offset, because a new leader's high watermark can be below
// acknowledged records.
func (c *Capture) tryRead(cl bridge.Client, call history.Event) error {
	leader, end, err := c.cluster.LogEnd(call.Topic, call.Partition)
	if err != nil {
		return err
	}
	replica := c.cluster.Nodes[leader-1].Replica(call.Topic, kafka.Partition(call.Partition))
	start := int64(replica.Log.LogStartOffset())
	return c.recorder.FinalRead(call, start, end, func(offset int64) (recording.Page, error) {
		return c.fetchPage(cl, leader, call, offset)
	})
}

func (c *Capture) fetchPage(cl bridge.Client, leader kafka.BrokerID, call history.Event,
	offset int64) (recording.Page, error) {
	var isolation int8
	if call.Isolation == history.ReadCommitted {
		isolation = readCommitted
	}
	result, err := cl.FetchFrom(leader, call.Topic, call.Partition, offset, isolation, 0)
	if err != nil {
		return recording.Page{}, err
	}
	page, err := c.decodePage(offset, result)
	if call.Isolation == history.ReadCommitted {
		page.Unstable = result.HighWatermark - result.LastStableOffset
	}
	return page, err
}
