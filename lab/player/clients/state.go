package clients

import "odradek/lab/player/clients/ledger"

// A State has at most the last readShown values of each consumer, and the last lostShown lost
// records.
const (
	readShown = 20
	lostShown = 200
)

// State is a snapshot of the clients. Lists are never nil.
type State struct {
	Clients []Client `json:"clients"`
	// Lost covers the partitions that have a running leader.
	Lost []LostRecord `json:"lost"`
}

// Client is a producer or a consumer.
type Client struct {
	Name string `json:"name"`
	// Kind is producer or consumer, and Status is up, down or closed.
	Kind   string `json:"kind"`
	Status string `json:"status"`
	// Error is the value of the condition of that name.
	Error string `json:"error,omitempty"`

	Acks            string `json:"acks,omitempty"`
	Idempotent      bool   `json:"idempotent,omitempty"`
	TransactionalID string `json:"transactional_id,omitempty"`
	InTransaction   bool   `json:"in_transaction,omitempty"`
	ledger.Counts

	Group     string `json:"group,omitempty"`
	Isolation string `json:"isolation,omitempty"`
	// Consuming is set while the consumer polls continuously.
	Consuming  bool     `json:"consuming,omitempty"`
	Assignment []string `json:"assignment"`
	// Positions has those assigned partitions whose position is known.
	Positions map[string]int64 `json:"positions"`
	Read      []string         `json:"read"`
}

// LostRecord is an acknowledged record that its leader lacks.
type LostRecord struct {
	Partition string `json:"partition"`
	// Offset is the acknowledged offset, or -1 with acks=0.
	Offset   int64  `json:"offset"`
	Key      string `json:"key,omitempty"`
	Value    string `json:"value"`
	Producer string `json:"producer"`
}

// State returns a snapshot. It changes nothing.
func (c *Clients) State() State {
	state := State{Clients: []Client{}, Lost: []LostRecord{}}
	for _, cl := range c.all {
		state.Clients = append(state.Clients, c.describe(cl))
	}
	audit, _ := c.ledger.Audit(ledger.Filter{}) // Measures reports an unavailable log
	for _, r := range last(audit.Lost, lostShown) {
		state.Lost = append(state.Lost, LostRecord{
			Partition: r.Partition.String(),
			Offset:    r.Offset,
			Key:       string(r.Key),
			Value:     r.Text(),
			Producer:  r.Source.Client,
		})
	}
	return state
}

func (c *Clients) describe(cl *namedClient) Client {
	s := cl.declaration
	view := Client{
		Name:       cl.name,
		Kind:       s.Name,
		Status:     cl.status(),
		Error:      errorName(cl.lastError),
		Assignment: cl.assignment(),
		Positions:  map[string]int64{},
		Read:       []string{},
	}
	if cl.producer != nil {
		view.Acks = s.Get("acks")
		view.Idempotent = s.Idempotent()
		view.TransactionalID = s.Get("transactional-id")
		view.InTransaction = cl.node.Up() && cl.producer.Transaction() != nil
		view.Counts = c.ledger.Count(ledger.Filter{Producer: cl.name})
		return view
	}
	view.Group = s.Get("group")
	view.Isolation = s.Get("isolation")
	view.Consuming = cl.application.Continuous
	view.Read = valuesOf(last(cl.application.Reader.Read(cl.name), readShown))
	for _, name := range view.Assignment {
		if offset, ok := cl.consumer.Position(partitionNamed(name)); ok {
			view.Positions[name] = offset
		}
	}
	return view
}

func (cl *namedClient) status() string {
	switch {
	case cl.node.Up():
		return "up"
	case cl.closed:
		return "closed"
	}
	return "down"
}

func last(records []*ledger.Record, count int) []*ledger.Record {
	return records[max(0, len(records)-count):]
}
