package testbed

import (
	"encoding/binary"
	"slices"
	"time"

	"odradek/client/gateway"
	simgateway "odradek/sim/gateway"
)

// receipts returns the partition to which every transaction writes a receipt, a record that holds
// the transaction's index in Bed.commits.
func receipts() gateway.TopicPartition { return gateway.TopicPartition{Topic: "testbed.receipts"} }

// Commit is an attempt to commit a transaction.
type Commit struct {
	Process *Process
	At      time.Duration // since the start of the run
	Offsets []gateway.Offset
	// Records are the transaction's records, with the offsets that the brokers acknowledged.
	Records Records
	Note    any // see Process.Note
	// reported is the outcome that the process saw. It is valid only if returned is set, which means
	// that the process's call of Producer.Commit has returned.
	reported gateway.Outcome
	returned bool
	logged   bool // Bed.Committed has found the receipt in the log
}

// Committed returns the committed transactions in the order of their receipts in the log. The list
// is complete after Stop and Sync.
func (b *Bed) Committed() (commits []*Commit) {
	commits = slices.Clone(b.disaster.committed)
	for _, r := range b.Records(receipts()) {
		c := b.commits[binary.BigEndian.Uint32(r.Value)]
		c.logged = true
		commits = append(commits, c)
	}
	return commits
}

// countOutcomes checks the outcome that a process saw for each commit against the receipts in the
// log, and counts the outcomes in b.reached. It covers the commits from the last restore to the
// last Sync.
func (b *Bed) countOutcomes() {
	b.Committed()
	end := b.audit.syncedCommits
	for _, c := range b.commits[min(b.disaster.attempts, end):end] {
		actual := gateway.Aborted
		if c.logged {
			actual = gateway.Committed
		}
		switch {
		case !c.returned:
		case c.reported == gateway.Unknown:
			b.reached["commit.unknown."+actual.String()]++
		case c.logged == (c.reported == gateway.Committed):
			b.reached["commit."+c.reported.String()]++
		default:
			b.fail(RuleOutcome, c.Process.Name, "the commit at %v was reported as %v, but the log "+
				"shows it as %v", c.At, c.reported, actual)
		}
	}
}

// auditedGateway wraps a process's gateway to record its transactions.
type auditedGateway struct {
	gateway.Gateway
	process *Process
}

// CreateTopics implements gateway.Admin.
func (g auditedGateway) CreateTopics(topics []gateway.TopicSpec) error {
	if g.process.bed.faults.enabled(compacted) {
		topics = slices.Clone(topics)
		for i := range topics {
			topics[i] = CompactEagerly(topics[i])
		}
	}
	return g.Gateway.CreateTopics(g.process.bed.withRetention(topics))
}

// DescribeTopics implements gateway.Admin. It shows the auditor the topics that the program uses.
func (g auditedGateway) DescribeTopics(names []string) ([]gateway.Topic, error) {
	topics, err := g.Gateway.DescribeTopics(names)
	g.process.bed.learn(topics)
	return topics, err
}

// ListTopics implements gateway.Admin. It hides the receipts, which a pattern could match.
func (g auditedGateway) ListTopics() ([]gateway.Topic, error) {
	topics, err := g.Gateway.ListTopics()
	isReceipts := func(t gateway.Topic) bool { return t.Name == receipts().Topic }
	return slices.DeleteFunc(topics, isReceipts), err
}

// DeleteTopics implements gateway.Admin. The topics count as deleted even if the request fails.
func (g auditedGateway) DeleteTopics(ids [][16]byte) error {
	a := &g.process.bed.audit
	a.deleted = append(a.deleted, ids...)
	return g.Gateway.DeleteTopics(ids)
}

// DeleteRecords implements gateway.Admin. It lowers the requested offsets so as not to delete
// records that the auditor (see Bed.Follow) has yet to read.
func (g auditedGateway) DeleteRecords(before []gateway.Offset) error {
	before = slices.Clone(before)
	for i, o := range before {
		if l := g.process.bed.audit.find(o.TopicPartition); l != nil {
			before[i].Offset = min(o.Offset, l.next)
		}
	}
	return g.Gateway.DeleteRecords(before)
}

// NewProducer implements gateway.Gateway.
func (g auditedGateway) NewProducer(c gateway.ProducerConfig) (gateway.Producer, error) {
	p, err := g.Gateway.NewProducer(c)
	if err != nil || c.TransactionalID == "" {
		return p, err
	}
	return &auditedProducer{Producer: p, process: g.process, sent: Records{}}, nil
}

// auditedProducer adds a receipt record to each transaction.
type auditedProducer struct {
	gateway.Producer
	process *Process
	sent    Records // the records sent in the current transaction
	open    *Commit // the current transaction, once its receipt has been sent
}

func (a *auditedProducer) sendReceipt() {
	if b := a.process.bed; a.open == nil {
		receipt := binary.BigEndian.AppendUint32(nil, uint32(len(b.commits)))
		a.open = &Commit{Process: a.process}
		b.commits = append(b.commits, a.open)
		a.Producer.Send(receipts(), gateway.Record{Value: receipt})
	}
}

// Send implements gateway.Producer.
func (a *auditedProducer) Send(to gateway.TopicPartition, r gateway.Record) {
	a.sent.Add(to, r)
	a.Producer.Send(to, r)
}

// Flush implements gateway.Producer.
func (a *auditedProducer) Flush() []gateway.Offset {
	a.sendReceipt()
	return slices.DeleteFunc(a.Producer.Flush(), isReceipt)
}

// Commit implements gateway.Producer.
func (a *auditedProducer) Commit(g gateway.Generation, offsets []gateway.Offset) (
	result gateway.CommitResult) {
	a.Flush()
	for to, records := range a.sent {
		for i, offset := range simgateway.Acknowledged(a.Producer, to) {
			records[i].Offset = offset
		}
	}
	p, b, c := a.process, a.process.bed, a.open
	c.At, c.Offsets, c.Note = time.Duration(b.World.Now()), slices.Clone(offsets), p.Note
	c.Records, a.sent, a.open, p.Note = a.sent, Records{}, nil, nil
	result = a.Producer.Commit(g, offsets)
	c.reported, c.returned = result.Outcome, true
	if result.Outcome == gateway.Committed {
		b.lastCommit = b.World.Now()
	}
	result.Ends = slices.DeleteFunc(result.Ends, isReceipt)
	result.Ranges = slices.DeleteFunc(result.Ranges,
		func(r gateway.Range) bool { return r.TopicPartition == receipts() })
	return result
}

func isReceipt(o gateway.Offset) bool { return o.TopicPartition == receipts() }
