package client

import (
	"cmp"
	"fmt"
	"maps"
	"slices"

	"odradek/schema"
)

// Select reduces the snapshot to one context, which becomes its default context. Its config
// includes what it has inherited from the registry, such as default rules.
func (s *Snapshot) Select(context string) error {
	scope := schema.JoinSubject(context, "")
	config := Settings{}
	maps.Copy(config, s.Scopes[0].Config)
	s.Scopes = slices.DeleteFunc(s.Scopes,
		func(other Scope) bool { return subjectContext(other.Name) != scope })
	if len(s.Scopes) == 0 {
		return fmt.Errorf("the registry has no context %s", context)
	}
	s.Versions = slices.DeleteFunc(s.Versions,
		func(v Revision) bool { return subjectContext(v.Subject) != scope })
	s.Missing = slices.DeleteFunc(s.Missing,
		func(at Place) bool { return subjectContext(at.Subject) != scope })
	if _, err := s.index(); err != nil {
		return fmt.Errorf("context %s depends on another: %w", context, err)
	}
	maps.Copy(config, s.Scopes[0].Config)
	s.Scopes[0].Config = config
	s.Scopes[0].Mode = cmp.Or(s.Scopes[0].Mode, ModeReadWrite)
	s.rename(schema.DefaultContext)
	return nil
}
