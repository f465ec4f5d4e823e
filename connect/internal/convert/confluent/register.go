package confluent

import (
	"context"
	"fmt"

	"odradek/schema"
	"odradek/schema/client"
	"odradek/schema/serde"
)

// registrationsMax bounds the attempts for one record.
const registrationsMax = 8

// lookUpOwn finds the schema that the records define. If another source has added a version
// meanwhile, it numbers the fields again, since both may have taken the same number.
func (c *converter) lookUpOwn(
	ctx context.Context, w *writer, l *lookups,
) (entry *serde.Entry, err error) {
	for range registrationsMax {
		if err = c.keepNumbers(ctx, w); err == nil {
			entry, err = l.ByWriter(ctx, &w.Writer)
		}
		if !isOvertaken(err) {
			return entry, err
		}
		w.settled = false
		l.Expire()
	}
	return nil, fmt.Errorf("%w: other clients keep adding versions", schema.ErrUnavailable)
}

func isOvertaken(err error) bool { return err != nil && client.Code(err) == client.CodeOvertaken }

// submitter returns the serde.Writer.Submit of a writer.
func (c *converter) submitter(w *writer) func(context.Context, schema.Definition) (int, error) {
	return func(ctx context.Context, d schema.Definition) (int, error) {
		if c.role.Key {
			if err := c.checkKey(ctx, w, d); err != nil {
				return 0, err
			}
		}
		if w.numberedAfter == nil {
			return c.registry.Register(ctx, w.Subject, d, w.Normalize)
		}
		return c.registry.RegisterAfter(ctx, w.Subject, d, w.Normalize, *w.numberedAfter)
	}
}
