package simtest

import (
	"cmp"
	"errors"
	"fmt"
	"maps"
	"slices"
	"time"

	"odradek/core/batch"
	"odradek/sim/apprun"
	"odradek/sim/apprun/bridge"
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

// Transactions says how the input is written.
type Transactions string

// The ways to write the input. Transaction markers leave gaps between the records' offsets.
const (
	// CommittedTransactions writes one batch in three in a transaction.
	CommittedTransactions Transactions = "committed"
	// AbortedTransactions aborts one record in eight. These records must have no effect.
	AbortedTransactions Transactions = "aborted"
	NoTransactions      Transactions = "none"
)

// Record is an input record. A nil key or value is null.
type Record struct {
	Key, Value []byte
	Headers    map[string]string
}

// StoredRecord is a committed record of an input or an output topic.
type StoredRecord struct {
	// Record has the key and the value as JSON if a schema registry has decoded them.
	Record
	// ID names an input record. In an output record, it is that of the matching input, or empty.
	ID        string
	Topic     string
	Partition int32
	Offset    int64
}

// ErrInconclusive, if the error of [Pipeline].Check wraps it, means that the check could not judge
// the application. The seed fails, but [Find] does not count it as a violation.
var ErrInconclusive = errors.New("inconclusive")

// Pipeline describes an application that consumes topics. It needs App, an input, and an output or
// Check. Without Check, each input record must have an output record in one of the outputs.
type Pipeline struct {
	App App
	// Instances defaults to 2. They are named app-1, app-2 and so on.
	Instances int
	// Input and Output are topics, and Inputs and Outputs are further ones. They are created if
	// necessary, and must be empty.
	Input, Output   string
	Inputs, Outputs []string
	// Check replaces the built-in check, as for a filter, an aggregation or a database consumer. It is
	// called once the application has committed everything or stopped committing, and has been shut
	// down. The input is in the order in which it was fed, and the output in that of topics,
	// partitions and offsets. The cluster is still running.
	//
	// An error is a violation of the rule "check". If it names an input by the word "record" and the
	// ID, as in "record r7 has no row", the failure tells that record's story.
	Check func(input, output []StoredRecord) error
	// Expect defaults to AtLeastOnce. It and Ordered apply only to the built-in check.
	Expect Guarantee
	// Ordered requires the first outputs for the records of one input key to be in their order.
	Ordered bool
	// IgnoreCommits exempts a consumer group from committing up to the end of the input.
	IgnoreCommits bool
	// Match is the part that identifies a record: "key", "value", "header:NAME" or "json:PATH", or
	// one for each side as "INPUT=OUTPUT". The default is "key", or "json:id" with Ordered or if
	// generated keys repeat.
	Match string
	// Records has the records of Input, and RecordsOf those of each of Inputs. If both are nil, Count
	// JSON records are generated for each input, or 10 for each second of Duration and at least 10 for
	// each partition. Their ID is in the field "id", in the header "id" and, unless keys repeat, in
	// the key. Keys repeat with Ordered, across several inputs, and if Keys limits their number.
	Records     []Record
	RecordsOf   map[string][]Record
	Count, Keys int
	// Transactions defaults to CommittedTransactions, or to AbortedTransactions with ExactlyOnce.
	Transactions Transactions
	// Partitions applies to the topics that are created. The default is 3.
	Partitions int
	// Duration is how long the input and the faults last. The default is 30 seconds.
	Duration time.Duration
	// Timeout limits the wait for the application to start, and to make progress after the faults.
	// The default is 90 seconds.
	Timeout time.Duration
	// Settle replaces Timeout once the application has skipped all missing records. It is also the
	// wait for late duplicates with ExactlyOnce, and for late effects before Check. The default is
	// Timeout.
	Settle time.Duration
}

// Check starts a pipeline's application, and feeds it during the faults of [Config]. It then heals
// the cluster, waits until the application has finished, stops all applications, and checks the
// result.
//
// If the built-in check misses records that the application never tried to write, [Run] repeats
// the seed without faults. An application that drops records even then is not judged.
func (c *Cluster) Check(p Pipeline) error {
	c.checks.Add(1)
	defer c.checks.Add(-1)
	run := c.run.Load()
	if run == nil {
		return bridge.ErrClosed
	}
	plan, err := p.plan()
	if err != nil {
		return c.remember(apprun.MarkInconclusive(fmt.Errorf("invalid Pipeline: %w", err)))
	}
	app := c.supervised(checkedApp, cmp.Or(p.Instances, 2), p.App)
	return c.remember(run.Check(c.ctx, plan, app, p.userCheck()))
}

func (p Pipeline) plan() (*apprun.PipelinePlan, error) {
	config := apprun.PipelineConfig{
		Inputs: topics(p.Input, p.Inputs), Outputs: topics(p.Output, p.Outputs),
		Partitions: p.Partitions, Count: p.Count, Keys: p.Keys,
		Transactions: apprun.Transactions(p.Transactions), Match: p.Match, UserCheck: p.Check != nil,
		Expect: apprun.Guarantee(p.Expect), Ordered: p.Ordered, IgnoreCommits: p.IgnoreCommits,
		Duration: cmp.Or(p.Duration, 30*time.Second), Timeout: p.Timeout,
		Settle: cmp.Or(p.Settle, p.Timeout, apprun.DefaultTimeout),
	}
	switch {
	case p.App == nil:
		return nil, errors.New("its App is nil")
	case config.Outputs == nil && p.Check == nil:
		return nil, errors.New("it needs an output topic or a Check function")
	case p.Records != nil && p.Input == "":
		return nil, errors.New("its Records belong to Input; use RecordsOf for Inputs")
	}
	for _, topic := range slices.Sorted(maps.Keys(p.RecordsOf)) {
		if !slices.Contains(p.Inputs, topic) {
			return nil, fmt.Errorf("its RecordsOf has the topic %.300q, which is not in Inputs", topic)
		}
	}
	if p.Records != nil || p.RecordsOf != nil {
		if p.Input != "" {
			config.Records = append(config.Records, labRecords(p.Records))
		}
		for _, topic := range p.Inputs {
			config.Records = append(config.Records, labRecords(p.RecordsOf[topic]))
		}
	}
	return apprun.NewPipelinePlan(config)
}

func topics(first string, further []string) []string {
	if first == "" {
		return slices.Concat(further)
	}
	return slices.Concat([]string{first}, further)
}

func labRecords(records []Record) (converted []apprun.Record) {
	for _, r := range records {
		record := apprun.Record{Key: r.Key, Value: r.Value}
		for _, key := range slices.Sorted(maps.Keys(r.Headers)) {
			record.Headers = append(record.Headers, batch.Header{Key: key, Value: []byte(r.Headers[key])})
		}
		converted = append(converted, record)
	}
	return converted
}

// userCheck returns nil if the pipeline has no Check.
func (p Pipeline) userCheck() apprun.UserCheck {
	if p.Check == nil {
		return nil
	}
	return func(input, output []apprun.StoredRecord) error {
		err := p.Check(storedRecords(input), storedRecords(output))
		if errors.Is(err, ErrInconclusive) {
			return apprun.MarkInconclusive(err)
		}
		return err
	}
}

func storedRecords(records []apprun.StoredRecord) (converted []StoredRecord) {
	for _, r := range records {
		record := Record{Key: r.Key, Value: r.Value, Headers: map[string]string{}}
		for _, h := range r.Headers {
			record.Headers[h.Key] = string(h.Value)
		}
		converted = append(converted, StoredRecord{record, r.ID, r.Topic, r.Partition, r.Offset})
	}
	return converted
}
