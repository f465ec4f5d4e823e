package confluent

import (
	"context"
	"errors"
	"slices"
	"strings"

	"odradek/connect/internal/convert/mapping"
	"odradek/schema"
	"odradek/schema/client"
	"odradek/schema/formats"
	"odradek/schema/serde"
)

// continueBare gives a writer its definition if the subject has had no annotations, and has the
// writer's schema without them. Such a writer has worked before, so it adds them only if it can.
func (c *converter) continueBare(
	ctx context.Context, w *writer, versions []client.Revision, earlier []schema.Message,
) (settled bool, _ error) {
	format := c.format.(mapping.Numbered)
	if len(earlier) == 0 || slices.ContainsFunc(earlier, format.IsAnnotated) {
		return false, nil
	}
	i, err := c.findBare(w, versions, earlier)
	if i < 0 || err != nil {
		return false, err
	}
	if c.role.Key { // the version is soft-deleted, and gets its ID again
		return true, nil
	}
	annotated := w.Writer
	annotated.Text, err = format.Redefine(w.records, mapping.Variant{NullFlags: w.nullFlags}, earlier)
	if err != nil {
		return false, err
	}
	// Sinks can depend on a later version being the latest. Only a unit of time is more important.
	hasLater := slices.ContainsFunc(versions[i+1:], func(v client.Revision) bool { return !v.Deleted })
	if hasLater && !strings.Contains(annotated.Text, mapping.DebeziumTime) {
		return true, nil
	}
	_, err = serde.New(c.registry, serde.Options{}).ByWriter(ctx, &annotated)
	if errors.Is(err, schema.ErrRejected) && !isOvertaken(err) {
		return true, nil // the subject's mode or compatibility level forbids it
	}
	w.Text = annotated.Text
	return err == nil, err
}

// findBare gives a writer a bare definition, and returns the index of its version, or -1.
func (c *converter) findBare(
	w *writer, versions []client.Revision, earlier []schema.Message,
) (_ int, err error) {
	variant := mapping.Variant{Bare: true, NullFlags: w.nullFlags}
	for _, history := range [][]schema.Message{earlier, nil} {
		w.Text, err = c.format.(mapping.Numbered).Redefine(w.records, variant, history)
		if err != nil {
			return -1, err
		}
		own := c.normalize(w.Text)
		for i, v := range slices.Backward(versions) {
			if c.normalize(v.Text) == own {
				return i, nil
			}
		}
	}
	return -1, nil
}

// normalize returns a text unchanged if it has references or another format.
func (c *converter) normalize(text string) string {
	parsed, err := formats.Parse(schema.Source{Type: c.kind, Text: text})
	if err != nil {
		return text
	}
	return parsed.Normalized()
}
