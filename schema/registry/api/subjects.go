package api

import (
	"encoding/json"
	"net/http"
	"regexp"
	"slices"

	"odradek/schema"
	"odradek/schema/contract"
	"odradek/schema/registry/state"
)

func listSubjects(q *request) (any, error) {
	s, err := q.registry.Current(q.ctx)
	if err != nil {
		return nil, err
	}
	subjects := s.Subjects(q.filter(allContexts))
	if q.flag("configured") {
		subjects = s.Configured()
	}
	subjects, err = q.readableSubjects(subjects)
	return page(q, subjects), err
}

func listVersions(q *request) (any, error) {
	s, err := q.registry.Current(q.ctx)
	if err != nil {
		return nil, err
	}
	versions, err := s.Versions(q.subject, q.filter(""))
	return page(q, versions), err
}

// byVersion returns the version in the path.
func (q *request) byVersion() (state.Version, error) {
	number, err := q.version()
	if err != nil {
		return state.Version{}, err
	}
	return q.registry.Version(q.ctx, q.subject, number, q.flag("deleted"))
}

func getVersion(q *request) (any, error)     { return q.versionResponse(q.byVersion()) }
func getVersionText(q *request) (any, error) { return q.textResponse(q.byVersion()) }

// getByMetadata returns the highest version whose metadata has the given keys and values.
func getByMetadata(q *request) (any, error) {
	keys, values := q.query["key"], q.query["value"]
	if len(keys) != len(values) {
		return nil, state.Errorf(http.StatusBadRequest, "each parameter key needs a parameter value")
	}
	s, err := q.registry.Current(q.ctx)
	if err != nil {
		return nil, err
	}
	numbers, err := s.Versions(q.subject, state.Filter{Deleted: q.flag("deleted")})
	if err != nil {
		return nil, err
	}
	for _, number := range slices.Backward(numbers) {
		v, err := s.Version(q.subject, number, true)
		var metadata struct{ Properties map[string]string }
		matches := json.Unmarshal(v.Metadata, &metadata) == nil
		withheld, unknown := contract.Withheld(v.Metadata), false
		for i, key := range keys {
			if slices.Contains(withheld, key) {
				unknown = true
				continue
			}
			value, found := metadata.Properties[key]
			matches = matches && found && value == values[i]
		}
		if matches && unknown {
			return nil, state.Errorf(state.CodeNotPermitted, "the properties %.200q of version %d are "+
				"encrypted; %s", withheld, number, contract.WithheldRemedy)
		}
		if matches || err != nil {
			return q.versionResponse(v, err)
		}
	}
	return nil, state.Errorf(state.CodeSchemaNotFound,
		"no version of subject %.300q has this metadata", q.subject)
}

func listReferrers(q *request) (any, error) {
	number, err := q.version()
	if err != nil {
		return nil, err
	}
	s, err := q.registry.Current(q.ctx)
	if err != nil {
		return nil, err
	}
	ids, err := s.ReferencedBy(q.subject, number)
	if err != nil || q.user == nil {
		return page(q, ids), err
	}
	var visible []int
	for _, id := range ids {
		uses, _ := s.Uses(q.subject, id, true) // none if the ID is in another context
		if uses, err = q.readableVersions(uses); err != nil {
			return nil, err
		} else if len(uses) > 0 {
			visible = append(visible, id)
		}
	}
	return page(q, visible), nil
}

// submission is the body of a request that registers, looks up or checks a schema.
type submission struct {
	schema.Definition
	ID      int `json:"id"`
	Version int `json:"version"`

	TagsToAdd     []json.RawMessage `json:"schemaTagsToAdd"`
	TagsToRemove  []json.RawMessage `json:"schemaTagsToRemove"`
	PropagateTags bool              `json:"propagateSchemaTags"`
}

// checkTags rejects a request to edit the schema's tags. They select the fields that rules hide, so
// it must not be ignored.
func (body submission) checkTags(s *state.State, subject string) error {
	edits := len(body.TagsToAdd)+len(body.TagsToRemove) > 0
	if body.PropagateTags && !edits {
		latest, _ := s.Version(subject, schema.Latest, false) // none in a new subject
		edits = inlineTags.MatchString(latest.Text)
	}
	if !edits {
		return nil
	}
	return state.Errorf(state.CodeInvalidSchema, "schemaTagsToAdd, schemaTagsToRemove and "+
		"propagateSchemaTags are not supported; put the tags in the schema or in its metadata")
}

// inlineTags matches the tags of Avro and JSON Schema, and the Protobuf options that have tags.
var inlineTags = regexp.MustCompile(`"confluent:tags"|confluent\.\w+_meta\)[^;]*\btags\b`)

// submitted returns the body, and the snapshot in which its references were authorized.
func (q *request) submitted() (body submission, s *state.State, err error) {
	body.ID = -1 // absent
	if err := q.decode(&body); err != nil {
		return body, nil, err
	}
	if body.Text == "" && body.Metadata == nil && body.RuleSet == nil {
		return body, nil, state.Errorf(state.CodeInvalidSchema, `the request has no schema; `+
			`send it as a string, as in {"schema": "{\"type\": \"string\"}"}`)
	}
	if s, err = q.registry.Cached(q.ctx); err != nil { // selectSubject has caught up
		return body, nil, err
	}
	err = q.requireReferences(s, q.subject, body.Definition)
	if hasCode(err, state.CodeInvalidSchema) && body.ID >= 0 {
		if mode, _ := s.Mode(q.subject, true); mode == state.Import {
			err = nil // the source can have lost a reference
		}
	}
	return body, s, err
}

func lookUp(q *request) (any, error) {
	body, s, err := q.submitted()
	if err != nil {
		return nil, err
	}
	return q.versionResponse(
		s.Lookup(q.subject, body.Definition, q.flag("normalize"), q.flag("deleted")))
}

func register(q *request) (any, error) {
	body, before, err := q.submitted()
	if err != nil {
		return nil, err
	}
	if err := body.checkTags(before, q.subject); err != nil {
		return nil, err
	}
	r := state.Registration{Subject: q.subject,
		Definition: body.Definition, Normalize: q.flag("normalize"), ID: body.ID, Version: body.Version}
	after, err := q.number("afterVersion", 0)
	if err != nil {
		return nil, err
	}
	if q.query.Has("afterVersion") {
		r.After = &after
	}
	v, err := q.registry.Add(q.ctx, r)
	if hasCode(err, state.CodeIncompatible) {
		// Add may have compared the schema with a version that is newer than before.
		if after, _ := q.registry.Cached(q.ctx); after == nil || q.hidesReasons(after) {
			err = state.Errorf(state.CodeIncompatible, reasonsWithheld)
		}
	}
	if err != nil {
		return nil, err
	}
	if _, err := before.Version(q.subject, v.Version.Version, false); err != nil {
		q.log("schema registered", "subject", q.subject, "version", v.Version.Version, "id", v.ID)
	}
	response := struct {
		ID      int    `json:"id"`
		Version int    `json:"version,omitempty"`
		GUID    string `json:"guid,omitempty"`
		*schema.Definition
	}{ID: v.ID}
	// Java's serializers execute the rules of a response that has a text. Python's client caches that
	// text, and can parse a Protobuf schema only in the form that it has sent.
	if v.Metadata != nil || v.RuleSet != nil {
		response.Definition = &v.Definition
		if body.Text != "" {
			response.Text = body.Text
			response.References = body.References
		}
	}
	if q.acceptsNewFields() {
		response.Version, response.GUID = v.Version.Version, v.GUID
	}
	return response, nil
}

func checkCompatibility(q *request) (_ any, err error) {
	number := 0 // as a registration would
	if q.variable("{version}") != "" {
		if number, err = q.version(); err != nil {
			return nil, err
		}
	}
	body, s, err := q.submitted()
	if err != nil {
		return nil, err
	}
	messages, err := s.Check(q.subject, number, body.Definition)
	if len(messages) > 0 && q.hidesReasons(s) {
		messages = []string{reasonsWithheld}
	}
	response := struct {
		Compatible bool     `json:"is_compatible"`
		Messages   []string `json:"messages,omitzero"`
	}{Compatible: len(messages) == 0}
	if q.flag("verbose") {
		response.Messages = append([]string{}, messages...)
	}
	return response, err
}

func deleteSubject(q *request) (any, error) {
	versions, err := q.registry.DeleteSubject(q.ctx, q.subject, q.flag("permanent"))
	if err == nil {
		q.log("schema subject deleted", "subject", q.subject, "permanent", q.flag("permanent"))
	}
	return append([]int{}, versions...), q.withoutReferrer(err)
}

func deleteVersion(q *request) (any, error) {
	number, err := q.version()
	if err != nil {
		return nil, err
	}
	number, err = q.registry.DeleteVersion(q.ctx, q.subject, number, q.flag("permanent"))
	if err == nil {
		q.log("schema version deleted", "subject", q.subject, "version", number,
			"permanent", q.flag("permanent"))
	}
	return number, q.withoutReferrer(err)
}
