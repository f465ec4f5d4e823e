package source

import (
	"encoding/json"
	"fmt"

	"odradek/connect"
)

// historyField has the OID in the source partition of a table's history.
const historyField = "hidden_table"

// storedHistory is the stored form of a tableHistory. Because it is in the offsets, masks and
// exclude lists also cover changes that are made while the connector is down.
type storedHistory struct {
	Database string       `json:"database"`
	Table    tableHistory `json:"table"`
}

// loadHiding returns the registry in a connector's offsets. database identifies the server and its
// database, outside which an OID means nothing.
func loadHiding(
	rules hidingRules, database string, offsets []connect.SourceOffset,
) (*hidingRegistry, error) {
	r := &hidingRegistry{rules: rules, database: database, dirty: true,
		tables: map[uint32]*tableHistory{}, stored: map[uint32]string{}}
	for _, o := range offsets {
		oid, found := o.Partition[historyField].(int64)
		if !found || o.Offset == nil {
			continue
		}
		text, _ := o.Offset["state"].(string)
		var s storedHistory
		if err := json.Unmarshal([]byte(text), &s); err != nil {
			return nil, fmt.Errorf(`the "state" of %s %d is invalid: %w`, historyField, oid, err)
		}
		r.stored[uint32(oid)] = text
		if s.Database == database && len(rules.Entries) > 0 {
			r.tables[uint32(oid)] = &s.Table
		}
	}
	return r, nil
}

// isHidingOffset reports whether an offset belongs to a hidingRegistry.
func isHidingOffset(o connect.SourceOffset) bool {
	_, found := o.Partition[historyField].(int64)
	return found
}

// Offsets returns the offsets that have changed since its last call.
func (r *hidingRegistry) Offsets() (offsets []connect.SourceOffset) {
	if !r.dirty {
		return nil
	}
	add := func(oid uint32, offset map[string]any) {
		partition := map[string]any{historyField: int64(oid)}
		offsets = append(offsets, connect.SourceOffset{Partition: partition, Offset: offset})
	}
	states := map[uint32]string{}
	for oid, t := range r.tables {
		if len(t.Aliases) == 0 {
			continue
		}
		text, _ := json.Marshal(storedHistory{r.database, *t}) // cannot fail for these types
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
