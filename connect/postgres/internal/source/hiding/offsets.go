package hiding

import (
	"encoding/json"
	"fmt"

	"odradek/connect"
)

// partitionField has the OID in the source partition of a table's history.
const partitionField = "hidden_table"

// state is the stored form of a table.
type state struct {
	Database string `json:"database"`
	Table    table  `json:"table"`
}

// Load returns the registry in a connector's offsets. database identifies the server and its
// database, outside which an OID means nothing.
func Load(rules Rules, database string, offsets []connect.SourceOffset) (*Registry, error) {
	r := &Registry{rules: rules, database: database, dirty: true,
		tables: map[uint32]*table{}, stored: map[uint32]string{}}
	for _, o := range offsets {
		oid, found := o.Partition[partitionField].(int64)
		if !found || o.Offset == nil {
			continue
		}
		text, _ := o.Offset["state"].(string)
		var s state
		if err := json.Unmarshal([]byte(text), &s); err != nil {
			return nil, fmt.Errorf(`the "state" of %s %d is invalid: %w`, partitionField, oid, err)
		}
		r.stored[uint32(oid)] = text
		if s.Database == database && len(rules.Entries) > 0 {
			r.tables[uint32(oid)] = &s.Table
		}
	}
	return r, nil
}

// Owns reports whether an offset belongs to a registry.
func Owns(o connect.SourceOffset) bool {
	_, found := o.Partition[partitionField].(int64)
	return found
}

// Offsets returns the offsets that have changed since its last call.
func (r *Registry) Offsets() (offsets []connect.SourceOffset) {
	if !r.dirty {
		return nil
	}
	add := func(oid uint32, offset map[string]any) {
		partition := map[string]any{partitionField: int64(oid)}
		offsets = append(offsets, connect.SourceOffset{Partition: partition, Offset: offset})
	}
	states := map[uint32]string{}
	for oid, t := range r.tables {
		if len(t.Aliases) == 0 {
			continue
		}
		text, _ := json.Marshal(state{r.database, *t}) // cannot fail for these types
		states[oid] = string(text)
		if states[oid] != r.stored[oid] {
			add(oid, map[string]any{"state": states[oid]})
		}
	}
	for oid := range r.stored {
		if states[oid] == "" {
			add(oid, nil)
		}
	}
	r.stored = states
	r.dirty = false
	return offsets
}
