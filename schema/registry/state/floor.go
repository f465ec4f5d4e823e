package state

import "math"

// Floor is the highest ID that a context has ever had. New IDs are above it.
type Floor struct {
	Context string
	ID      int
}

// Record returns the record that keeps the floor when the schemas are deleted and compacted away.
func (f Floor) Record() Record {
	return key{Type: keyNoop, Subject: floorPrefix + f.Context}.record(floorValue{f.ID})
}

// Floors returns the floor of each context that has had an ID.
func (s *State) Floors() (floors []Floor) {
	s.highest.scan(func(context string, id int) bool {
		if id > 0 {
			floors = append(floors, Floor{context, id})
		}
		return true
	})
	return floors
}

// HighestID returns a context's floor.
func (s *State) HighestID(context string) int {
	id, _ := s.highest.get(context)
	return max(id, s.restored.Floor)
}

// Unrecorded returns the records that s lacks in order to keep the floors.
func (s *State) Unrecorded(floors []Floor) (records []Record) {
	for _, f := range floors {
		if recorded, _ := s.floors.get(f.Context); f.ID > recorded {
			records = append(records, f.Record())
		}
	}
	return records
}

// Reserve returns the records that keep new IDs of a scope's context above id. It is for an import
// from a registry whose highest IDs were deleted permanently.
func (s *State) Reserve(scope string, id int) ([]Record, error) {
	if id > math.MaxInt32 || s.effectiveMode(canonical(scope)) != Import {
		return nil, Errorf(CodeNotPermitted, "highestId requires the mode IMPORT and a 32-bit ID")
	}
	return s.Unrecorded([]Floor{{contextOf(scope), id}}), nil
}

func (s *State) reserve(context string, id int) {
	if highest, known := s.highest.get(context); !known || id > highest {
		s.highest.set(context, id)
	}
}
