package serde

import (
	"context"
	"errors"
	"fmt"

	"odradek/schema"
	"odradek/schema/contract"
)

// Writer is a schema that a program writes with. The cache identifies it by its pointer.
type Writer struct {
	Subject string
	// The schema is the Definition if that has a text, or else the Version if that is not 0, or else
	// the one with the ID.
	schema.Definition
	Version, ID int
	// Register adds the Definition to the subject if necessary. Otherwise it must be there already.
	Register  bool
	Normalize bool
	// Submit, if set, replaces the registry's Register.
	Submit func(context.Context, schema.Definition) (id int, err error)
	// IgnoreRules skips the check of the rules.
	IgnoreRules bool
}

// ByWriter returns the registered form of a writer's schema. Do not modify w afterwards.
//
// It fails with contract.ErrRule if that schema or the subject's latest version has a rule that
// transforms written values, because the writer would publish what the rule hides.
func (s *Serde) ByWriter(ctx context.Context, w *Writer) (*Entry, error) {
	return s.get(ctx, key{subject: w.Subject, writer: w}, func() (schema.Version, error) {
		if w.IgnoreRules {
			return s.fetch(ctx, w)
		}
		return s.fetchChecked(ctx, w)
	})
}

func (s *Serde) fetch(ctx context.Context, w *Writer) (schema.Version, error) {
	switch {
	case w.Text != "" && w.Register && w.Submit != nil:
		id, err := w.Submit(ctx, w.Definition)
		return schema.Version{Subject: w.Subject, ID: id, Definition: w.Definition}, err
	case w.Text != "" && w.Register:
		id, err := s.registry.Register(ctx, w.Subject, w.Definition, w.Normalize)
		return schema.Version{Subject: w.Subject, ID: id, Definition: w.Definition}, err
	case w.Text != "":
		return s.registry.Lookup(ctx, w.Subject, w.Definition, w.Normalize)
	case w.Version != 0:
		return s.registry.ByVersion(ctx, w.Subject, w.Version)
	}
	v, err := s.registry.ByID(ctx, w.Subject, w.ID)
	if err != nil {
		return v, fmt.Errorf("schema %d: %w", w.ID, err)
	}
	return v, nil
}

// fetchChecked checks the latest version first, so that a rejected writer adds no version.
func (s *Serde) fetchChecked(ctx context.Context, w *Writer) (v schema.Version, err error) {
	var latest schema.Version
	if w.Version != schema.Latest {
		latest, err = s.registry.ByVersion(ctx, w.Subject, schema.Latest)
		if err != nil && !errors.Is(err, schema.ErrNotFound) {
			return v, err
		}
		if err := contract.CheckWrite(latest); err != nil {
			return v, err
		}
	}
	v, err = s.fetch(ctx, w)
	if err != nil {
		return v, err
	}
	stored := v
	if w.Register && v.ID != latest.ID { // the registry may have added rules
		stored, err = s.registry.ByID(ctx, w.Subject, v.ID)
		if errors.Is(err, schema.ErrNotFound) { // another product's instance can lag
			err = fmt.Errorf("%w: it does not serve the new ID %d yet", schema.ErrUnavailable, v.ID)
		}
		if err != nil {
			return v, err
		}
	}
	return v, contract.CheckWrite(stored)
}
