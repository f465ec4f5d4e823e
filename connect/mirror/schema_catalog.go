package mirror

import (
	"encoding/json"
	"fmt"
	"slices"

	"odradek/schema"
	"odradek/schema/serde"
)

// schemaCatalog indexes the records of a schema registry's topic, so that a mirror can compare what
// an ID or a version means in two clusters. It parses no schema. The zero value is empty.
type schemaCatalog struct {
	versions []*schemaVersion
	// byPlace also has permanently deleted versions, and a nil entry for a tombstone alone.
	byPlace   map[versionKey][]*schemaVersion
	byID      map[int][]*schemaVersion
	highestID int
}

type versionKey struct {
	Subject string
	Version int
}

type schemaVersion struct {
	versionKey
	id         int
	context    string
	definition schema.Definition
	text       serde.Fingerprint // without the imports
	copied     bool
	removed    bool
}

// Apply adds the next record of the topic, unless it is malformed or about no version. copied
// exempts the version from Conflict.
func (c *schemaCatalog) Apply(key, value []byte, copied bool) {
	var k struct {
		Keytype string
		versionKey
	}
	if json.Unmarshal(key, &k) != nil || k.Keytype != "SCHEMA" {
		return
	}
	if c.byID == nil {
		c.byID = map[int][]*schemaVersion{}
		c.byPlace = map[versionKey][]*schemaVersion{}
	}
	history := c.byPlace[k.versionKey]
	if len(value) == 0 {
		for _, v := range history {
			v.removed = true
		}
		c.byPlace[k.versionKey] = history
		return
	}
	var stored schema.Version
	if json.Unmarshal(value, &stored) != nil {
		return
	}
	v := &schemaVersion{versionKey: k.versionKey, id: stored.ID, definition: stored.Definition,
		copied: copied,
		text:   serde.FingerprintOf(schema.Source{Type: stored.Format(), Text: stored.Text})}
	v.context, _ = schema.SplitSubject(k.Subject)
	c.versions = append(c.versions, v)
	c.byPlace[k.versionKey] = append(history, v)
	c.byID[v.id] = append(c.byID[v.id], v)
	c.highestID = max(c.highestID, v.id)
}

// HasLost reports whether no context has an ID, although the registry has assigned or passed it.
func (c *schemaCatalog) HasLost(id int) bool {
	return id <= c.highestID &&
		!slices.ContainsFunc(c.byID[id], func(v *schemaVersion) bool { return !v.removed })
}

// Find returns the schema that an ID has for an unqualified subject. That is the default context's,
// unless the subject has the ID only in another context.
func (c *schemaCatalog) Find(subject string, id int) (_ schema.Source, found bool) {
	return c.find(subject, id, false)
}

// FindDeleted is Find for the permanently deleted versions that compaction has not removed yet.
func (c *schemaCatalog) FindDeleted(subject string, id int) (_ schema.Source, found bool) {
	return c.find(subject, id, true)
}

func (c *schemaCatalog) find(subject string, id int, removed bool) (_ schema.Source, found bool) {
	var best *schemaVersion
	bestRank := 0
	for _, v := range c.byID[id] {
		rank := 0
		if v.context == schema.DefaultContext {
			rank++
		}
		if _, name := schema.SplitSubject(v.Subject); name == subject {
			rank += 2
		}
		if rank > bestRank && v.removed == removed {
			best, bestRank = v, rank
		}
	}
	if best == nil {
		return schema.Source{}, false
	}
	source, err := schema.Resolve(best.Subject, best.definition, c.definition)
	source.Stored = true
	return source, err == nil
}

func (c *schemaCatalog) definition(subject string, number int) (schema.Definition, error) {
	for _, v := range c.byPlace[versionKey{subject, number}] {
		if !v.removed {
			return v.definition, nil
		}
	}
	return schema.Definition{}, schema.ErrNotFound
}

// Conflict returns an error if the records of source would replace or delete a version of c, or
// give its ID to another schema.
func (c *schemaCatalog) Conflict(source *schemaCatalog) error {
	for _, own := range c.versions {
		if own.copied || own.removed {
			continue
		}
		history, taken := source.byPlace[own.versionKey]
		if slices.ContainsFunc(history, own.equals) {
			continue
		}
		if taken {
			return fmt.Errorf("version %d of subject %s differs", own.Version, own.Subject)
		}
		for _, other := range source.byID[own.id] {
			if other.context == own.context && !own.equals(other) {
				return fmt.Errorf("ID %d of subject %s has another schema", own.id, own.Subject)
			}
		}
	}
	return nil
}

func (v *schemaVersion) equals(other *schemaVersion) bool {
	return v.id == other.id && v.text == other.text &&
		slices.Equal(v.definition.References, other.definition.References)
}
