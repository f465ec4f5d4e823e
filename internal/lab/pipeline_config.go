package lab

import (
	"cmp"
	"errors"
	"fmt"
	"time"

	"odradek/core/batch"
	"odradek/internal/lab/bridge"
)

// Guarantee is what an application promises for each input record.
type Guarantee string

// The guarantees.
const (
	AtLeastOnce Guarantee = "at-least-once"
	ExactlyOnce Guarantee = "exactly-once"
)

// Limits of the input.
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
	// defaultInterval is the time between two generated records.
	defaultInterval = 100 * time.Millisecond
)

// Record is an input record. Only its key, value and headers are used.
type Record = batch.Record

// PipelineConfig describes the test that Run.Check makes. A zero field has its default.
type PipelineConfig struct {
	// Input and Output are topics. They are created if necessary, and must be empty.
	Input, Output string
	Partitions    int
	// Records are the input. If they are nil, Count records are generated, or 10 for each second.
	Records []Record
	Count   int
	// Match says where a record has its ID: "key", "value", "header:NAME" or "json:PATH". The form
	// "INPUT=OUTPUT" has one place for each topic. Generated records have the ID in the header "id",
	// in the JSON field "id" and, unless Ordered is set, in the key. The default is "key", or
	// "json:id" with Ordered.
	Match  string
	Expect Guarantee
	// Ordered requires the first outputs for the records of one input key to be in their order.
	Ordered bool
	// Duration is the length of the fault phase, over which the input is spread.
	Duration time.Duration
	// Timeout limits the wait for the application to start, and for it to make progress after the
	// faults. Settle replaces it if the application has evidently skipped all missing records. With
	// ExactlyOnce, Settle is also the wait for late duplicates.
	Timeout, Settle time.Duration
}

// PipelinePlan is a valid PipelineConfig with its input. Runs can share it.
type PipelinePlan struct {
	PipelineConfig
	inputID, outputID selector
	// ids has the ID of each record, and byID is its inverse.
	ids  []string
	byID map[string]int
}

// NewPipelinePlan validates a PipelineConfig, and applies its defaults.
func NewPipelinePlan(c PipelineConfig) (*PipelinePlan, error) {
	c.Partitions = cmp.Or(c.Partitions, DefaultPartitions)
	c.Expect = cmp.Or(c.Expect, AtLeastOnce)
	c.Duration = cmp.Or(c.Duration, DefaultDuration)
	c.Settle = cmp.Or(c.Settle, DefaultSettle)
	c.Timeout = cmp.Or(c.Timeout, max(DefaultTimeout, c.Settle))
	if c.Ordered {
		c.Match = cmp.Or(c.Match, "json:id")
	}
	c.Match = cmp.Or(c.Match, "key")
	if err := c.validate(); err != nil {
		return nil, err
	}
	p := &PipelinePlan{PipelineConfig: c}
	generated := c.Records == nil
	if generated {
		p.generate()
	}
	if err := p.parseMatch(generated); err != nil {
		return nil, err
	}
	if err := p.index(); err != nil {
		return nil, err
	}
	return p, nil
}

func (c *PipelineConfig) validate() error {
	switch {
	case c.Input == "" || c.Output == "":
		return errors.New("a check needs an input topic and an output topic")
	case c.Input == c.Output:
		return errors.New("the input topic and the output topic must differ")
	case c.Expect != AtLeastOnce && c.Expect != ExactlyOnce:
		return fmt.Errorf("unknown guarantee %.80q; use %s or %s", c.Expect, AtLeastOnce, ExactlyOnce)
	case c.Partitions < 1 || c.Partitions > bridge.PartitionsMax:
		return fmt.Errorf("a topic has 1 to %d partitions, not %d", bridge.PartitionsMax, c.Partitions)
	case c.Records != nil && c.Count != 0:
		return errors.New("specify either the input records or how many to generate")
	case c.Records != nil && len(c.Records) == 0:
		return errors.New("the input has no records")
	case c.Count < 0 || max(c.Count, len(c.Records)) > InputRecordsMax:
		return fmt.Errorf("the input must have 1 to %d records", InputRecordsMax)
	case min(c.Duration, c.Settle, c.Timeout) < 100*time.Millisecond:
		return errors.New("the duration, the timeout and the settle time must be at least 100ms")
	}
	return nil
}
