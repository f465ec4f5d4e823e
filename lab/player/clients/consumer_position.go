package clients

import (
	"errors"

	"github.com/twmb/franz-go/pkg/kmsg"

	"odradek/core/kafka"
	"odradek/core/task"
	"odradek/lab/player/clients/ledger"
)

// The errors of a consumer without a reset policy. They are named after the Java exceptions.
var (
	errNoOffset   = errors.New("NO_OFFSET_FOR_PARTITION")
	errTruncation = errors.New("LOG_TRUNCATION")
)

// Seek sets the position of an assigned partition to an offset or an offsetBound.
func (c *consumer) Seek(t *task.Task, partition ledger.Partition, offset int64) error {
	cl := c.claimOf(partition)
	if cl == nil {
		return kafka.ErrRebalanceInProgress
	}
	if bound := offsetBound(offset); bound < 0 {
		deadline := t.Now().Plus(blockMax)
		err := c.WithLeader(t, partition, deadline, func(leader knownLeader) (err error) {
			offset, err = c.ListOffset(t, c.readOf(cl, leader, deadline), bound)
			return err
		})
		if err != nil {
			return err
		}
	}
	c.Narrate("seeks to offset %d of %s", offset, partition)
	c.jump(cl, ledger.Position{Offset: offset, Epoch: -1})
	return nil
}

// locate gives a new claim its position: the committed offset, or else that of the reset policy.
func (c *consumer) locate(t *task.Task, cl *claim, r readOptions) error {
	if cl.located || cl.revoked {
		return nil
	}
	if c.config.Group != "" {
		committed, err := c.fetchCommitted(t, cl.partition, r.Deadline)
		if err != nil || cl.located || cl.revoked {
			return err
		}
		if committed.Offset >= 0 {
			c.Narrate("resumes %s at the committed offset %d", cl.partition, committed.Offset)
			c.jump(cl, committed)
			return nil
		}
	}
	return c.reset(t, cl, r)
}

// reset applies the reset policy.
func (c *consumer) reset(t *task.Task, cl *claim, r readOptions) error {
	bound := earliest
	switch c.config.Reset {
	case "none":
		return errNoOffset
	case "latest":
		bound = latest
	}
	version := cl.version
	offset, err := c.ListOffset(t, r, bound)
	if err != nil || version != cl.version {
		return err
	}
	if cl.located {
		c.Narrate("finds offset %d of %s out of range, and resets to the %s offset, %d",
			cl.position.Offset, cl.partition, c.config.Reset, offset)
	} else if offset > 0 {
		c.Narrate("starts %s at the %s offset, %d", cl.partition, c.config.Reset, offset)
	}
	c.jump(cl, ledger.Position{Offset: offset, Epoch: -1})
	return nil
}

// validate asks a new leader whether its log still reaches the position, and goes back to where the
// logs diverge if it does not.
func (c *consumer) validate(t *task.Task, cl *claim, r readOptions) error {
	if !cl.located || cl.position.Epoch < 0 || cl.validatedIn == r.From.Epoch {
		cl.validatedIn = r.From.Epoch
		return nil
	}
	if r.From.Epoch < cl.position.Epoch { // the committed offset is newer than the metadata
		return kafka.ErrFencedLeaderEpoch
	}
	version := cl.version
	end, err := c.endOfEpoch(t, r, cl.position.Epoch)
	if err != nil || version != cl.version {
		return err
	}
	if end.Offset < cl.position.Offset {
		if err := c.handleTruncation(t, cl, r, end); err != nil {
			return err
		}
	}
	cl.validatedIn = r.From.Epoch
	cl.replica = 0
	return nil
}

func (c *consumer) handleTruncation(t *task.Task, cl *claim, r readOptions,
	end ledger.Position) error {
	if cl.stuck == nil {
		c.app.Truncations++
	}
	switch {
	case c.config.Reset == "none":
		cl.stuck = errTruncation
		return errTruncation
	case end.Offset < 0:
		return c.reset(t, cl, r)
	}
	c.Narrate("detects that %s was truncated, and goes back from offset %d to %d",
		cl.partition, cl.position.Offset, end.Offset)
	c.jump(cl, end)
	return nil
}

func (c *consumer) endOfEpoch(t *task.Task, r readOptions, epoch int32) (ledger.Position, error) {
	request := &kmsg.OffsetForLeaderEpochRequest{
		Version:   4,
		ReplicaID: -1,
		Topics: []kmsg.OffsetForLeaderEpochRequestTopic{{
			Topic: r.Partition.Topic,
			Partitions: []kmsg.OffsetForLeaderEpochRequestTopicPartition{{
				Partition:          r.Partition.Index,
				CurrentLeaderEpoch: r.From.Epoch,
				LeaderEpoch:        epoch,
			}},
		}},
	}
	response, err := callBroker[*kmsg.OffsetForLeaderEpochResponse](t, c.process, r.From.Broker,
		request, r.Deadline)
	if err != nil {
		return ledger.Position{}, err
	}
	result := response.Topics[0].Partitions[0]
	end := ledger.Position{Offset: result.EndOffset, Epoch: result.LeaderEpoch}
	return end, errorOf(result.ErrorCode)
}

// jump sets a position without reading up to it.
func (c *consumer) jump(cl *claim, to ledger.Position) {
	if !cl.located && !cl.revoked {
		c.app.Reader.TakeOver(cl.partition)
	}
	cl.moveTo(to)
	cl.validatedIn = -1
	c.app.Reader.Move(c.Name, cl.partition, to)
	c.Changed.Broadcast()
}

func (cl *claim) moveTo(position ledger.Position) {
	cl.position = position
	cl.located = true
	cl.stuck = nil
	cl.version++
}
