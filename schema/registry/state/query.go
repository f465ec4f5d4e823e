package state

import (
	"math"
	"slices"
	"strings"

	"odradek/schema"
	"odradek/schema/contract"
)

// Filter selects versions.
type Filter struct {
	// Prefix is the start of a qualified subject. The qualifier ":*:" matches every context.
	Prefix      string
	Deleted     bool // also soft-deleted versions
	DeletedOnly bool // only soft-deleted versions, or subjects without a live version
	LatestOnly  bool // only each subject's highest selected version
}

func (f Filter) selects(e *entry) bool {
	return e.deleted == f.DeletedOnly || e.deleted && f.Deleted
}

// scan returns the selected versions, sorted by subject and version.
func (s *State) scan(f Filter) (selected []*entry) {
	name, everywhere := strings.CutPrefix(f.Prefix, anyContext)
	context, start := "", ""
	if !everywhere {
		context, name = schema.SplitSubject(f.Prefix)
		start = schema.JoinSubject(context, name)
	}
	s.versions.Ascend(&entry{subject: start}, func(e *entry) bool {
		if f.selects(e) && (everywhere || e.context == context) &&
			strings.HasPrefix(nameOf(e.subject), name) {
			last := len(selected) - 1
			if f.LatestOnly && last >= 0 && selected[last].subject == e.subject {
				selected = selected[:last]
			}
			selected = append(selected, e)
		}
		return strings.HasPrefix(e.subject, start)
	})
	return selected
}

// Subjects returns the sorted subjects that have a selected version.
func (s *State) Subjects(f Filter) []string {
	f.LatestOnly = true
	subjects := []string{}
	for _, e := range s.scan(f) {
		if !f.DeletedOnly || first(s.newestFirst(e.subject, false)) == nil {
			subjects = append(subjects, e.subject)
		}
	}
	return subjects
}

// Schemas returns the selected versions, sorted by subject and version.
func (s *State) Schemas(f Filter) []Version {
	selected := s.scan(f)
	versions := make([]Version, len(selected))
	for i, e := range selected {
		versions[i] = e.public()
	}
	return versions
}

// Undecrypted returns the versions, live or not, whose encrypted properties are withheld.
func (s *State) Undecrypted() (versions []Version) {
	s.versions.Scan(func(e *entry) bool {
		if contract.Withheld(e.Metadata) != nil {
			versions = append(versions, e.public())
		}
		return true
	})
	return versions
}

// Contexts returns the default context and those that have a version, sorted.
func (s *State) Contexts() []string {
	contexts := []string{schema.DefaultContext}
	for found := true; found; {
		found = false
		s.ids.Ascend(&entry{context: contexts[len(contexts)-1], id: math.MaxInt}, func(e *entry) bool {
			contexts, found = append(contexts, e.context), true
			return false
		})
	}
	return contexts
}

// Versions returns a subject's version numbers in ascending order. Only the filter's Deleted and
// DeletedOnly apply.
func (s *State) Versions(subject string, f Filter) ([]int, error) {
	var numbers []int
	for e := range s.newestFirst(canonical(subject), true) {
		if f.selects(e) {
			numbers = append(numbers, e.version)
		}
	}
	if numbers == nil {
		return nil, subjectNotFound(subject)
	}
	slices.Reverse(numbers)
	return numbers, nil
}

// Version returns a version of a subject, or schema.Latest. It can be soft-deleted if deleted is
// set.
func (s *State) Version(subject string, version int, deleted bool) (Version, error) {
	e, err := s.find(subject, version, deleted)
	if err != nil {
		return Version{}, err
	}
	return e.public(), nil
}

func (s *State) find(subject string, version int, deleted bool) (*entry, error) {
	subject = canonical(subject)
	if version != schema.Latest && (version < 1 || version > math.MaxInt32) {
		return nil, Errorf(CodeInvalidVersion,
			`invalid version %d; use a number from 1 to %d, or "latest"`, version, math.MaxInt32)
	}
	if e := s.get(subject, version); e != nil && (deleted || !e.deleted) {
		return e, nil
	}
	latest := first(s.newestFirst(subject, deleted))
	if latest == nil {
		return nil, subjectNotFound(subject)
	} else if version != schema.Latest {
		return nil, versionNotFound(version)
	}
	return latest, nil
}

// ByID returns a version, live or not, with an ID of the subject's context. It prefers the subject.
// It never searches another context, where the ID means another schema.
func (s *State) ByID(subject string, id int) (Version, error) {
	subject = canonical(subject)
	context := contextOf(subject)
	var found *entry
	s.ids.Ascend(&entry{context: context, id: id, subject: subject}, func(e *entry) bool {
		if e.id == id && e.subject == subject {
			found = e
		}
		return false
	})
	if found == nil {
		found = first(s.withID(context, id))
	}
	if found == nil {
		return Version{}, s.idNotFound(context, id)
	}
	return found.public(), nil
}

func (s *State) idNotFound(context string, id int) error {
	if id > 0 && id <= s.HighestID(context) {
		return Errorf(CodeSchemaNotFound, "Schema %d not found; if it was permanently deleted or "+
			"lost, import it again with this ID", id)
	}
	return Errorf(CodeSchemaNotFound, "Schema %d not found", id)
}

// ByGUID returns a version, live or not, with a GUID.
func (s *State) ByGUID(text string) (Version, error) {
	if g, ok := parseGUID(text); ok {
		if e := first(s.withGUID(g)); e != nil {
			return e.public(), nil
		}
	}
	return Version{}, Errorf(CodeSchemaNotFound, "Schema %.40s not found", text)
}

// Uses returns the versions with an ID of the subject's context, sorted by subject and version.
func (s *State) Uses(subject string, id int, deleted bool) ([]Version, error) {
	context := contextOf(subject)
	if first(s.withID(context, id)) == nil {
		return nil, s.idNotFound(context, id)
	}
	versions := []Version{}
	for e := range s.withID(context, id) {
		if deleted || !e.deleted {
			versions = append(versions, e.public())
		}
	}
	return versions, nil
}

// UsesOfGUID returns the versions, live or not, that have a GUID in any context.
func (s *State) UsesOfGUID(text string) (versions []Version) {
	if g, ok := parseGUID(text); ok {
		for e := range s.withGUID(g) {
			versions = append(versions, e.public())
		}
	}
	return versions
}

// ReferencedBy returns the sorted IDs of the live versions that refer to a version.
func (s *State) ReferencedBy(subject string, version int) ([]int, error) {
	target, err := s.find(subject, version, version != schema.Latest)
	if err != nil {
		return nil, err
	}
	ids := []int{}
	for e := range s.referringTo(target) {
		if !e.deleted {
			ids = append(ids, e.id)
		}
	}
	slices.Sort(ids)
	return slices.Compact(ids), nil
}
