package client

import (
	"cmp"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"maps"
	"reflect"
	"slices"
	"strings"

	"odradek/schema"
	"odradek/schema/contract"
	"odradek/schema/formats"
)

// An import keeps no state of its own. It compares a snapshot with the target, changes what
// differs, and compares again, so it can be repeated after any interruption.

// conflictsMax is how many conflicts an error lists.
const conflictsMax = 20

// ErrConflict means that the target has other schemas under the snapshot's IDs or versions.
var ErrConflict = errors.New("the registry's contents conflict with the export")

// ImportPlan is the difference between a snapshot and a registry.
type ImportPlan struct {
	// Add lists the versions that are missing or lack encrypted properties. Each follows its
	// references and its subject's earlier versions.
	Add []Revision
	// Delete lists the versions that are live in the registry but soft-deleted in the snapshot.
	Delete []Revision
	// Settings lists the scopes whose config or mode differs.
	Settings []ImportChange

	snapshot *Snapshot
}

// ImportChange has a scope's settings in the registry and in the snapshot.
type ImportChange struct{ From, To Scope }

// ConfigDiffers reports whether the config changes.
func (c ImportChange) ConfigDiffers() bool {
	// The registry's own config is only overlaid, because each product reports other defaults.
	if c.To.Name != "" && len(c.To.Config) == 0 {
		return len(c.From.Config) > 0
	}
	for key, value := range c.To.Config {
		if !sameJSON(value, c.From.Config[key]) {
			return true
		}
	}
	return false
}

// Compare returns what an import would change. It changes nothing.
func (s *Snapshot) Compare(ctx context.Context, c *Client) (*ImportPlan, error) {
	p := &ImportPlan{snapshot: s}
	if err := p.compareVersions(ctx, c); err != nil {
		return nil, err
	}
	return p, p.compareSettings(ctx, c)
}

func (p *ImportPlan) compareSettings(ctx context.Context, c *Client) (err error) {
	p.Settings, err = Each(p.snapshot.Scopes, func(to Scope) (ImportChange, error) {
		from, err := readScope(ctx, c, to.Name)
		return ImportChange{from, to}, err
	})
	p.Settings = slices.DeleteFunc(p.Settings, func(c ImportChange) bool {
		return c.From.Mode == c.To.Mode && !c.ConfigDiffers()
	})
	return err
}

func (p *ImportPlan) compareVersions(ctx context.Context, c *Client) error {
	x, err := p.snapshot.index()
	if err != nil {
		return err
	}
	present, err := p.snapshot.presentIn(ctx, c)
	if err != nil {
		return err
	}
	conflicts, err := p.snapshot.checkMissing(ctx, c)
	if err != nil {
		return err
	}
	for _, v := range x.inOrder() {
		switch old, ok := present[placeOf(v)]; {
		case !ok:
			p.Add = append(p.Add, v)
		case old.ID != v.ID:
			conflicts = append(conflicts, fmt.Sprintf("%s has ID %d, not %d", placeOf(v), old.ID, v.ID))
		case !x.same(v, old.Definition):
			conflicts = append(conflicts, fmt.Sprintf("%s has another schema", placeOf(v)))
		case old.Deleted && !v.Deleted:
			conflicts = append(conflicts, fmt.Sprintf("%s is soft-deleted", placeOf(v)))
		case contract.Completes(v.Definition, old.Definition):
			p.Add = append(p.Add, v)
		case v.Deleted && !old.Deleted:
			p.Delete = append(p.Delete, v)
		}
	}
	taken, err := Each(p.Add, func(v Revision) (string, error) {
		return x.checkID(ctx, c, v)
	})
	conflicts = append(conflicts, slices.DeleteFunc(taken, func(s string) bool { return s == "" })...)
	if more := len(conflicts) - conflictsMax; more > 0 {
		conflicts = append(conflicts[:conflictsMax], fmt.Sprintf("and %d more", more))
	}
	if err == nil && len(conflicts) > 0 {
		err = fmt.Errorf("%w:\n  %s", ErrConflict, strings.Join(conflicts, "\n  "))
	}
	return err
}

// checkMissing describes the conflicts if the registry has versions that the source had lost. They
// would change the meaning of the schemas that refer to them.
func (s *Snapshot) checkMissing(ctx context.Context, c *Client) ([]string, error) {
	var conflicts []string
	for _, at := range s.Missing {
		_, err := c.ByVersion(ctx, at.Subject, at.Version)
		if err == nil {
			conflicts = append(conflicts, fmt.Sprintf("%s exists, but the export refers to a lost one", at))
		} else if !errors.Is(err, schema.ErrNotFound) {
			return nil, err
		}
	}
	return conflicts, nil
}

// presentIn returns the versions that the snapshot's subjects have in a registry.
func (s *Snapshot) presentIn(
	ctx context.Context, c *Client,
) (map[Place]Revision, error) {
	var subjects []string
	for _, v := range s.Versions {
		subjects = append(subjects, v.Subject)
	}
	slices.Sort(subjects)
	histories, err := Each(slices.Compact(subjects),
		func(subject string) ([]Revision, error) { return readHistory(ctx, c, subject) })
	present := map[Place]Revision{}
	for _, v := range slices.Concat(histories...) {
		present[placeOf(v)] = v
	}
	return present, err
}

// checkID describes the conflict if the registry has another schema under v's ID.
func (x snapshotIndex) checkID(ctx context.Context, c *Client, v Revision) (string, error) {
	old, err := c.ByID(ctx, subjectContext(v.Subject), v.ID)
	switch {
	case errors.Is(err, schema.ErrNotFound):
		return "", nil
	case err != nil || x.same(v, old.Definition):
		return "", err
	}
	for _, other := range x { // the versions with one ID can differ in their metadata
		if idOf(*other) == idOf(v) && x.same(*other, old.Definition) {
			return "", nil
		}
	}
	return fmt.Sprintf("ID %d, which %s needs, has another schema", v.ID, placeOf(v)), nil
}

// inOrder returns the versions in an order in which they can be registered. High IDs come early, so
// that a client that registers a schema after an interruption does not get one of the others.
func (x snapshotIndex) inOrder() (ordered []Revision) {
	places := slices.SortedFunc(maps.Keys(x), func(a, b Place) int {
		return cmp.Or(cmp.Compare(a.Subject, b.Subject), cmp.Compare(a.Version, b.Version))
	})
	previous := map[Place]Place{}
	for i := 1; i < len(places); i++ {
		if places[i].Subject == places[i-1].Subject {
			previous[places[i]] = places[i-1]
		}
	}
	visited := map[Place]bool{}
	var visit func(Place)
	visit = func(at Place) {
		if v := x[at]; v != nil && !visited[at] {
			visited[at] = true
			for _, needed := range append(references(v.Subject, v.Definition), previous[at]) {
				visit(needed)
			}
			ordered = append(ordered, *v)
		}
	}
	slices.SortStableFunc(places, func(a, b Place) int { return cmp.Compare(x[b].ID, x[a].ID) })
	for _, at := range places {
		visit(at)
	}
	return ordered
}

// same reports whether d is the definition of v. Registries print a schema in their own ways.
func (x snapshotIndex) same(v Revision, d schema.Definition) bool {
	sameTerms := contract.Of(v.Definition) == contract.Of(d) ||
		contract.Completes(v.Definition, d) || contract.Completes(d, v.Definition)
	return sameTerms && x.sameSchema(v, d)
}

// sameSchema is like same, but ignores metadata and rules.
func (x snapshotIndex) sameSchema(v Revision, d schema.Definition) bool {
	if v.Format() != d.Format() || !sameReferences(v.Subject, v.References, d.References) {
		return false
	}
	if v.Text == d.Text {
		return true
	}
	if text := sortedJSON(v.Text); text != "" && text == sortedJSON(d.Text) {
		return true
	}
	source, err := schema.Resolve(v.Subject, d, func(s string, n int) (schema.Definition, error) {
		if target := x[Place{Subject: s, Version: n}]; target != nil {
			return target.Definition, nil
		}
		return schema.Definition{}, schema.ErrNotFound
	})
	source.Stored = true
	theirs, theirErr := formats.Parse(source)
	source.Text = v.Text
	ours, ourErr := formats.Parse(source)
	return cmp.Or(err, theirErr, ourErr) == nil && ours.Normalized() == theirs.Normalized()
}

// sameReferences ignores the order. A stored reference to the latest version equals the number that
// an export has given it.
func sameReferences(subject string, exported, stored []schema.Reference) bool {
	sorted := func(references []schema.Reference) []schema.Reference {
		return slices.SortedStableFunc(slices.Values(references),
			func(a, b schema.Reference) int { return cmp.Compare(a.Name, b.Name) })
	}
	return slices.EqualFunc(sorted(exported), sorted(stored), func(a, b schema.Reference) bool {
		a.Subject = schema.Qualify(subject, a.Subject)
		b.Subject = schema.Qualify(subject, b.Subject)
		if b.Version == schema.Latest {
			b.Version = a.Version
		}
		return a == b
	})
}

// sortedJSON returns a text with sorted members and the same digits, or "" if it is not JSON.
func sortedJSON(text string) string {
	var value any
	decoder := json.NewDecoder(strings.NewReader(text))
	decoder.UseNumber()
	if decoder.Decode(&value) != nil || decoder.More() {
		return ""
	}
	sorted, _ := json.Marshal(value) // decoded JSON can be encoded
	return string(sorted)
}

// sameJSON ignores the layout. Absent JSON equals null.
func sameJSON(a, b json.RawMessage) bool {
	var x, y any
	_, _ = json.Unmarshal(a, &x), json.Unmarshal(b, &y) // they fail only for absent JSON
	return reflect.DeepEqual(x, y)
}
