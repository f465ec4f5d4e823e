package state

import (
	"encoding/json"
	"fmt"
	"slices"
	"strings"

	"odradek/schema/contract"
	"odradek/schema/formats"
)

// reservedProperty lists the names that no field may have, with commas between them.
const reservedProperty = "confluent:reserved"

// inherit gives a candidate the metadata and the rules that a new version would have. Each is the
// request's, or else the latest version's, between the config's default and override. It returns
// their terms, with a version number only if the request has one.
func (s *State) inherit(c *candidate) contract.Terms {
	numbered := contract.Of(c.Definition).Numbered()
	if latest := first(s.newestFirst(c.subject, false)); latest != nil {
		if c.Metadata == nil {
			c.Metadata = latest.Metadata
		}
		if c.RuleSet == nil {
			c.RuleSet = latest.RuleSet
		}
	}
	c.Metadata = contract.Merge(s.layer(c.subject, fieldDefaultMetadata), c.Metadata)
	c.Metadata = contract.Merge(c.Metadata, s.layer(c.subject, fieldOverrideMetadata))
	c.RuleSet = contract.Merge(s.layer(c.subject, fieldDefaultRules), c.RuleSet)
	c.RuleSet = contract.Merge(c.RuleSet, s.layer(c.subject, fieldOverrideRules))
	if numbered {
		return contract.Of(c.Definition)
	}
	return contract.Of(c.Definition).Unnumbered()
}

// layer returns a default or an override of the config. An empty one only hides an outer scope's.
func (s *State) layer(subject, field string) json.RawMessage {
	value := s.nearest(subject, field)[field]
	if string(value) == "{}" {
		return nil
	}
	return value
}

func (s *State) hasLayers(subject string) bool {
	fields := []string{
		fieldDefaultMetadata, fieldOverrideMetadata, fieldDefaultRules, fieldOverrideRules,
	}
	return slices.ContainsFunc(fields, func(f string) bool { return s.layer(subject, f) != nil })
}

// sameGroup reports whether a candidate must be compatible with a version. The config can name a
// property whose values divide the subject into groups. An encrypted value can be any of them.
func (s *State) sameGroup(c *candidate, e *entry) bool {
	name := s.nearest(c.subject, fieldGroup).text(fieldGroup)
	return name == "" || slices.Contains(contract.Withheld(e.Metadata), name) ||
		contract.Property(c.Metadata, name) == contract.Property(e.Metadata, name)
}

// reservationFaults returns the reserved names that a parsed candidate uses or releases.
func (s *State) reservationFaults(c *candidate) (messages []string) {
	if !s.enabled(c.subject, fieldValidateFields, false) {
		return nil
	}
	reserved := reservedNames(c.Metadata)
	for _, name := range formats.Fields(c.parsed) {
		if _, found := slices.BinarySearch(reserved, name); found {
			messages = append(messages,
				fmt.Sprintf("the field %q is listed in %s; rename it", name, reservedProperty))
		}
	}
	latest := first(s.newestFirst(c.subject, false))
	if latest == nil {
		return messages
	}
	for _, name := range reservedNames(latest.Metadata) {
		if _, found := slices.BinarySearch(reserved, name); !found {
			messages = append(messages, fmt.Sprintf("version %d lists %q in %s; keep it there",
				latest.version, name, reservedProperty))
		}
	}
	return messages
}

func reservedNames(metadata json.RawMessage) (sorted []string) {
	for name := range strings.SplitSeq(contract.Property(metadata, reservedProperty), ",") {
		if trimmed := strings.TrimSpace(name); trimmed != "" {
			sorted = append(sorted, trimmed)
		}
	}
	slices.Sort(sorted)
	return sorted
}
