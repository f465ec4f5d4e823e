package graph

import (
	"fmt"

	"odradek/internal/client/gateway"
)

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

// CheckKey returns an error if lookups would miss the row of a record in a global store's topic,
// although its key is valid.
func (s *Store) CheckKey(r gateway.Record) error {
	if s.Global {
		if schema, ok := s.Schema.(interface{ CheckRecord(gateway.Record) error }); ok {
			if err := schema.CheckRecord(r); err != nil {
				return fmt.Errorf("load global table %q from topic %s: %w", s.Name, s.Changelog, err)
			}
		}
	}
	return nil
}
