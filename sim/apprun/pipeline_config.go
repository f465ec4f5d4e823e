package apprun

import (
	"cmp"
	"errors"
	"fmt"
	"slices"
	"time"

	"odradek/core/batch"
	"odradek/sim/apprun/bridge"
)

// Guarantee is what an application promises for each input record.
type Guarantee string

// The guarantees.
const (
	AtLeastOnce Guarantee = "at-least-once"
	ExactlyOnce Guarantee = "exactly-once"
)

// Transactions says how the input is written.
type Transactions string

// The ways to write the input. Transaction markers leave gaps between the records' offsets.
const (
	// CommittedTransactions writes one batch in three in a transaction.
	CommittedTransactions Transactions = "committed"
	// AbortedTransactions aborts the transactions of some records, which must then have no effect.
	AbortedTransactions Transactions = "aborted"
	NoTransactions      Transactions = "none"
)

// Limits of the input, for all topics together.
const (
	InputRecordsMax = 200_000
	InputBytesMax   = 128 << 20
)

// Defaults of PipelineConfig.
const (
	DefaultPartitions = 3
	DefaultDuration   = 15 * time.Second
	DefaultSettle     = 10 * time.Second
	// DefaultTimeout exceeds the clients' default session and transaction timeouts.
	DefaultTimeout = 90 * time.Second
	// defaultInterval is the time between two generated records of a topic.
	defaultInterval = 100 * time.Millisecond
)

// Record is an input record. Only its key, value and headers are used.
type Record = batch.Record

// PipelineConfig describes the test that Run.Check makes. A zero field has its default.
type PipelineConfig struct {
	// Inputs and Outputs are topics. They are created if necessary, and must be empty.
	Inputs, Outputs []string
	Partitions      int
	// Records has the records of each input. If it is nil, Count records are generated for each, or
	// 10 for each second. They share Keys keys, unless that is 0.
	Records     [][]Record
	Count, Keys int
	// Transactions defaults to CommittedTransactions, or to AbortedTransactions with ExactlyOnce.
	Transactions Transactions
	// Match says where a record has its ID: "key", "value", "header:NAME" or "json:PATH". The form
	// "INPUT=OUTPUT" has one place for each side. Generated records have the ID in the header "id",
	// in the JSON field "id" and, unless keys repeat, in the key. The default is "key", or "json:id"
	// if keys must repeat.
	Match string
	// UserCheck is set if the caller of Run.Check passes its own check. It replaces the built-in one,
	// which requires an output record for each input record.
	UserCheck bool
	Expect    Guarantee
	// Ordered requires the first outputs for the records of one input key to be in their order.
	Ordered bool
	// IgnoreCommits exempts the application from committing its offsets up to the end of the input.
	IgnoreCommits bool
	// Duration is the length of the fault phase, over which the input is spread.
	Duration time.Duration
	// Timeout limits the wait for the application to start, and for it to make progress after the
	// faults. Settle replaces it if the application has evidently skipped all missing records. Settle
	// is also the wait for late duplicates with ExactlyOnce, and for late effects with UserCheck.
	Timeout, Settle time.Duration
}

// PipelinePlan is a valid PipelineConfig with its input. Runs can share it.
type PipelinePlan struct {
	PipelineConfig
	inputID, outputID selector
	// records has the records of all inputs, in the order in which they are fed. byID indexes it.
	records []plannedRecord
	byID    map[string]int
}

type plannedRecord struct {
	Record
	topic, id string
	// number counts the records of the topic, from 1.
	number int
}

// NewPipelinePlan validates a PipelineConfig, and applies its defaults.
func NewPipelinePlan(c PipelineConfig) (*PipelinePlan, error) {
	if !c.comparesTopics() && (c.Expect != "" || c.Ordered) {
		return nil, errors.New("a guarantee and an order apply only to the built-in check")
	}
	c.Partitions = cmp.Or(c.Partitions, DefaultPartitions)
	if c.Expect == ExactlyOnce {
		// An upstream application that retries a transaction writes its records again, so a consumer
		// of the aborted copies has duplicates.
		c.Transactions = cmp.Or(c.Transactions, AbortedTransactions)
	}
	c.Transactions = cmp.Or(c.Transactions, CommittedTransactions)
	c.Expect = cmp.Or(c.Expect, AtLeastOnce)
	c.Duration = cmp.Or(c.Duration, DefaultDuration)
	c.Settle = cmp.Or(c.Settle, DefaultSettle)
	c.Timeout = cmp.Or(c.Timeout, max(DefaultTimeout, c.Settle))
	if err := cmp.Or(c.validateTopics(), c.validateRecords(), c.validateRun()); err != nil {
		return nil, err
	}
	p := &PipelinePlan{PipelineConfig: c}
	if c.Records == nil {
		p.generate()
	} else {
		p.interleave()
	}
	if err := cmp.Or(p.identify(), p.checkRecords()); err != nil {
		return nil, err
	}
	return p, nil
}

// comparesTopics reports whether the built-in check judges the output.
func (c *PipelineConfig) comparesTopics() bool { return len(c.Outputs) > 0 && !c.UserCheck }

// Topics returns the inputs and the outputs.
func (c *PipelineConfig) Topics() []string { return slices.Concat(c.Inputs, c.Outputs) }

func (c *PipelineConfig) validateTopics() error {
	topics := c.Topics()
	for i, topic := range topics {
		if slices.Contains(topics[:i], topic) {
			return fmt.Errorf("the input and output topics must differ, but %.300q is named twice", topic)
		}
	}
	switch {
	case len(c.Inputs) == 0:
		return errors.New("a check needs an input topic")
	case c.Partitions < 1 || c.Partitions > bridge.PartitionsMax:
		return fmt.Errorf("a topic has 1 to %d partitions, not %d", bridge.PartitionsMax, c.Partitions)
	}
	return nil
}

func (c *PipelineConfig) validateRecords() error {
	count := min(c.Count, InputRecordsMax+1) * len(c.Inputs)
	for _, records := range c.Records {
		count += len(records)
	}
	empty := slices.IndexFunc(c.Records, func(records []Record) bool { return len(records) == 0 })
	switch {
	case c.Records != nil && (c.Count != 0 || c.Keys != 0):
		return errors.New("specify either the input records or how many records and keys to generate")
	case c.Records != nil && len(c.Records) != len(c.Inputs):
		return errors.New("specify the records of each input, or of none")
	case empty >= 0:
		return fmt.Errorf("the input %.300q has no records", c.Inputs[empty])
	case c.Count < 0 || count > InputRecordsMax:
		return fmt.Errorf("the input must have 1 to %d records", InputRecordsMax)
	case c.Keys < 0:
		return errors.New("the number of keys must be positive")
	}
	return nil
}

func (c *PipelineConfig) validateRun() error {
	transactions := []Transactions{CommittedTransactions, AbortedTransactions, NoTransactions}
	switch {
	case c.Expect != AtLeastOnce && c.Expect != ExactlyOnce:
		return fmt.Errorf("unknown guarantee %.80q; use %s or %s", c.Expect, AtLeastOnce, ExactlyOnce)
	case !slices.Contains(transactions, c.Transactions):
		return fmt.Errorf("unknown kind of transactions %.80q; use committed, aborted or none",
			c.Transactions)
	case min(c.Duration, c.Settle, c.Timeout) < 100*time.Millisecond:
		return errors.New("the duration, the timeout and the settle time must be at least 100ms")
	}
	return nil
}
