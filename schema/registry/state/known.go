package state

import (
	"slices"
	"strings"

	"odradek/schema/contract"
)

// A known schema becomes a new version, with another ID, if it would inherit other metadata or
// rules. That is right for values. The ID of a key is a part of its bytes, so another one would
// move the key to another partition, and hide it from compaction.

// isKey reports whether the schema is that of a topic's keys, or a file that those can import.
// Serializers register such files, and execute none of their rules.
func (c *candidate) isKey() bool {
	return strings.HasSuffix(c.subject, "-key") || strings.HasSuffix(c.subject, ".proto")
}

// isValue reports whether the schema is that of a topic's values. A subject with the name of a
// record can be for keys, values or both.
func (c *candidate) isValue() bool { return strings.HasSuffix(c.subject, "-value") }

// registered returns the live version that makes a registration unnecessary, or nil. The version is
// that of the Registration. Except in an import, it leaves the candidate with what it inherits.
//
// Producers with auto.register.schemas=false only look a schema up, so they avoid the error about
// keys and keep the ID.
func (s *State) registered(c *candidate, version int) (*entry, error) {
	request := c.Definition
	mode := s.effectiveMode(c.subject)
	inherited := contract.Of(request)
	if mode != Import {
		inherited = s.inherit(c)
	}
	versions := s.newestFirst(c.subject, false)
	if e, err := s.find(c.subject, version, false); err == nil {
		versions = slices.Values([]*entry{e})
	}
	find := func(keepsID bool) (*entry, error) {
		if e := s.formerMatch(c, request, versions, keepsID); e != nil {
			return e, nil
		}
		return s.match(c, versions, s.filters(c.subject, contract.Of(request), inherited, keepsID)...)
	}
	if mode != ReadWrite || c.isKey() {
		return find(true)
	}
	asValue, err := find(false)
	if c.isValue() || version != 0 {
		return asValue, err
	}
	asKey, _ := find(true) // any error is the same
	switch {
	case asKey == nil || asKey == asValue:
		return asValue, err
	case !contract.AddsRule(asKey.Definition, c.Definition):
		return asKey, nil
	case asValue != nil && asValue.version > asKey.version:
		return asValue, nil // it was added on purpose
	}
	return nil, Errorf(CodeNotPermitted, "the schema has ID %d in subject %q, and needs another ID "+
		"to inherit the subject's rules, which would move keys with this schema to other "+
		"partitions; to accept that, register it once with \"version\": %d in the request; to "+
		"keep the ID without the rules, set the subject's mode to READONLY",
		asKey.id, c.subject, s.newEntry(c, c.Text).version)
}

// filters returns those of a registration, in the order of preference.
func (s *State) filters(subject string, sent, inherited contract.Terms, keepsID bool) []filter {
	filters := []filter{selectedBy(inherited)}
	switch {
	case !s.hasLayers(subject):
		filters = slices.Insert(filters, 0, selectedBy(sent))
	case keepsID: // if both exist, Confluent's registry has given clients the inheriting version
		filters = append(filters, selectedBy(sent))
	}
	// A serializer sends only the text. It must not add a version that merely lacks the rules.
	var none contract.Terms
	if sent == none && (inherited == none || keepsID) {
		filters = append(filters, anyVersion)
	}
	return filters
}
