package store

// Committed reads a store's committed state, without the entries that had expired
// at the last commit. Its methods may run concurrently with each other and with
// those of the Store, except Commit, Restore, SetCommittedTime, Clear and Close.
type Committed struct{ store *Store }

// Committed returns the view that queries read.
func (s *Store) Committed() Committed { return Committed{s} }

// Get returns a copy of the value of key, and its timestamp.
func (c Committed) Get(key []byte) (value []byte, timestamp int64, found bool, err error) {
	stamped, found, err := c.store.backend.Get(nil, key)
	if !found || err != nil {
		return nil, 0, false, err
	}
	if value, timestamp = unstamp(stamped); timestamp < c.store.committedHorizon {
		return nil, 0, false, nil
	}
	return value, timestamp, true, nil
}

// Range visits the keys in [from, to) in ascending order. A nil bound is unlimited.
func (c Committed) Range(from, to []byte, visit Visitor) error {
	return c.store.backend.Range(from, to, false, func(key, stamped []byte) bool {
		value, timestamp := unstamp(stamped)
		return timestamp < c.store.committedHorizon || visit(key, value, timestamp)
	})
}
