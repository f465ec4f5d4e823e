package client

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"slices"
	"strings"

	"odradek/schema"
)

// exportFormat identifies an export and the version of its format.
const exportFormat = "odradek-schemas-1"

// Snapshot is the contents of a registry. Its JSON form is the file of an export.
type Snapshot struct {
	Format string `json:"format"`
	// Scopes has the registry, then its other contexts, then the subjects.
	Scopes   []Scope    `json:"scopes"`
	Versions []Revision `json:"versions"`
	// Missing has the targets of references that the registry no longer had.
	Missing []Place `json:"missing,omitempty"`
}

// Scope has the settings that a subject, a context or the whole registry does not inherit.
type Scope struct {
	Name   string   `json:"scope"`
	Config Settings `json:"config,omitempty"`
	Mode   string   `json:"mode,omitempty"`
	// HighestID is set for a context that has assigned a higher ID than its versions have.
	HighestID int `json:"highestId,omitempty"`
}

// DescribeScope names a scope in a message.
func DescribeScope(scope string) string {
	switch in, name := schema.SplitSubject(scope); {
	case scope == "":
		return "the registry"
	case name == "":
		return "context " + in
	}
	return "subject " + scope
}

// subjectContext returns the scope of a subject's context.
func subjectContext(subject string) string {
	in, _ := schema.SplitSubject(subject)
	return schema.JoinSubject(in, "")
}

// Export reads all versions, including the soft-deleted ones, and their settings.
func Export(ctx context.Context, c *Client) (*Snapshot, error) {
	subjects, err := c.Subjects(ctx, true)
	if err != nil {
		return nil, err
	}
	scopes, err := listScopes(ctx, c, subjects)
	if err != nil {
		return nil, err
	}
	histories, err := Each(subjects, func(subject string) ([]Revision, error) {
		return readHistory(ctx, c, subject)
	})
	if err != nil {
		return nil, err
	}
	s := &Snapshot{Format: exportFormat, Versions: slices.Concat(histories...)}
	s.Scopes, err = Each(scopes, func(name string) (Scope, error) {
		return readScope(ctx, c, name)
	})
	if err != nil {
		return nil, err
	}
	if err := s.readHighestIDs(ctx, c); err != nil {
		return nil, err
	}
	if err := s.settleReferences(ctx, c); err != nil {
		return nil, err
	}
	if _, err := s.index(); err != nil {
		return nil, fmt.Errorf("%w; if the registry is changing, repeat the export", err)
	}
	return s, nil
}

func listScopes(ctx context.Context, c *Client, subjects []string) ([]string, error) {
	scopes, err := c.Contexts(ctx)
	if err != nil {
		return nil, err
	}
	for i, name := range scopes {
		scopes[i] = schema.JoinSubject(name, "")
	}
	configured, err := c.Configured(ctx)
	listed := map[string]bool{}
	return slices.DeleteFunc(slices.Concat(scopes, subjects, configured), func(name string) bool {
		repeated := listed[name]
		listed[name] = true
		return repeated
	}), err
}

func (s *Snapshot) readHighestIDs(ctx context.Context, c *Client) error {
	highest := map[string]schema.Version{}
	for _, v := range s.Versions {
		if in := subjectContext(v.Subject); v.ID >= highest[in].ID {
			highest[in] = v.Version
		}
	}
	for i, scope := range s.Scopes {
		v, ok := highest[scope.Name]
		if !ok {
			continue
		}
		id, err := c.HighestID(ctx, v)
		if err != nil {
			return fmt.Errorf("read the highest ID of %s: %w", DescribeScope(scope.Name), err)
		}
		if id > v.ID {
			s.Scopes[i].HighestID = id
		}
	}
	return nil
}

// settleReferences handles what other registries can have stored: it gives a number to references
// to the latest version, and lists the targets that were deleted permanently.
func (s *Snapshot) settleReferences(ctx context.Context, c *Client) error {
	known := map[Place]bool{}
	for _, v := range s.Versions {
		known[placeOf(v)] = true
	}
	for _, v := range s.Versions {
		for i, target := range references(v.Subject, v.Definition) {
			if known[target] {
				continue
			}
			switch found, err := c.ByVersion(ctx, target.Subject, target.Version); {
			case errors.Is(err, schema.ErrNotFound):
				s.Missing = append(s.Missing, target)
				known[target] = true
			case err != nil:
				return fmt.Errorf("read %s, to which %s refers: %w", target, placeOf(v), err)
			case target.Version == schema.Latest:
				v.References[i].Version = found.Version
			}
		}
	}
	return nil
}

// readHistory returns all versions of a subject, of which there may be none.
func readHistory(ctx context.Context, c *Client, subject string) ([]Revision, error) {
	versions, err := c.History(ctx, subject, true)
	if Code(err) == CodeNoSubject {
		return nil, nil
	} else if err != nil {
		return nil, fmt.Errorf("read subject %s: %w", subject, err)
	}
	_, name := schema.SplitSubject(subject)
	for i, v := range versions {
		if _, actual := schema.SplitSubject(v.Subject); actual != name {
			return nil, fmt.Errorf("subject %s is an alias of %s; remove that config first", subject, actual)
		}
		versions[i].Subject, versions[i].GUID = subject, "" // the target computes the GUID
	}
	return versions, nil
}

func readScope(ctx context.Context, c *Client, name string) (s Scope, err error) {
	s.Name = name
	if s.Config, err = c.Settings(ctx, name); err != nil {
		return s, fmt.Errorf("read the config of %s: %w", DescribeScope(name), err)
	}
	if s.Mode, err = c.OwnMode(ctx, name); Unsupported(err) && name == "" {
		s.Mode = ModeReadWrite
	} else if err != nil && !Unsupported(err) {
		return s, fmt.Errorf("read the mode of %s: %w", DescribeScope(name), err)
	}
	return s, nil
}

// Write writes the snapshot as indented JSON.
func (s *Snapshot) Write(out io.Writer) error {
	encoder := json.NewEncoder(out)
	encoder.SetEscapeHTML(false)
	encoder.SetIndent("", "  ")
	return encoder.Encode(s)
}

// ParseSnapshot is the inverse of Write.
func ParseSnapshot(text string) (*Snapshot, error) {
	var s Snapshot
	if err := json.Unmarshal([]byte(text), &s); err != nil {
		return nil, fmt.Errorf("it is not a complete export: %w", err)
	} else if s.Format != exportFormat {
		return nil, fmt.Errorf(`it is not an export: "format" must be %q`, exportFormat)
	}
	var stated struct{ Versions []struct{ ID *int } }
	_ = json.Unmarshal([]byte(text), &stated) // it is a part of s
	for i, v := range stated.Versions {
		if v.ID == nil {
			s.Versions[i].ID = -1 // 0 is valid
		}
	}
	_, err := s.index()
	return &s, err
}

// MoveTo moves the snapshot's default context, with the registry's settings, to another context.
// The IDs stay the same, because each context has its own.
func (s *Snapshot) MoveTo(context string) error {
	for _, scope := range s.Scopes {
		if subjectContext(scope.Name) != "" {
			return fmt.Errorf("the export already has %s; export only one context with --context",
				DescribeScope(subjectContext(scope.Name)))
		}
	}
	s.rename(context)
	return nil
}

// rename puts every subject and scope in a context.
func (s *Snapshot) rename(context string) {
	move := func(subject *string) {
		_, name := schema.SplitSubject(*subject)
		*subject = schema.JoinSubject(context, name)
	}
	for i := range s.Scopes {
		move(&s.Scopes[i].Name)
	}
	for i := range s.Missing {
		move(&s.Missing[i].Subject)
	}
	for i, v := range s.Versions {
		move(&s.Versions[i].Subject)
		for j, r := range v.References {
			if strings.HasPrefix(r.Subject, ":.") { // others are relative to their schema's context
				move(&v.References[j].Subject)
			}
		}
	}
}

// snapshotIndex finds the versions of a snapshot.
type snapshotIndex map[Place]*Revision

func placeOf(v Revision) Place {
	return Place{Subject: v.Subject, Version: v.Version.Version}
}

// schemaID is an ID in a context.
type schemaID struct {
	context string
	id      int
}

func idOf(v Revision) schemaID { return schemaID{subjectContext(v.Subject), v.ID} }

// index validates the snapshot.
func (s *Snapshot) index() (snapshotIndex, error) {
	x, ids := snapshotIndex{}, map[schemaID]Revision{}
	for i, v := range s.Versions {
		if v.Subject == "" || v.Version.Version <= 0 || v.ID < 0 || strings.TrimSpace(v.Text) == "" {
			return nil, fmt.Errorf("entry %d of the versions lacks a subject, version, ID or schema", i+1)
		} else if x[placeOf(v)] != nil {
			return nil, fmt.Errorf("%s occurs twice", placeOf(v))
		}
		x[placeOf(v)] = &s.Versions[i]
	}
	for _, v := range s.Versions {
		for _, target := range references(v.Subject, v.Definition) {
			if x[target] == nil && !slices.Contains(s.Missing, target) {
				return nil, fmt.Errorf("%s refers to %s, which is missing", placeOf(v), target)
			}
		}
		if other, ok := ids[idOf(v)]; ok && !x.sameSchema(v, other.Definition) {
			return nil, fmt.Errorf("ID %d has different schemas in %s and %s",
				v.ID, placeOf(other), placeOf(v))
		}
		ids[idOf(v)] = v
	}
	for _, scope := range s.Scopes {
		if scope.Name == "" && scope.Mode == "" {
			return nil, errors.New("the scope of the registry lacks a mode")
		}
	}
	return x, nil
}

func references(subject string, d schema.Definition) (targets []Place) {
	for _, r := range d.References {
		targets = append(targets,
			Place{Subject: schema.Qualify(subject, r.Subject), Version: r.Version})
	}
	return targets
}
