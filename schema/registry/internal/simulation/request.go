package simulation

import (
	"fmt"
	"slices"

	"odradek/schema"
	"odradek/schema/registry/instance"
	"odradek/schema/registry/state"
)

// request is a client's request and its fate.
type request struct {
	instance.Request
	name, subject string
	// tookEffect reports whether a model is as the request and its response say.
	tookEffect func(*model) bool

	registered modelVersion // the response to a registration, with the requested schema
	changes    bool         // the last decision had records
	returned   bool
	commits    int // the committed transactions that have its records
}

func (r *run) newRequest() *request {
	subject := choose(r, "a", "a", "b", "c", ":.other:a")
	permanent, version := r.random.OneIn(2), choose(r, schema.Latest, 1, 2, 3)
	level := choose(r, state.Backward, state.Forward, state.FullTransitive, state.None)
	switch r.below(10) {
	case 0, 1:
		return deleteVersion(subject, version, permanent)
	case 2, 3:
		return deleteSubject(subject, permanent)
	case 4:
		return setLevel(subject, level)
	}
	return r.register(subject)
}

func (r *run) register(subject string) *request {
	text := schemaText(choose(r, "int", "int", "long", "string"), r.below(8))
	q := &request{name: "register", subject: subject}
	q.Decide = func(s *state.State) ([]state.Record, error) {
		v, records, err := s.Register(
			state.Registration{Subject: subject, Definition: schema.Definition{Text: text}})
		q.registered = modelVersion{Version: v.Version.Version, ID: v.ID, Schema: text}
		return records, err
	}
	q.tookEffect = func(m *model) bool { return slices.Contains(m.versions[subject], q.registered) }
	return q
}

func deleteVersion(subject string, version int, permanent bool) *request {
	q, deleted := &request{name: "delete-version", subject: subject}, 0
	q.Decide = func(s *state.State) (records []state.Record, err error) {
		deleted, records, err = s.DeleteVersion(subject, version, permanent)
		return records, err
	}
	q.tookEffect = func(m *model) bool {
		versions := m.versions[subject]
		i := slices.IndexFunc(versions, func(v modelVersion) bool { return v.Version == deleted })
		return (version == deleted || version == schema.Latest) &&
			permanent == (i < 0) && (permanent || versions[i].Deleted)
	}
	return q
}

func deleteSubject(subject string, permanent bool) *request {
	q := &request{name: "delete-subject", subject: subject}
	q.Decide = func(s *state.State) ([]state.Record, error) {
		_, records, err := s.DeleteSubject(subject, permanent)
		return records, err
	}
	q.tookEffect = func(m *model) bool {
		return permanent == (len(m.versions[subject]) == 0) && m.levels[subject] == "" &&
			!slices.ContainsFunc(m.versions[subject], func(v modelVersion) bool { return !v.Deleted })
	}
	return q
}

func setLevel(subject string, level state.Level) *request {
	q := &request{name: "set-level", subject: subject}
	q.Decide = func(s *state.State) ([]state.Record, error) {
		return s.SetConfig(subject, state.Config{"compatibilityLevel": fmt.Appendf(nil, "%q", level)})
	}
	q.tookEffect = func(m *model) bool { return m.levels[subject] == string(level) }
	return q
}
