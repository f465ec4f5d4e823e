package state

import (
	"encoding/json"
	"errors"
	"fmt"
	"math"
	"slices"
	"strings"
)

// Apply applies the next record of the topic. An error explains why the record was skipped, and
// leaves the state usable. Records of unknown types are skipped without an error.
func (s *State) Apply(r Record) error {
	k, seq, err := decodeKey(r.Key)
	if err != nil {
		return err
	} else if k.Type == keyNoop {
		return s.applyNoop(k.Subject, r.Value)
	}
	s.foreign.noteSpelling(k, r)
	if seq >= 0 && len(r.Value) > 0 {
		return s.applySequenced(sequenced{k, seq, r})
	}
	return s.apply(k, r.Value)
}

func (s *State) apply(k key, value []byte) error {
	s.foreign.supersede(k)
	switch deleted := len(value) == 0; {
	case k.Type == keySchema && deleted:
		s.remove(s.get(k.Subject, k.Version))
	case k.Type == keySchema:
		return s.applySchema(k, value)
	case k.Type == keyConfig && deleted:
		s.configs.delete(k.Subject)
	case k.Type == keyConfig:
		return s.applyConfig(k.Subject, value)
	case k.Type == keyMode && deleted:
		s.modes.delete(k.Subject)
	case k.Type == keyMode:
		var v modeValue
		if err := json.Unmarshal(value, &v); err != nil || v.Mode == "" {
			return errors.New("the value has no mode")
		}
		s.modes.set(k.Subject, v.Mode)
	case k.Type == keyDeleteSubject && !deleted:
		return s.applyDeleteSubject(k.Subject, value)
	case k.Type == keyClearSubject && !deleted:
		s.clear(k.Subject)
	}
	return nil
}

func (s *State) applySchema(k key, value []byte) error {
	e, err := s.decodeEntry(k, value)
	if err != nil {
		return err
	}
	switch holder := first(s.withID(e.context, e.id)); {
	case holder == nil:
	case holder.sum == e.sum && holder.guid == e.guid && holder.hasGUID == e.hasGUID &&
		sameSource(holder.Definition, e.Definition) && sameAnnotations(holder.Definition, e.Definition):
		e.content = holder.content
	case !s.equivalent(holder, e):
		s.foreign.conflicts.set(k.String(), conflict{k, e.id})
		if old := s.get(e.subject, e.version); e.deleted && old != nil && old.id == e.id {
			s.insert(old.withDeleted()) // Karapace reprints the text of a version that it deletes
			return nil
		}
		return fmt.Errorf("version %d of subject %q has ID %d, which subject %q has for another schema",
			e.version, e.subject, e.id, holder.subject)
	}
	s.insert(e)
	return nil
}

// decodeEntry also reserves the ID, even if the record is then skipped.
func (s *State) decodeEntry(k key, value []byte) (*entry, error) {
	v, err := decodeSchemaValue(value)
	hasID := v.ID >= 0 && v.ID <= math.MaxInt32
	if hasID {
		s.reserve(contextOf(k.Subject), v.ID)
	}
	if err != nil {
		return nil, fmt.Errorf("invalid value: %w", err)
	} else if !hasID || v.Text == "" || k.Version < 1 || k.Version > math.MaxInt32 {
		return nil, errors.New("the record lacks a valid version, ID or schema")
	}
	c := newContent(k.Subject, v.Definition)
	if stored, ok := parseGUID(v.GUID); ok {
		c.guid, c.hasGUID = stored, true
	}
	return &entry{k.Subject, contextOf(k.Subject), k.Version, v.ID, v.Deleted, c}, nil
}

func (s *State) applyConfig(scope string, value []byte) error {
	var stored Config
	if err := json.Unmarshal(value, &stored); err != nil {
		return fmt.Errorf("invalid value: %w", err)
	}
	s.configs.set(scope, merge(stored))
	return nil
}

func (s *State) applyDeleteSubject(subject string, value []byte) error {
	var v deleteSubjectValue
	if err := json.Unmarshal(value, &v); err != nil {
		return fmt.Errorf("invalid value: %w", err)
	}
	for _, e := range slices.Collect(s.newestFirst(subject, false)) {
		if e.version <= v.Version {
			s.insert(e.withDeleted())
		}
	}
	return nil
}

// clear removes the soft-deleted versions of a scope, as Confluent does when an import begins.
func (s *State) clear(scope string) {
	var cleared []*entry
	s.versions.Scan(func(e *entry) bool {
		if e.deleted && covers(scope, e) && e.context == contextOf(scope) {
			cleared = append(cleared, e)
		}
		return true
	})
	for _, e := range cleared {
		s.remove(e)
	}
}

func (s *State) applyNoop(subject string, value []byte) error {
	context, isFloor := strings.CutPrefix(subject, floorPrefix)
	directory, isOrigin := strings.CutPrefix(subject, originPrefix)
	switch {
	case len(value) == 0:
	case subject == copiedSubject:
		s.foreign.copiedRecorded = true
		return s.acceptCopy()
	case subject == restoredSubject:
		if err := json.Unmarshal(value, &s.restored); err != nil {
			return fmt.Errorf("invalid value: %w", err)
		}
	case subject == formerSubject:
		floors := map[string]int{}
		if err := json.Unmarshal(value, &floors); err != nil {
			return fmt.Errorf("invalid value: %w", err)
		}
		s.formerFloors = floors
	case isOrigin:
		var recorded string
		if err := json.Unmarshal(value, &recorded); err != nil {
			return fmt.Errorf("invalid value: %w", err)
		}
		s.origins.set(directory, recorded)
	case isFloor:
		var v floorValue
		if err := json.Unmarshal(value, &v); err != nil {
			return fmt.Errorf("invalid value: %w", err)
		}
		s.reserve(context, v.ID)
		if floor, _ := s.floors.get(context); v.ID > floor {
			s.floors.set(context, v.ID)
		}
	}
	return nil
}
