package simtest

import (
	"cmp"
	"errors"
	"fmt"
	"maps"
	"slices"
	"time"

	"odradek/core/batch"
	"odradek/internal/lab"
	"odradek/internal/lab/bridge"
)

// checkedApp is the name of a Pipeline's application.
const checkedApp = "app"

// Guarantee is the number of committed output records that each input record must have.
type Guarantee string

// The guarantees.
const (
	AtLeastOnce Guarantee = "at-least-once"
	ExactlyOnce Guarantee = "exactly-once"
)

// Record is an input record. A nil key or value is null.
type Record struct {
	Key, Value []byte
	Headers    map[string]string
}

// Pipeline describes an application that writes an output record for each input record. App, Input
// and Output are required.
type Pipeline struct {
	App App
	// Instances defaults to 2. They are named app-1, app-2 and so on.
	Instances int
	// Input and Output are topics. They are created if necessary, and must be empty.
	Input, Output string
	// Expect defaults to AtLeastOnce.
	Expect Guarantee
	// Ordered requires the first outputs for the records of one input key to be in their order.
	Ordered bool
	// Match is the part that identifies a record: "key", "value", "header:NAME" or "json:PATH", or
	// one for each topic as "INPUT=OUTPUT". The default is "key", or "json:id" with Ordered.
	Match string
	// Records is the input. If it is nil, Count JSON records are generated, or 10 for each second of
	// Duration and at least 10 for each partition. Their ID is in the field "id", in the header "id"
	// and, without Ordered, in the key.
	Records []Record
	Count   int
	// Partitions applies to the topics that are created. The default is 3.
	Partitions int
	// Duration is how long the input and the faults last. The default is 30 seconds.
	Duration time.Duration
	// Timeout limits the wait for the application to start, and to make progress after the faults.
	// The default is 90 seconds.
	Timeout time.Duration
	// Settle replaces Timeout once the application has skipped all missing records. With ExactlyOnce,
	// it is also the wait for late duplicates. The default is Timeout.
	Settle time.Duration
}

// Check starts a pipeline's application, and feeds it during the faults of [Config]. It then heals
// the cluster, waits for the output, stops all applications, and compares the two topics.
func (c *Cluster) Check(p Pipeline) error {
	c.checks.Add(1)
	defer c.checks.Add(-1)
	run := c.run.Load()
	if run == nil {
		return bridge.ErrClosed
	}
	plan, err := p.plan()
	if err != nil {
		return c.remember(lab.MarkInconclusive(fmt.Errorf("invalid Pipeline: %w", err)))
	}
	app := c.supervised(checkedApp, cmp.Or(p.Instances, 2), p.App)
	return c.remember(run.Check(c.ctx, plan, app))
}

func (p Pipeline) plan() (*lab.PipelinePlan, error) {
	if p.App == nil {
		return nil, errors.New("its App is nil")
	}
	config := lab.PipelineConfig{
		Input: p.Input, Output: p.Output, Partitions: p.Partitions, Count: p.Count,
		Match: p.Match, Expect: lab.Guarantee(p.Expect), Ordered: p.Ordered,
		Duration: cmp.Or(p.Duration, 30*time.Second), Timeout: p.Timeout,
		Settle: cmp.Or(p.Settle, p.Timeout, lab.DefaultTimeout),
	}
	if p.Records != nil {
		config.Records = make([]lab.Record, len(p.Records))
	}
	for i, r := range p.Records {
		record := lab.Record{Key: r.Key, Value: r.Value}
		for _, key := range slices.Sorted(maps.Keys(r.Headers)) {
			record.Headers = append(record.Headers, batch.Header{Key: key, Value: []byte(r.Headers[key])})
		}
		config.Records[i] = record
	}
	return lab.NewPipelinePlan(config)
}
