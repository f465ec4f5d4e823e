package confluent

import (
	"context"
	"errors"
	"fmt"
	"slices"

	"odradek/connect/internal/convert/mapping"
	"odradek/internal/schema"
	"odradek/internal/schema/client"
	"odradek/internal/schema/formats"
	"odradek/internal/schema/serde"
)

// keepNumbers gives a new writer's fields the numbers that they have in the subject. A definition
// that is already registered stays as it is.
func (c *converter) keepNumbers(ctx context.Context, w *writer) error {
	if w.unnumbered == nil {
		return nil
	}
	_, err := c.registry.Lookup(ctx, w.Subject, w.Definition, w.Normalize)
	if errors.Is(err, schema.ErrNotFound) {
		var earlier []schema.Message
		if earlier, err = c.earlierMessages(ctx, w); err == nil {
			w.Text, err = c.format.(mapping.Numbered).Redefine(w.unnumbered, earlier)
		}
	}
	if err == nil {
		w.unnumbered = nil
	}
	return err
}

// earlierMessages returns the versions of a writer's message: the live ones, newest first, and then
// the soft-deleted ones.
func (c *converter) earlierMessages(ctx context.Context, w *writer) ([]schema.Message, error) {
	versions, err := c.registry.History(ctx, w.Subject, true)
	if err != nil && client.Code(err) != client.CodeNoSubject {
		return nil, err
	}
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
