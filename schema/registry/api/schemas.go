package api

import (
	"slices"
	"strconv"
	"strings"

	"odradek/schema"
	"odradek/schema/registry/state"
)

func listTypes(*request) (any, error) {
	return []schema.Type{schema.JSON, schema.Protobuf, schema.Avro}, nil
}

func listSchemas(q *request) (any, error) {
	s, err := q.registry.Current(q.ctx)
	if err != nil {
		return nil, err
	}
	all, err := q.readableVersions(s.Schemas(q.filter("")))
	return versionList(page(q, all)), err
}

// byID returns a version with the {id} in the path that the user may read.
func (q *request) byID() (state.Version, error) {
	id, err := strconv.ParseInt(q.variable("{id}"), 10, 32)
	if err != nil {
		return state.Version{}, state.Errorf(state.CodeSchemaNotFound,
			"schema %.40q not found: an ID is a 32-bit number", q.variable("{id}"))
	}
	v, err := q.registry.ByID(q.ctx, q.qualify(q.query.Get("subject")), int(id))
	if err != nil {
		return state.Version{}, err
	}
	return q.readableUse(v, func(s *state.State) []state.Version {
		uses, _ := s.Uses(v.Subject, v.ID, true) // none if it has been deleted since
		return uses
	})
}

func getByID(q *request) (any, error) {
	v, err := q.byID()
	if err == nil {
		v, err = q.formatted(v)
	}
	if err != nil {
		return nil, err
	}
	body := q.present(v)
	if body.Deleted = false; !q.acceptsNewFields() {
		body.Version = schema.Version{Definition: body.Definition}
	}
	if q.flag("fetchMaxId") {
		s, err := q.registry.Current(q.ctx)
		if err != nil {
			return nil, err
		}
		context, _ := schema.SplitSubject(v.Subject)
		body.MaxID = s.HighestID(context)
	}
	return body, nil
}

func getTextByID(q *request) (any, error) { return q.textResponse(q.byID()) }

// usesOfID returns the versions with the {id} in the path that the user may read.
func (q *request) usesOfID() ([]state.Version, error) {
	s, err := q.registry.Current(q.ctx)
	if err != nil {
		return nil, err
	}
	v, err := q.byID()
	if err != nil {
		return nil, err
	}
	uses, err := s.Uses(v.Subject, v.ID, q.flag("deleted"))
	if err != nil {
		return nil, err
	}
	return q.readableVersions(uses)
}

func listSubjectsOfID(q *request) (any, error) {
	uses, err := q.usesOfID()
	var subjects []string
	for _, v := range uses {
		subjects = append(subjects, v.Subject)
	}
	slices.Sort(subjects)
	return page(q, slices.Compact(subjects)), err
}

func listVersionsOfID(q *request) (any, error) {
	type subjectVersion struct {
		Subject string `json:"subject"`
		Version int    `json:"version"`
	}
	uses, err := q.usesOfID()
	var versions []subjectVersion
	for _, v := range uses {
		versions = append(versions, subjectVersion{v.Subject, v.Version.Version})
	}
	return page(q, versions), err
}

// byGUID returns a version with the GUID in the path that the user may read.
func (q *request) byGUID() (state.Version, error) {
	v, err := q.registry.ByGUID(q.ctx, q.variable("{id}"))
	if err != nil {
		return state.Version{}, err
	}
	return q.readableUse(v, func(s *state.State) []state.Version { return s.UsesOfGUID(v.GUID) })
}

func getByGUID(q *request) (any, error) {
	v, err := q.byGUID()
	v.Deleted = false
	return q.versionResponse(v, err)
}

func listIDsOfGUID(q *request) (any, error) {
	type contextID struct {
		Context string `json:"context"`
		ID      int    `json:"id"`
	}
	v, err := q.byGUID()
	if err != nil {
		return nil, err
	}
	s, err := q.registry.Current(q.ctx)
	if err != nil {
		return nil, err
	}
	uses, err := q.readableVersions(s.UsesOfGUID(v.GUID))
	var ids []contextID
	for _, v := range uses {
		context, _ := schema.SplitSubject(v.Subject)
		if !slices.Contains(ids, contextID{context, v.ID}) {
			ids = append(ids, contextID{context, v.ID})
		}
	}
	return page(q, ids), err
}

func listContexts(q *request) (any, error) {
	s, err := q.registry.Current(q.ctx)
	if err != nil {
		return nil, err
	}
	var contexts []string
	for _, context := range s.Contexts() {
		if !strings.HasPrefix(context, q.query.Get("contextPrefix")) {
			continue
		}
		if q.user != nil && context != schema.DefaultContext {
			all := s.Subjects(state.Filter{Prefix: schema.JoinSubject(context, ""), Deleted: true})
			if visible, err := q.readableSubjects(all); err != nil {
				return nil, err
			} else if len(visible) == 0 {
				continue
			}
		}
		contexts = append(contexts, context)
	}
	return page(q, contexts), nil
}

// deleteContext has nothing to delete, because a context exists only through its subjects.
func deleteContext(q *request) (any, error) {
	const codeContextNotEmpty = 42211
	context := contextName(q.variable("{scope}"))
	if err := q.require(q.route.action, ""); err != nil {
		return nil, err
	}
	s, err := q.registry.Current(q.ctx)
	if err == nil && len(s.Subjects(state.Filter{Prefix: ":" + context + ":", Deleted: true})) > 0 {
		err = state.Errorf(codeContextNotEmpty,
			"context %.300q is not empty; delete its subjects permanently", context)
	}
	return noContent{}, err
}
