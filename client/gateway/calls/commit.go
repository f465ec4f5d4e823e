package calls

import (
	"cmp"
	"errors"
	"fmt"
	"time"

	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kmsg"

	"odradek/client/gateway"
)

// CloseTimeout bounds the attempts to leave a group and to abort a transaction.
const CloseTimeout = time.Second

// offsetsSuffix forms a producer's second transactional ID, which it uses for transactions without
// records. kgo does not end such a transaction, and sending EndTxn directly with the first ID would
// bump the epoch that kgo holds (KIP-890). A plain OffsetCommit is not an alternative, because a
// delayed request could overwrite a later commit.
const offsetsSuffix = "-offsets"

// Committer commits a producer's offsets and ends its transactions. kgo does that only for its own
// group consumer. The transports passed to Commit and Abort must not end when the process is asked
// to stop.
type Committer struct {
	// WithRecords serves the transactions that contain records. The producer initializes it, and sets
	// Open before a transaction's first record.
	WithRecords Transaction
	// CommitRecords, if set, replaces the EndTxn requests that commit WithRecords.
	CommitRecords func(Transport) error

	client      *Client
	offsetsOnly Transaction // see offsetsSuffix
	timeout     time.Duration
}

// NewCommitter sends no request. version2 is whether the cluster has transaction version 2.
func (c *Client) NewCommitter(config gateway.ProducerConfig, version2 bool) *Committer {
	return &Committer{
		WithRecords: Transaction{ID: config.TransactionalID, version2: version2},
		offsetsOnly: Transaction{ID: config.TransactionalID + offsetsSuffix, version2: version2},
		client:      c,
		timeout:     config.Timeout,
	}
}

// Transactional reports whether the producer has a transactional ID.
func (c *Committer) Transactional() bool { return c.WithRecords.ID != "" }

// Initialize is one attempt to fence the earlier producers' transactions without records.
func (c *Committer) Initialize(t Transport) error {
	if !c.Transactional() {
		return nil
	}
	return c.offsetsOnly.Initialize(t, c.timeout)
}

// Commit is the part of gateway.Producer.Commit that follows the acknowledgement of all records.
// It retries until t ends, and sets neither Ends nor Ranges.
func (c *Committer) Commit(
	t Transport, generation gateway.Generation, offsets []gateway.Offset,
) gateway.CommitResult {
	switch {
	case c.WithRecords.Open:
		return c.commitTransaction(t, &c.WithRecords, generation, offsets)
	case len(offsets) == 0:
		return gateway.CommitResult{Outcome: gateway.Committed}
	case c.Transactional():
		c.offsetsOnly.Open = true
		return c.commitTransaction(t, &c.offsetsOnly, generation, offsets)
	}
	return c.commitOffsets(t, generation, offsets)
}

func (c *Committer) commitTransaction(
	t Transport, x *Transaction, generation gateway.Generation, offsets []gateway.Offset,
) gateway.CommitResult {
	err := c.client.retry(t, func(t Transport) error { return x.addOffsets(t, generation, offsets) })
	if err != nil {
		return gateway.Failed(fmt.Errorf("commit offsets of group %s: %w", generation.Group, err))
	}
	x.Open = false
	if x == &c.WithRecords && c.CommitRecords != nil {
		err = c.CommitRecords(t)
	} else {
		err = c.client.retry(t, func(t Transport) error { return x.end(t, true) })
	}
	if err != nil {
		// Even after a fencing error the outcome is unknown, because the error may be the response to a
		// retry of a successful request.
		return gateway.CommitResult{Outcome: gateway.Unknown,
			Err: fmt.Errorf("commit transaction %s: %w", x.ID, err)}
	}
	return gateway.CommitResult{Outcome: gateway.Committed}
}

// commitOffsets commits without a transaction.
func (c *Committer) commitOffsets(
	t Transport, generation gateway.Generation, offsets []gateway.Offset,
) gateway.CommitResult {
	request := kmsg.NewPtrOffsetCommitRequest()
	request.Group, request.Generation = generation.Group, generation.ID
	request.MemberID, request.InstanceID = generation.MemberID, Nullable(generation.InstanceID)
	for name, offsets := range offsetsByTopic(offsets) {
		topic := kmsg.OffsetCommitRequestTopic{Topic: name}
		for _, o := range offsets {
			topic.Partitions = append(topic.Partitions, kmsg.OffsetCommitRequestTopicPartition{
				Partition: o.Partition, Offset: o.Offset, LeaderEpoch: -1, Metadata: &o.Metadata})
		}
		request.Topics = append(request.Topics, topic)
	}
	err := c.client.retry(t, func(t Transport) error {
		response, err := send[*kmsg.OffsetCommitResponse](t, request)
		if err != nil {
			return err
		}
		for _, t := range response.Topics {
			for _, p := range t.Partitions {
				err = cmp.Or(err, partitionCode(t.Topic, p.Partition, p.ErrorCode))
			}
		}
		return err
	})
	if err == nil {
		return gateway.CommitResult{Outcome: gateway.Committed}
	}
	result := gateway.Failed(fmt.Errorf("commit offsets of group %s: %w", generation.Group, err))
	if result.Outcome == gateway.Aborted && !errors.Is(err, kerr.RebalanceInProgress) {
		result.Outcome = gateway.Unknown
	}
	return result
}

// Abort tries to abort an open transaction until t ends. If that fails, the next producer or the
// transaction timeout aborts it.
func (c *Committer) Abort(t Transport) {
	for _, x := range []*Transaction{&c.WithRecords, &c.offsetsOnly} {
		if x.Open {
			x.Open = false
			_ = c.client.retry(t, func(t Transport) error { return x.end(t, false) })
		}
	}
}
