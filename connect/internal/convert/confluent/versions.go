package confluent

import (
	"context"
	"errors"
	"fmt"
	"slices"

	"odradek/connect/internal/convert"
	"odradek/schema"
	"odradek/schema/client"
)

// A source remembers the versions of a subject if their loss would change its records: a key would
// get another ID and so another partition, and a new Protobuf field the number of an old one.

// UseMemory implements convert.Remote.
func (c *converter) UseMemory(memory *convert.Memory) { c.memory = memory }

// isNew reports whether a topic has never had a key or value of the converter's role. Its notes are
// then about a deleted topic.
func (c *converter) isNew(topic string) (bool, error) {
	if c.tail == nil || c.written[topic] { // such records may not be committed yet
		return false, nil
	}
	found, err := c.tail(topic, c.role.Key, func([]byte) bool { return true })
	if schema.Outage(err) {
		return false, err
	}
	return err == nil && len(found) == 0, nil
}

// versionsNote names the note with the IDs that a writer's subject has given to the source. For a
// mapping.Numbered format, it has those of all versions.
func versionsNote(w *writer) string { return "versions/" + w.Subject }

// rememberVersions updates that note when a writer gets an ID that it lacks.
func (c *converter) rememberVersions(ctx context.Context, w *writer, id int) error {
	if !w.Register || (w.records == nil && !c.role.Key) || c.role.Sink {
		return nil
	}
	var ids []int
	c.memory.Load(versionsNote(w), &ids)
	if slices.Contains(ids, id) {
		return nil
	}
	ids = append(ids, id)
	if w.records != nil {
		versions, err := c.registry.History(ctx, w.Subject, true)
		if err != nil && client.Code(err) != client.CodeNoSubject { // an instance can lag
			return err
		}
		for _, v := range versions {
			ids = append(ids, v.ID)
		}
	}
	slices.Sort(ids)
	c.memory.Store(versionsNote(w), slices.Compact(ids))
	return nil
}

// checkVersions fails if a subject has lost a version.
func (c *converter) checkVersions(w *writer, versions []client.Revision) error {
	var ids []int
	c.memory.Load(versionsNote(w), &ids)
	isLost := func(id int) bool {
		return !slices.ContainsFunc(versions, func(v client.Revision) bool { return v.ID == id })
	}
	i := slices.IndexFunc(ids, isLost)
	if i < 0 {
		return nil
	}
	if !c.config.Bool(ignoreLost) {
		isNew, err := c.isNew(w.topic)
		if err != nil {
			return err
		}
		if !isNew || c.strategy == recordStrategy { // which shares the subject with other topics
			return c.lostSchema(w, fmt.Sprintf("the subject no longer has schema %d", ids[i]))
		}
	}
	c.memory.Store(versionsNote(w), slices.DeleteFunc(ids, isLost))
	return nil
}

// checkKey fails if registering a definition for the keys of w could replace a lost ID.
func (c *converter) checkKey(ctx context.Context, w *writer, d schema.Definition) error {
	var ids []int
	c.memory.Load(versionsNote(w), &ids)
	if len(ids) == 0 {
		return nil
	}
	v, err := c.registry.Lookup(ctx, w.Subject, d, w.Normalize)
	if err == nil && slices.Contains(ids, v.ID) {
		return nil
	}
	if err != nil && !errors.Is(err, schema.ErrNotFound) {
		return err
	}
	versions, err := c.registry.History(ctx, w.Subject, true)
	if err != nil && client.Code(err) != client.CodeNoSubject {
		return err
	}
	for _, earlier := range versions { // a merged backup restores the ID, but does not select it
		if earlier.Text == v.Text && slices.Contains(ids, earlier.ID) && !c.config.Bool(ignoreLost) {
			return fmt.Errorf("the keys in topic %s have schema %d, which was registered again as %d, so "+
				"tombstones would miss them; delete version %d permanently, or accept that with the "+
				"converter's %s=true", w.topic, earlier.ID, v.ID, v.Version, ignoreLost)
		}
	}
	return c.checkVersions(w, versions)
}

func (c *converter) lostSchema(w *writer, evidence string) error {
	effect := "fields could get the numbers of others, which misleads older generated code"
	if c.role.Key {
		effect = "keys would get another ID, and tombstones would miss the earlier ones"
	}
	return fmt.Errorf("the registry has lost the schema of records in topic %s (%s), so %s; import "+
		"the registry's backup, or accept that with the converter's %s=true",
		w.topic, evidence, effect, ignoreLost)
}
