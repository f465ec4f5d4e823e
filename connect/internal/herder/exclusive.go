package herder

import (
	"odradek/client/gateway"
	"odradek/connect/internal/control"
)

// Used reports whether the config topic had any record when it was last read.
func (s *Store) Used() bool { return s.view.configOffset > 0 }

// ActiveTopics returns the names and remembered IDs of a connector's topics, as of the last read.
func (s *Store) ActiveTopics(name string) (topics []gateway.Topic) {
	c := s.view.connector(name)
	known := s.view.knownTopics(c)
	for _, topic := range s.view.describe(c).Topics {
		topics = append(topics, gateway.Topic{Name: topic, ID: known[topic]})
	}
	return topics
}

// Fence fences the revoked tasks of a source, as of the last read, even if it has been deleted.
func (s *Store) Fence(name string) error { return s.view.fence(s.view.connector(name)) }

// Exclusive fences a connector's revoked tasks and calls prepare. The records that prepare returns
// commit atomically, and only if no change of the connector and no other call of Exclusive has
// committed meanwhile. The connector need not exist. Exclusive does not retry.
func (s *Store) Exclusive(name string, prepare func(control.Connector) ([]Write, error)) error {
	v := &s.view
	if err := v.catchUp(); err != nil {
		return err
	}
	// Prepare before the transaction, which any other writer would fence if it took long.
	c := v.connector(name)
	v.unwritten = name
	if err := v.fence(c); err != nil {
		return err
	}
	writes, err := prepare(v.describe(c))
	if err != nil || len(writes) == 0 {
		return err
	}
	return v.transact(name, gateway.Generation{}, func(t *transaction) error {
		if v.unwritten != name {
			return control.Errorf(control.ErrConflict, "connector %s has changed meanwhile; retry", name)
		}
		if c.Deleted = !c.exists(); !c.Deleted && len(c.Slots) == 0 {
			c.Version = t.epoch // fails a ChangeOffsets that has already read the offsets
		}
		t.put(c) // even a tombstone fails a concurrent Exclusive
		for _, w := range writes {
			t.producer.Send(w.Partition, w.Record)
		}
		return nil
	})
}
