package client

import (
	"context"
	"errors"
	"fmt"
	"maps"
	"slices"

	"odradek/schema"
)

// ErrModes is wrapped by an error of Apply after which a scope may still be in IMPORT mode.
var ErrModes = errors.New("the modes were not restored")

// Empty reports whether the registry already has the snapshot's contents.
func (p *ImportPlan) Empty() bool { return len(p.Add)+len(p.Delete)+len(p.Settings) == 0 }

// Apply makes the changes and verifies the versions. It calls progress with the number of versions
// added. Meanwhile the affected contexts are in IMPORT mode, which keeps other clients from taking
// an ID. They end in the snapshot's modes or, after an error, in their previous ones.
func (p *ImportPlan) Apply(ctx context.Context, c *Client, progress func(added int)) (err error) {
	m := &modes{client: c, final: map[string]string{}, seen: map[string]bool{}}
	err = p.change(ctx, m, progress)
	if failed := m.restore(context.WithoutCancel(ctx)); failed != nil && err != nil {
		return fmt.Errorf("%w; %w: %v", err, ErrModes, failed)
	} else if failed != nil {
		return fmt.Errorf("%w: %w", ErrModes, failed)
	}
	return err
}

func (p *ImportPlan) change(ctx context.Context, m *modes, progress func(added int)) error {
	c := m.client
	for _, v := range slices.Concat(p.Add, p.Delete) {
		if err := m.open(ctx, v.Subject); err != nil {
			return err
		}
	}
	for _, scope := range p.snapshot.Scopes {
		if scope.HighestID == 0 || !m.seen[scope.Name] {
			continue
		}
		if err := c.Reserve(ctx, scope.Name, scope.HighestID); err != nil {
			return fmt.Errorf("reserve the IDs of %s: %w", DescribeScope(scope.Name), err)
		}
	}
	if err := p.changeVersions(ctx, c, progress); err != nil {
		return err
	}
	rest := &ImportPlan{snapshot: p.snapshot}
	if err := rest.compareVersions(ctx, c); err != nil {
		return fmt.Errorf("verify the import: %w", err)
	} else if wrong := slices.Concat(rest.Add, rest.Delete); len(wrong) > 0 {
		return fmt.Errorf("verify the import: the registry did not store %s as sent", placeOf(wrong[0]))
	}
	// Deleting a subject's last version also deletes its settings, so they are compared again.
	if err := rest.compareSettings(ctx, c); err != nil {
		return err
	}
	for _, change := range rest.Settings {
		if !change.ConfigDiffers() {
			continue
		}
		to := change.To
		err := m.open(ctx, to.Name)
		if err == nil && len(to.Config) == 0 {
			err = c.DeleteSettings(ctx, to.Name)
		} else if err == nil {
			err = c.SetSettings(ctx, to.Name, to.Config)
		}
		if err != nil {
			return fmt.Errorf("set the config of %s: %w", DescribeScope(to.Name), err)
		}
	}
	for _, to := range p.snapshot.Scopes {
		if _, opened := m.final[to.Name]; opened {
			m.final[to.Name] = to.Mode
		}
	}
	for _, change := range rest.Settings {
		if change.From.Mode != change.To.Mode {
			m.final[change.To.Name] = change.To.Mode
		}
	}
	return nil
}

// changeVersions deletes versions last, because others can refer to them. The exception is a
// version whose schema its subject has again later, which would look like a repeated request.
func (p *ImportPlan) changeVersions(ctx context.Context, c *Client, progress func(int)) error {
	doomed := slices.Clone(p.Delete)
	remove := func(v Revision) error {
		if err := c.DeleteVersion(ctx, v.Subject, v.Version.Version, false); err != nil {
			return fmt.Errorf("soft-delete %s: %w", placeOf(v), err)
		}
		return nil
	}
	for i, v := range p.Add {
		if at := slices.IndexFunc(doomed, func(d Revision) bool {
			return d.ID == v.ID && d.Subject == v.Subject
		}); at >= 0 {
			if err := remove(doomed[at]); err != nil {
				return err
			}
			doomed = slices.Delete(doomed, at, at+1)
		}
		if id, err := c.Import(ctx, v.Version); err != nil {
			return fmt.Errorf("add %s with ID %d: %w", placeOf(v), v.ID, err)
		} else if id != v.ID {
			return fmt.Errorf("add %s: the registry assigned ID %d instead of %d", placeOf(v), id, v.ID)
		}
		if progress(i + 1); v.Deleted {
			doomed = append(doomed, v)
		}
	}
	x, _ := p.snapshot.index() // validated by Compare
	pending := map[Place]bool{}
	for _, v := range doomed {
		pending[placeOf(v)] = true
	}
	for _, v := range slices.Backward(x.inOrder()) {
		if pending[placeOf(v)] {
			if err := remove(v); err != nil {
				return err
			}
		}
	}
	return nil
}

// modes switches scopes to IMPORT mode and back.
type modes struct {
	client *Client
	// final has the own mode, or "", that restore gives to a scope.
	final map[string]string
	seen  map[string]bool
}

// open makes IMPORT the mode of a scope. It switches a subject only if that has its own mode.
func (m *modes) open(ctx context.Context, scope string) error {
	for i, name := range []string{subjectContext(scope), scope} {
		if m.seen[name] {
			continue
		}
		m.seen[name] = true
		mode, err := m.client.OwnMode(ctx, name)
		if err == nil && mode != ModeImport && (i == 0 || mode != "") {
			m.final[name] = mode // also if the response is lost
			if err = m.client.SetMode(ctx, name, ModeImport, true); Status(err)/100 == 4 {
				delete(m.final, name)
			}
		}
		if err != nil {
			return fmt.Errorf("switch %s to IMPORT mode: %w", DescribeScope(name), err)
		}
	}
	return nil
}

// restore sets the modes in final, that of the whole registry last. It stops at the first outage.
func (m *modes) restore(ctx context.Context) (failed error) {
	for _, name := range slices.Backward(slices.Sorted(maps.Keys(m.final))) {
		var err error
		if mode := m.final[name]; mode == "" {
			err = m.client.DeleteMode(ctx, name)
		} else {
			err = m.client.SetMode(ctx, name, mode, true)
		}
		if err != nil && failed == nil {
			failed = fmt.Errorf("set the mode of %s: %w", DescribeScope(name), err)
		}
		if errors.Is(err, schema.ErrUnavailable) {
			break
		}
	}
	return failed
}
