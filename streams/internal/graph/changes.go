package graph

import (
	"fmt"
	"slices"

	"odradek/client/manifest"
)

// rename makes the state that the code calls name use the topic of an earlier name.
type rename struct {
	store         bool
	earlier, name string
	site          string
}

// Rename makes a store or a repartition topic, which may be added later, keep the topic that it had
// under an earlier name.
func (b *Builder) Rename(store bool, earlier, name string) {
	r := rename{store, earlier, name, callSite()}
	b.checkName("earlier name", earlier, r.topic(b.application))
	same := func(o rename) bool { return o.store == store && o.name == name }
	if i := slices.IndexFunc(b.renames, same); i >= 0 {
		b.Errorf("%q is already renamed at %s; keep only its original name", name, b.renames[i].site)
	}
	b.renames = append(b.renames, r)
	for _, s := range b.stores {
		if !s.Global {
			s.Changelog = b.internalTopic(true, s.Name)
		}
	}
	for _, t := range b.topics {
		if t.Repartition {
			t.Name = b.repartitionTopic(t)
		}
	}
}

// internalTopic returns the topic of the named store or repartition topic.
func (b *Builder) internalTopic(store bool, name string) string {
	return rename{store: store, earlier: b.originalName(store, name)}.topic(b.application)
}

// repartitionTopic returns the name of t. A merge topic follows a rename of its store.
func (b *Builder) repartitionTopic(t *Topic) string {
	if t.isMerged() {
		return b.internalTopic(false, b.originalName(true, t.mergedStore)+MergedSuffix)
	}
	return b.internalTopic(false, t.label)
}

func (b *Builder) originalName(store bool, name string) string {
	for _, r := range b.renames {
		if r.store == store && r.name == name {
			return r.earlier
		}
	}
	return name
}

func (r rename) topic(application string) string {
	if r.store {
		return manifest.ChangelogTopic(application, r.earlier)
	}
	return manifest.RepartitionTopic(application, r.earlier)
}

// validateRenames rejects a rename of nothing, and one that makes two states share a topic.
func (b *Builder) validateRenames() (errs []error) {
	for _, r := range b.renames {
		var names []string
		topic := r.topic(b.application)
		for _, s := range filter(b.stores, func(s *Store) bool { return s.Changelog == topic }) {
			names = append(names, s.Name)
		}
		for _, t := range filter(b.topics, func(t *Topic) bool { return t.Name == topic }) {
			names = append(names, t.label)
		}
		if !slices.Contains(names, r.name) {
			errs = append(errs, fmt.Errorf("%s: the topology has nothing to rename to %q; pass the "+
				"original name and then the current one", r.site, r.name))
		} else if len(names) > 1 {
			errs = append(errs, fmt.Errorf("%s: %q would share topic %q; a renamed store or repartition "+
				"topic keeps its earlier name reserved", r.site, names, topic))
		}
	}
	return errs
}

// Declare adds a decision about a conflict with the previous deployment.
func (b *Builder) Declare(action manifest.Action, name, reason string) {
	if name == "" || reason == "" {
		b.Errorf("%s: pass a name and a reason", action)
	}
	b.declarations = append(b.declarations,
		manifest.Declaration{Action: action, Name: name, Reason: reason})
}
