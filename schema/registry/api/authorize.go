package api

import (
	"errors"
	"net/http"
	"slices"

	"odradek/schema"
	"odradek/schema/registry/state"
)

// selectSubject sets q.subject, and requires the route's action on it.
func (q *request) selectSubject() error {
	action, named := q.route.action, q.variable("{subject}")
	if named == "" {
		q.subject = q.qualify(q.variable("{scope}"))
		if _, name := schema.SplitSubject(q.subject); name == "" && action == actionRead {
			return nil // every user may read the defaults, and lists are filtered
		}
		return q.require(action, q.subject)
	}
	q.subject = q.qualify(named)
	if err := q.require(action, q.subject); err != nil {
		return err
	}
	snapshot := q.registry.Current
	if q.route.method == http.MethodGet {
		snapshot = q.registry.Cached
	}
	s, err := snapshot(q.ctx)
	if err != nil {
		return err
	}
	target := s.Alias(q.subject)
	if target != q.subject && action == actionDelete { // the client may mean to delete the alias
		return state.Errorf(state.CodeNotPermitted, "subject %.300q is an alias, so nothing was "+
			"deleted; name its target, or delete its config to remove the alias", q.subject)
	}
	q.subject = target
	return q.require(action, q.subject)
}

func (q *request) require(action subjectAction, subject string) error {
	if q.user == nil {
		return nil
	}
	return q.user.Require(q.ctx, action, subject)
}

// readable returns the elements whose subject the user may read.
func readable[T any](q *request, all []T, subjectOf func(T) string) ([]T, error) {
	if q.user == nil {
		return all, nil
	}
	subjects := make([]string, len(all))
	for i, element := range all {
		subjects[i] = subjectOf(element)
	}
	allowed, err := q.user.Allowed(q.ctx, actionRead, subjects...)
	var kept []T
	for i, ok := range allowed {
		if ok {
			kept = append(kept, all[i])
		}
	}
	return kept, err
}

func (q *request) readableSubjects(all []string) ([]string, error) {
	return readable(q, all, func(subject string) string { return subject })
}

func (q *request) readableVersions(all []state.Version) ([]state.Version, error) {
	return readable(q, all, func(v state.Version) string { return v.Subject })
}

// readableUse returns a version that has the same schema as v, and that the user may read. uses
// lists the candidates.
func (q *request) readableUse(
	v schema.Version, uses func(*state.State) []state.Version,
) (state.Version, error) {
	if q.user == nil {
		return state.Version{Version: v}, nil
	}
	if allowed, err := q.user.Allowed(q.ctx, actionRead, v.Subject); err != nil || allowed[0] {
		return state.Version{Version: v}, err
	}
	for _, current := range []bool{false, true} { // a denial must not rest on an outdated snapshot
		s, err := q.registry.Cached(q.ctx)
		if current {
			s, err = q.registry.Current(q.ctx)
		}
		if err != nil {
			return state.Version{}, err
		}
		found, err := q.readableVersions(uses(s))
		if err != nil {
			return state.Version{}, err
		} else if len(found) > 0 {
			return found[0], nil
		}
	}
	return state.Version{}, q.deniedSchema()
}

// deniedSchema is not a 404, which would make a client discard a valid record.
func (q *request) deniedSchema() error {
	return state.Errorf(codeDenied, "user %q may not read schema %.40s: that requires READ or "+
		"WRITE on a topic whose subject has it", q.user.Name(), q.variable("{id}"))
}

// requireReferences requires permission to read all that a definition imports. Errors in parsing
// and comparing the definition could otherwise describe those schemas.
func (q *request) requireReferences(s *state.State, parent string, d schema.Definition) error {
	if q.user == nil {
		return nil
	}
	_, err := schema.Resolve(parent, d, func(subject string, n int) (schema.Definition, error) {
		if err := q.require(actionRead, subject); err != nil {
			return schema.Definition{}, err
		}
		v, err := s.Version(subject, n, n != schema.Latest)
		if err != nil {
			err = errors.New("it does not exist; register it first")
		}
		return v.Definition, err
	})
	if failure, ok := errors.AsType[*state.Error](err); ok {
		return state.Errorf(failure.Code, "%v", err)
	} else if err != nil {
		return state.Errorf(state.CodeInvalidSchema, "Invalid schema: %v", err)
	}
	return nil
}

const reasonsWithheld = "the schema is incompatible; the reasons are withheld, because the " +
	"subject references schemas that you may not read"

// hidesReasons reports whether an incompatibility with a version of the subject could describe a
// schema that the user may not read.
func (q *request) hidesReasons(s *state.State) bool {
	if q.user == nil {
		return false
	}
	numbers, _ := s.Versions(q.subject, state.Filter{Deleted: true}) // none if it does not exist
	return slices.ContainsFunc(numbers, func(number int) bool {
		v, _ := s.Version(q.subject, number, true) // it exists
		err := q.requireReferences(s, q.subject, v.Definition)
		return err != nil && !hasCode(err, state.CodeInvalidSchema)
	})
}

// withoutReferrer keeps the error of a deletion from naming a subject that the user may not read.
func (q *request) withoutReferrer(err error) error {
	if q.user == nil || !hasCode(err, state.CodeReferenced) {
		return err
	}
	return state.Errorf(state.CodeReferenced, "One or more references exist to subject %q; delete "+
		"the versions that refer to it first, and permanently if this deletion is", q.subject)
}

func hasCode(err error, code int) bool {
	failure, ok := errors.AsType[*state.Error](err)
	return ok && failure.Code == code
}
