package clients

import (
	"fmt"
	"slices"
	"strconv"
	"time"

	"odradek/client/gateway"
	"odradek/core/base/units"
	"odradek/lab/player/clients/ledger"
	"odradek/lab/scenario"
)

func (c *Clients) addProducer(s *scenario.Statement) error {
	config := parseProducerConfig(s)
	config.NoEpochBump = c.stage.Protocol != nil && c.stage.Protocol.NoEpochBump
	options := connectionOptions(s)
	if !s.Has("request-timeout") {
		options.RequestTimeout = min(options.RequestTimeout, config.DeliveryTimeout)
	}
	cl := &namedClient{declaration: s, requestTimeout: config.DeliveryTimeout, turns: map[string]int{}}
	c.all = append(c.all, cl)
	boot := func() {
		source := ledger.Source{
			Client:          cl.name,
			Process:         cl.processes,
			Linger:          config.Linger,
			OutageThreshold: s.Duration("outage-threshold"),
		}
		cl.producer = newProducer(cl.process, config, source, cl.report)
		cl.process.Spawn("start", cl.prepare("obtain a producer ID", cl.producer.Start))
	}
	c.launch(cl, s.Get("rack"), boot, options)
	if err := c.awaitIdle(cl); err != nil {
		return err
	}
	if cl.lastError != nil && !retriable(cl.lastError) {
		return fmt.Errorf("the cluster rejects the settings of %s: %w", cl.name, cl.lastError)
	}
	return nil
}

func parseProducerConfig(s *scenario.Statement) producerConfig {
	config := producerConfig{
		Acks:               -1,
		Idempotent:         s.Idempotent(),
		Retries:            s.Int("retries"),
		InFlightMax:        s.Int("max-in-flight"),
		BatchBytes:         s.Int("batch-size"),
		Linger:             s.Duration("linger"),
		DeliveryTimeout:    s.Duration("timeout"),
		TransactionalID:    s.Get("transactional-id"),
		TransactionTimeout: s.Duration("transaction-timeout"),
	}
	if s.Get("acks") != "all" {
		config.Acks = int16(s.Int("acks"))
	}
	return config
}

// produce runs a produce or a send statement.
func (c *Clients) produce(cl *namedClient, s *scenario.Statement) error {
	if err := cl.checkInTransaction(); err != nil {
		return err
	}
	cl.lastError = nil
	records := make([]*ledger.Record, s.RecordCount())
	for i := range records {
		records[i] = c.newRecord(cl, s, i)
	}
	cl.producer.Submit(records)
	cl.wake()
	if s.Name == "send" {
		cl.process.Narrate("sends %s to %s", describeRecords(records), s.Get("topic"))
		return nil
	}
	var counts ledger.Counts
	err := c.awaitClient(cl, func() bool {
		for counts.Sent < len(records) && records[counts.Sent].Outcome != ledger.Pending {
			counts.Add(records[counts.Sent])
		}
		return counts.Sent == len(records)
	})
	if err != nil {
		return err
	}
	if records[0].Bulk {
		cl.process.Narrate("has sent %s", describeCounts(counts))
	}
	return c.awaitTransit(cl)
}

// newRecord creates record i of a statement.
func (c *Clients) newRecord(cl *namedClient, s *scenario.Statement, i int) *ledger.Record {
	r := &ledger.Record{Bulk: s.Name == "load" || s.RecordCount() > listedMax}
	r.Key, r.Value = s.Record(i)
	if !s.Has("record") {
		c.generated++
		r.Value = []byte(strconv.Itoa(c.generated))
	}
	r.Padding = max(0, s.Int("size")-len(r.Key)-len(r.Value))
	topic := s.Get("topic")
	choices := c.partitionsOf(topic)
	switch {
	case s.Has("partition"):
		r.Partition = choices[s.Int("partition")]
	case r.Key != nil:
		r.Partition = choices[gateway.Partition(r.Key, int32(len(choices)))]
	default:
		r.Partition = choices[cl.turns[topic]%len(choices)]
		cl.turns[topic]++
	}
	return r
}

// load submits each record when it is due, from outside the producer's process, so that nothing
// that delays the producer delays the load. Records that fall due while it is down are not sent.
func (c *Clients) load(cl *namedClient, s *scenario.Statement) error {
	if err := cl.checkInTransaction(); err != nil {
		return err
	}
	cl.lastError = nil
	cl.loads++
	cl.process.Narrate("starts to send %s per second to %s for %s",
		units.Plural(int64(s.Int("rate")), "record"), s.Get("topic"), units.Duration(s.Duration("for")))
	began := c.stage.Now()
	var records []*ledger.Record
	var tick func(i int)
	tick = func(i int) {
		if i == s.RecordCount() {
			cl.endLoad(records, i)
			return
		}
		if cl.node.Up() && !cl.closed {
			r := c.newRecord(cl, s, i)
			records = append(records, r)
			cl.producer.Submit([]*ledger.Record{r})
			cl.wake()
		}
		next := min(time.Duration(i+1)*time.Second/time.Duration(s.Int("rate")), s.Duration("for"))
		c.stage.After(began+next-c.stage.Now(), func() { tick(i + 1) })
	}
	tick(0)
	return nil
}

func (cl *namedClient) endLoad(records []*ledger.Record, due int) {
	cl.loads--
	var counts ledger.Counts
	for _, r := range records {
		counts.Add(r)
	}
	text := describeCounts(counts)
	if missed := due - len(records); missed > 0 {
		text += fmt.Sprintf("; it was down for %d more", missed)
	}
	cl.process.Narrate("ends its load of %s", text)
}

func (c *Clients) awaitLoads(clients ...*namedClient) error {
	return c.settle(scenario.TimeMax, func() bool {
		return !slices.ContainsFunc(clients, func(cl *namedClient) bool { return cl.loads > 0 })
	})
}

// awaitTransit gives the records of a producer with acks=0 the time to arrive, so that the next
// line can tell whether they are lost.
func (c *Clients) awaitTransit(cl *namedClient) error {
	if cl.producer == nil || cl.declaration.Get("acks") != "0" {
		return nil
	}
	return c.settleSlowly(ledger.TransitMax, func() bool {
		audit, _ := c.ledger.Audit(ledger.Filter{Producer: cl.name}) // an offline log gets nothing
		return audit.InTransit == nil
	})
}

// settleSlowly is like settle for a condition that reads whole logs. It checks at growing
// intervals.
func (c *Clients) settleSlowly(limit time.Duration, done func() bool) error {
	// recordsPerTurn converts the cost of a check for the stage's limit on work.
	const recordsPerTurn = 20
	for pause := time.Millisecond; limit > 0 && !done(); pause = min(2*pause, time.Second) {
		c.stage.Charge(c.stage.Records() / recordsPerTurn)
		if err := c.stage.Sleep(min(pause, limit)); err != nil {
			return err
		}
		limit -= pause
	}
	return nil
}

func (c *Clients) initProducer(cl *namedClient, _ *scenario.Statement) error {
	return c.call(cl, "obtain a producer ID", cl.producer.Init)
}

func describeCounts(counts ledger.Counts) string {
	text := fmt.Sprintf("%s: %s acknowledged",
		units.Plural(int64(counts.Sent), "record"), units.Count(int64(counts.Acknowledged)))
	add := func(count int, outcome string) {
		if count > 0 {
			text += ", " + units.Count(int64(count)) + " " + outcome
		}
	}
	add(counts.Failed, "failed")
	add(counts.Unknown, "unknown")
	add(counts.Pending, "pending")
	return text
}
