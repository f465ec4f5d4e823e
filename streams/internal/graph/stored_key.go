package graph

import (
	"fmt"

	"odradek/client/gateway"
)

const errKey gateway.PermanentError = "a row could not be found by its key"

// InlineIDs returns a record of the store's changelog with any schema IDs of its headers in front
// of its key and value, since a store keeps no headers.
func (s *Store) InlineIDs(r gateway.Record) gateway.Record {
	type inliner interface {
		InlineIDs(gateway.Record) gateway.Record
	}
	if s.Global && len(r.Headers) > 0 {
		if schema, ok := s.Schema.(inliner); ok {
			return schema.InlineIDs(r)
		}
	}
	return r
}

// StoredKey returns the key under which the store keeps a record of its changelog. Other programs
// write the topic of a global store, so its keys are converted to the spelling that lookups use.
func (s *Store) StoredKey(key []byte) []byte {
	if schema, ok := s.Schema.(interface{ NormalizeKey([]byte) []byte }); ok && s.Global {
		return schema.NormalizeKey(key)
	}
	return key
}

// HasSpellings reports whether StoredKey can have had other results in an earlier deployment.
func (s *Store) HasSpellings() bool {
	schema, ok := s.Schema.(interface{ HasSpellings() bool })
	return ok && schema.HasSpellings()
}

// CheckRecord returns an error if a record in a global store's topic is valid, but lookups would
// miss its row, or find the rows that it truncates.
func (s *Store) CheckRecord(r gateway.Record) error {
	if !s.Global {
		return nil
	}
	if IsTruncate(&r) && r.Timestamp >= s.StartMillis {
		return s.loadError(truncateError(s.Name, &r))
	}
	if schema, ok := s.Schema.(interface{ CheckRecord(gateway.Record) error }); ok {
		if err := schema.CheckRecord(r); err != nil {
			return fmt.Errorf("%w: %w", errKey, s.loadError(err))
		}
	}
	return nil
}

func (s *Store) loadError(err error) error {
	return fmt.Errorf("load global table %q from topic %s: %w", s.Name, s.Changelog, err)
}
