package ledger

import (
	"cmp"
	"strconv"
	"time"

	"odradek/core/assert"
	"odradek/core/batch"
	"odradek/jepsen/history"
)

// idHeader is the record header that carries Record.ID.
const idHeader = "id"

// Cluster gives a ledger the true state of a run. No function may change the run.
type Cluster struct {
	Now func() time.Duration
	// Log returns the log of a partition's elected leader in offset order, or why it is unavailable.
	Log func(Partition) ([]Entry, error)
	// Follows reports whether that leader has yet to learn of its election, and so may still
	// replicate records from its predecessor.
	Follows func(Partition) bool
}

// Ledger is the account of one run.
type Ledger struct {
	cluster Cluster
	records []*Record
	labels  map[string]bool
	readers []*Reader
}

// New creates an empty ledger.
func New(cluster Cluster) *Ledger {
	return &Ledger{cluster: cluster, labels: map[string]bool{history.Null: true}}
}

// Partition identifies a partition. A scenario never deletes a topic, so the name suffices.
type Partition struct {
	Topic string
	Index int32
}

// String returns TOPIC-INDEX.
func (p Partition) String() string { return p.Topic + "-" + strconv.Itoa(int(p.Index)) }

// Compare orders partitions by topic and index.
func (p Partition) Compare(other Partition) int {
	return cmp.Or(cmp.Compare(p.Topic, other.Topic), cmp.Compare(p.Index, other.Index))
}

// Outcome is what a producer has reported about a record.
type Outcome int

// The outcomes. A Failed record is certainly not in any log, whereas an Unknown one may be.
const (
	Pending Outcome = iota
	Acknowledged
	Failed
	Unknown
)

// Source is one process of a producer. A restart begins another.
type Source struct {
	Client  string
	Process int
	// A stall that lasts for Linger plus OutageThreshold is an outage, even if no record fails.
	Linger, OutageThreshold time.Duration
}

// Transaction is one transaction of a producer.
type Transaction struct {
	// Name is unique in the run.
	Name string
	// Committed or Aborted is set once the coordinator has confirmed that outcome to the producer.
	Committed, Aborted bool
}

// Record is a record that an application has passed to its producer.
type Record struct {
	// ID counts from 1 in the order of sending.
	ID int
	// Label stands for the record in a history: its value, with the ID if the value is not new.
	Label     string
	Source    Source
	Partition Partition
	// Key and Value are nil for null. Padding is the size of a header that enlarges the record.
	Key, Value []byte
	Padding    int
	// Bulk records are summarized in the story instead of being listed.
	Bulk        bool
	Transaction *Transaction

	// Due is when the application sent the record, and Ended when it got its Outcome.
	Due, Ended time.Duration
	Outcome    Outcome
	// Attempts counts the requests that have carried the record.
	Attempts int
	// Offset is the acknowledged offset, or -1.
	Offset int64
	// Broker received the acknowledged attempt.
	Broker int32
	// Unconfirmed is set if the producer reported success without a response, as with acks=0.
	Unconfirmed bool
	// Rejected is set if the record failed for a reason other than unavailability, such as its size.
	Rejected bool
}

// Add enters a record that is due now.
func (l *Ledger) Add(r *Record) {
	l.records = append(l.records, r)
	r.ID = len(l.records)
	r.Due = l.cluster.Now()
	r.Offset = -1
	r.Label = history.ValueOf(r.Value)
	for l.labels[r.Label] {
		r.Label += "#" + strconv.Itoa(r.ID)
	}
	l.labels[r.Label] = true
}

// Resolve sets a record's outcome.
func (l *Ledger) Resolve(r *Record, outcome Outcome) {
	assert.That(r.Outcome == Pending, "a record has one outcome")
	r.Outcome = outcome
	r.Ended = l.cluster.Now()
}

// Identify returns the record that has the given headers, or nil if no client has sent it.
func (l *Ledger) Identify(headers []batch.Header) *Record {
	if len(headers) == 0 || headers[0].Key != idHeader {
		return nil
	}
	id, err := strconv.Atoi(string(headers[0].Value))
	if err != nil || id < 1 || id > len(l.records) {
		return nil
	}
	return l.records[id-1]
}

// Headers returns the headers with which the record is sent.
func (r *Record) Headers() []batch.Header {
	headers := []batch.Header{{Key: idHeader, Value: []byte(strconv.Itoa(r.ID))}}
	if r.Padding > 0 {
		headers = append(headers, batch.Header{Key: "padding", Value: make([]byte, r.Padding)})
	}
	return headers
}

// Text returns the record's value, or "null" for a tombstone.
func (r *Record) Text() string {
	if r.Value == nil {
		return history.Null
	}
	return string(r.Value)
}

// Filter selects records. Its zero value selects all.
type Filter struct {
	Producer, Topic string
	Partition       *Partition
	// Consumer and Group apply to the measures of consumption.
	Consumer, Group string
}

func (f Filter) matches(r *Record) bool {
	return (f.Producer == "" || f.Producer == r.Source.Client) &&
		(f.Topic == "" || f.Topic == r.Partition.Topic) &&
		(f.Partition == nil || *f.Partition == r.Partition)
}

// Counts is the number of records by outcome.
type Counts struct {
	// Sent is the sum of the next four.
	Sent         int `json:"sent"`
	Acknowledged int `json:"acknowledged"`
	Failed       int `json:"failed"`
	Unknown      int `json:"unknown"`
	Pending      int `json:"pending"`
	// Retries counts each record's attempts after its first.
	Retries int `json:"retries"`
}

// Count counts the selected records.
func (l *Ledger) Count(f Filter) (c Counts) {
	for _, r := range l.records {
		if f.matches(r) {
			c.Add(r)
		}
	}
	return c
}

// Add counts one record.
func (c *Counts) Add(r *Record) {
	c.Sent++
	c.Retries += max(0, r.Attempts-1)
	switch r.Outcome {
	case Acknowledged:
		c.Acknowledged++
	case Failed:
		c.Failed++
	case Unknown:
		c.Unknown++
	case Pending:
		c.Pending++
	}
}
