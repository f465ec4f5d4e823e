package state

import (
	"iter"
	"slices"

	"odradek/schema"
	"odradek/schema/contract"
)

// For a text without metadata and rules, Odradek 0.4 found the newest version, even if an older one
// had none either. Its clients have written keys with that ID.

// NoteUpgrade returns the record of the IDs that Odradek 0.4 has served, unless the state has it.
// It must precede the floors that a later release records.
func (s *State) NoteUpgrade() []Record {
	if s.formerFloors != nil {
		return nil
	}
	floors := map[string]int{}
	s.floors.scan(func(context string, id int) bool {
		floors[context] = id
		return true
	})
	return []Record{key{Type: keyNoop, Subject: formerSubject}.record(floors)}
}

// formerFloor returns the highest ID of a context that Odradek 0.4 has served.
func (s *State) formerFloor(context string) int {
	if s.formerFloors != nil {
		return s.formerFloors[context]
	}
	id, _ := s.floors.get(context)
	return id
}

// formerMatch returns the version that Odradek 0.4 finds for a request, if 0.4 has also stored its
// metadata or rules, and it has the rules that the candidate has inherited. With keepsID, it is
// enough that 0.4 has served any version of the schema with metadata or rules.
func (s *State) formerMatch(
	c *candidate, request schema.Definition, versions iter.Seq[*entry], keepsID bool,
) *entry {
	plain := request.Metadata == nil && request.RuleSet == nil
	selects := func(e *entry) bool { return plain || sameAnnotations(request, e.Definition) }
	isFormer := func(e *entry) bool {
		served := keepsID && e.terms != contract.Terms{} && e.id <= s.formerFloor(e.context)
		return (served || e.hasFormerGUID()) && selects(e)
	}
	if !slices.ContainsFunc(slices.Collect(versions), isFormer) {
		return nil
	}
	if former, _ := s.match(c, versions, isFormer); former == nil {
		return nil // the caller's own match returns any error
	}
	e, _ := s.match(c, versions, selects)
	sameRules := c.RuleSet == nil || e.terms.SameRules(contract.Of(c.Definition))
	if keepsID || (isFormer(e) && sameRules) {
		return e
	}
	return nil
}

func (e *entry) hasFormerGUID() bool { return e.guid != e.sum && e.guid == e.jsonSum }
