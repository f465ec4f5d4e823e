package state

import (
	"bytes"
	"cmp"
	"encoding/json"
	"iter"
	"math"
	"slices"
	"strings"

	"odradek/schema"
	"odradek/schema/contract"
)

// Options are the parts of a state that the topic does not determine.
type Options struct {
	Level  Level  // applies where no config has a level; the default is Backward
	Parser Parser // the default is Uncached
}

// State is the content of a registry. Its methods do not change it, except for Apply.
type State struct {
	options Options

	versions  tree[*entry] // by subject and version
	ids       tree[*entry] // by context and ID
	guids     tree[*guidItem]
	referrers tree[*referrer]

	configs table[Config]
	modes   table[Mode]
	highest table[int] // by context: the highest ID in any record
	floors  table[int] // by context: the highest ID in a Floor record

	foreign  foreign
	restored restoredValue
	origins  table[string] // Origin.Copy, by Origin.Directory
	// formerFloors has the floors at the upgrade from 0.4, or is nil before it. It is immutable.
	formerFloors map[string]int
}

// Version is a version of a subject. Its references and metadata must not be modified.
type Version struct {
	schema.Version
	Deleted bool `json:"deleted,omitempty"` // soft-deleted
}

// entry is a stored version. It is immutable.
type entry struct {
	subject, context string
	version, id      int
	deleted          bool
	*content
}

// content is a definition that the versions with one ID usually share.
type content struct {
	schema.Definition
	terms   contract.Terms
	sum     guid // of the definition, as Confluent computes it
	jsonSum guid // with the metadata and the rules as JSON, which is the GUID in Odradek 0.4
	guid    guid // the stored GUID, or else sum
	hasGUID bool // the record has a GUID, unlike those of Karapace, Redpanda and Confluent 7
	// encrypted is the metadata as Confluent has stored it, if Metadata is a result of Withhold.
	encrypted json.RawMessage
}

type guidItem struct {
	guid guid
	*entry
}

// referrer is a version that refers to the version target of a subject.
type referrer struct {
	subject string
	target  int
	from    *entry
}

// New returns an empty state.
func New(options Options) *State {
	options.Level = cmp.Or(options.Level, Backward)
	if options.Parser == nil {
		options.Parser = Uncached{}
	}
	return &State{options: options, versions: newTree(compareVersions), ids: newTree(compareIDs),
		guids: newTree(func(a, b *guidItem) int {
			if c := bytes.Compare(a.guid[:], b.guid[:]); c != 0 {
				return c
			}
			return compareIDs(a.entry, b.entry)
		}),
		referrers: newTree(func(a, b *referrer) int {
			return cmp.Or(strings.Compare(a.subject, b.subject), cmp.Compare(a.target, b.target),
				compareVersions(a.from, b.from))
		})}
}

// Fork returns a copy in constant time. From then on, only the copy may be changed.
func (s *State) Fork() *State {
	f := *s
	f.versions, f.ids = forkTree(f.versions), forkTree(f.ids)
	f.guids, f.referrers = forkTree(f.guids), forkTree(f.referrers)
	f.configs, f.modes = f.configs.fork(), f.modes.fork()
	f.highest, f.floors = f.highest.fork(), f.floors.fork()
	f.origins = f.origins.fork()
	f.foreign = f.foreign.fork()
	return &f
}

// Len returns the number of versions, including soft-deleted ones.
func (s *State) Len() int { return s.versions.Len() }

func compareVersions(a, b *entry) int {
	return cmp.Or(strings.Compare(a.subject, b.subject), cmp.Compare(a.version, b.version))
}

func compareIDs(a, b *entry) int {
	if c := cmp.Or(strings.Compare(a.context, b.context), cmp.Compare(a.id, b.id)); c != 0 {
		return c
	}
	return compareVersions(a, b)
}

func (s *State) insert(e *entry) {
	s.remove(s.get(e.subject, e.version))
	s.versions.Set(e)
	s.ids.Set(e)
	for _, g := range slices.Compact([]guid{e.sum, e.guid, e.jsonSum}) {
		s.guids.Set(&guidItem{g, e})
	}
	for _, ref := range e.References {
		s.referrers.Set(&referrer{schema.Qualify(e.subject, ref.Subject), ref.Version, e})
	}
}

func (s *State) remove(e *entry) {
	if e == nil {
		return
	}
	s.versions.Delete(e)
	s.ids.Delete(e)
	s.guids.Delete(&guidItem{e.sum, e})
	s.guids.Delete(&guidItem{e.guid, e})
	s.guids.Delete(&guidItem{e.jsonSum, e})
	for _, ref := range e.References {
		s.referrers.Delete(&referrer{schema.Qualify(e.subject, ref.Subject), ref.Version, e})
	}
}

func (s *State) get(subject string, version int) *entry {
	e, _ := s.versions.Get(&entry{subject: subject, version: version})
	return e
}

// newestFirst iterates over a subject's live versions, and optionally the soft-deleted ones.
func (s *State) newestFirst(subject string, deleted bool) iter.Seq[*entry] {
	return func(yield func(*entry) bool) {
		s.versions.Descend(&entry{subject: subject, version: math.MaxInt}, func(e *entry) bool {
			return e.subject == subject && (e.deleted && !deleted || yield(e))
		})
	}
}

func (s *State) withID(context string, id int) iter.Seq[*entry] {
	return func(yield func(*entry) bool) {
		s.ids.Ascend(&entry{context: context, id: id}, func(e *entry) bool {
			return e.context == context && e.id == id && yield(e)
		})
	}
}

func (s *State) withGUID(g guid) iter.Seq[*entry] {
	return func(yield func(*entry) bool) {
		s.guids.Ascend(&guidItem{g, &entry{}}, func(i *guidItem) bool {
			return i.guid == g && yield(i.entry)
		})
	}
}

// referringTo iterates over the versions, live or not, that refer to target.
func (s *State) referringTo(target *entry) iter.Seq[*entry] {
	return func(yield func(*entry) bool) {
		s.referrers.Ascend(&referrer{target.subject, target.version, &entry{}}, func(r *referrer) bool {
			return r.subject == target.subject && r.target == target.version && yield(r.from)
		})
	}
}

func first(entries iter.Seq[*entry]) *entry {
	for e := range entries {
		return e
	}
	return nil
}

func (e *entry) public() Version {
	return Version{schema.Version{Subject: e.subject, Version: e.version, ID: e.id,
		GUID: e.guid.String(), Definition: e.Definition}, e.deleted}
}

func (e *entry) withDeleted() *entry {
	deleted := *e
	deleted.deleted = true
	return &deleted
}
