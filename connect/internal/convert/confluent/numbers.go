package confluent

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"slices"

	"odradek/connect/data"
	"odradek/connect/internal/convert"
	"odradek/connect/internal/convert/mapping"
	"odradek/schema"
	"odradek/schema/client"
	"odradek/schema/formats"
	"odradek/schema/serde"
)

// This file has what only a mapping.Numbered format needs.

// numbering is the part of a writer for such a format.
type numbering struct {
	records *data.Schema // nil if the schema is selected, or of another format
	settled bool         // keepNumbers has adapted the definition
	// numberedAfter is the subject's highest version when the numbers were chosen, if they were.
	numberedAfter *int
	nullFlags     bool
	// flagged has the writers for records with a null list. Schemas with the same text can differ in
	// which lists are optional.
	flagged []*writer
}

// UseTail implements convert.Remote.
func (c *converter) UseTail(tail convert.Tail) { c.tail = tail }

// withNullFlags returns the writer for the records that have a null list. The others keep their
// schema, so that the bytes of a record do not depend on those before it.
func (c *converter) withNullFlags(w *writer, s *data.Schema) *writer {
	for _, flagged := range w.flagged {
		if flagged.records.Equal(s) {
			return flagged
		}
	}
	flagged := &writer{Writer: w.Writer, topic: w.topic, name: w.name,
		numbering: numbering{records: s, nullFlags: true}}
	flagged.Submit = c.submitter(flagged)
	w.flagged = append(w.flagged, flagged)
	return flagged
}

// keepNumbers gives a new writer's fields the numbers that they have in the subject. A definition
// that is already registered stays as it is.
func (c *converter) keepNumbers(ctx context.Context, w *writer) (err error) {
	if w.records == nil || w.settled {
		return nil
	}
	w.numberedAfter = nil
	w.settled, err = c.findRegistered(ctx, w, nil)
	if w.settled || err != nil {
		return err
	}
	versions, err := c.registry.History(ctx, w.Subject, true)
	if err != nil && client.Code(err) != client.CodeNoSubject {
		return err
	}
	w.numberedAfter = new(0)
	for _, v := range versions {
		*w.numberedAfter = max(*w.numberedAfter, v.Version.Version)
	}
	earlier, err := c.earlierMessages(ctx, w, versions)
	if err == nil && len(earlier) > 0 {
		w.settled, err = c.findRegistered(ctx, w, earlier)
	}
	if w.settled || err != nil {
		return err
	}
	if !w.Register {
		return fmt.Errorf("%w: the subject lacks the records' schema", schema.ErrNotFound)
	}
	w.settled, err = c.continueBare(ctx, w, versions, earlier)
	if w.settled || err != nil {
		return err
	}
	if err := c.checkVersions(w, versions); err != nil {
		return err
	}
	written, err := c.writtenMessages(ctx, w, versions)
	if err != nil {
		return err
	}
	w.Text, err = c.format.(mapping.Numbered).Redefine(
		w.records, mapping.Variant{NullFlags: w.nullFlags}, append(earlier, written...))
	w.settled = err == nil
	return err
}

// findRegistered gives a writer a definition that its subject has, if there is one. A bare one
// suffices for a key, which must keep its ID, and for a writer that cannot register another.
func (c *converter) findRegistered(
	ctx context.Context, w *writer, earlier []schema.Message,
) (found bool, err error) {
	bare := []bool{false}
	if c.role.Key {
		bare = []bool{true, false}
	} else if !w.Register {
		bare = []bool{false, true}
	}
	for _, isBare := range bare {
		variant := mapping.Variant{Bare: isBare, NullFlags: w.nullFlags}
		w.Text, err = c.format.(mapping.Numbered).Redefine(w.records, variant, earlier)
		if err != nil {
			return false, err
		}
		_, err = c.registry.Lookup(ctx, w.Subject, w.Definition, w.Normalize)
		if !errors.Is(err, schema.ErrNotFound) {
			return err == nil, err
		}
	}
	return false, nil
}

// earlierMessages returns the versions of a writer's message: the live ones, newest first, and then
// the soft-deleted ones.
func (c *converter) earlierMessages(
	ctx context.Context, w *writer, versions []client.Revision,
) ([]schema.Message, error) {
	var live, deleted []schema.Message
	for _, v := range slices.Backward(versions) {
		if v.Format() != c.kind {
			continue
		}
		source, err := serde.Source(ctx, c.registry, v.Subject, v.Definition)
		var parsed schema.Schema
		if err == nil {
			parsed, err = formats.Parse(source)
		}
		if err != nil {
			return nil, fmt.Errorf("read the field numbers of version %d: %w", v.Version.Version, err)
		}
		switch message, err := parsed.Message(w.name); {
		case err != nil: // a version for another type of record
		case v.Deleted:
			deleted = append(deleted, message)
		default:
			live = append(live, message)
		}
	}
	return append(live, deleted...), nil
}

// writtenMessages returns the versions of a writer's message that its topic's newest records have.
// It fails if the registry has lost one, because the subject then does not show which numbers are
// taken. This protects a source that has no versionsNote yet.
func (c *converter) writtenMessages(
	ctx context.Context, w *writer, versions []client.Revision,
) (written []schema.Message, _ error) {
	if c.tail == nil || c.config.Bool(ignoreLost) {
		return nil, nil
	}
	records, err := c.tail(w.topic, c.role.Key, nil)
	switch {
	case errors.Is(err, convert.ErrUnreadable) && len(versions) > 0:
		return nil, nil
	case errors.Is(err, convert.ErrUnreadable):
		return nil, fmt.Errorf("the registry may have lost the subject, and %w; import the "+
			"registry's backup, grant Read on the topic, or set the converter's %s=true", err, ignoreLost)
	case err != nil:
		return nil, err
	}
	uncached := serde.New(c.registry, serde.Options{}) // the converter's cache outlasts a loss
	for _, raw := range records {
		payload, err := uncached.Open(ctx, w.Subject, raw, nil)
		inSubject := func(v client.Revision) bool { return v.ID == payload.ID }
		switch {
		case schema.Outage(err):
			return nil, err
		case errors.Is(err, schema.ErrNotFound):
			return nil, c.lostSchema(w, err.Error())
		case err != nil, slices.ContainsFunc(versions, inSubject):
		case payload.Format() == c.kind && payload.Message.Name() == w.name:
			written = append(written, payload.Message)
		case c.strategy == topicStrategy && len(versions) == 0:
			return nil, c.lostSchema(w, fmt.Sprintf("schema %d is of another subject", payload.ID))
		}
	}
	return written, nil
}

// forKeys returns a binding that gives a source's keys the bytes of the equal ones in its topic.
func (c *converter) forKeys(b *binding, topic string) *binding {
	format, numbered := c.format.(mapping.Numbered)
	isSourceKey := c.role.Key && c.tail != nil
	if !numbered || !isSourceKey || b.err != nil {
		return b
	}
	prefix := serde.AppendPrefix(nil, b.entry.ID, b.message)
	own := *b
	own.Codec = format.ForKeys(b.Codec, topic, func(wanted func([]byte) bool) error {
		_, err := c.tail(topic, true, func(key []byte) bool {
			payload, ok := bytes.CutPrefix(key, prefix)
			return ok && wanted(payload)
		})
		return err
	})
	return &own
}

// resolution is a codec for the payloads of one version, with the names of another.
type resolution struct {
	mapping.Codec
	reader *binding
	err    error
}

// resolve returns the codec whose values can be projected onto the reader by their names.
func (c *converter) resolve(b, reader *binding) (mapping.Codec, error) {
	format, numbered := c.format.(mapping.Numbered)
	if !numbered || b == reader {
		return b.Codec, nil
	}
	if b.resolved.reader != reader {
		codec, err := format.Resolve(b.message, reader.message)
		if err != nil {
			err = fmt.Errorf("convert schema %d to schema %d: %w", b.entry.ID, reader.entry.ID, err)
		}
		b.resolved = resolution{codec, reader, err}
	}
	return b.resolved.Codec, b.resolved.err
}
