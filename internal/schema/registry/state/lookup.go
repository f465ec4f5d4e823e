package state

import (
	"crypto/sha256"
	"encoding/json"
	"slices"
	"strings"
	"unicode/utf8"

	"odradek/internal/schema"
)

// candidate is the definition in a request.
type candidate struct {
	subject string
	schema.Definition
	normalize bool
	parsed    schema.Schema // nil until parse succeeds
}

// newCandidate checks what needs no parser, and replaces "latest" in references by a number.
func (s *State) newCandidate(
	subject string, d schema.Definition, normalize bool,
) (*candidate, error) {
	switch size := len(d.Text) + len(d.Metadata) + len(d.RuleSet); {
	case size > schema.TextBytesMax:
		return nil, Errorf(CodeTooLarge, "the schema has %d bytes; the limit is %d",
			size, schema.TextBytesMax)
	case d.Text == "":
		return nil, Errorf(CodeInvalidSchema, `Empty schema; put its text in the field "schema"`)
	case !utf8.ValidString(d.Text):
		return nil, Errorf(CodeInvalidSchema, "Invalid schema: the text is not UTF-8")
	case len(d.References) > schema.ImportsMax:
		return nil, Errorf(CodeInvalidSchema, "Invalid schema: it has %d references; the limit is %d",
			len(d.References), schema.ImportsMax)
	case !isObject(d.Metadata) || !isObject(d.RuleSet):
		return nil, Errorf(CodeInvalidSchema, "Invalid schema: metadata and ruleSet must be objects")
	}
	d.References = slices.Clone(d.References)
	bound := map[string]schema.Reference{}
	for i, ref := range d.References {
		if other, twice := bound[ref.Name]; ref.Name == "" || twice && other != ref {
			return nil, Errorf(CodeInvalidSchema, "Invalid schema: %s needs a name of its own", ref)
		} else if strings.HasPrefix(nameOf(ref.Subject), ":.") {
			return nil, Errorf(CodeInvalidSchema, "Invalid schema: %s names two contexts", ref)
		}
		bound[ref.Name] = ref
		if ref.Version != schema.Latest {
			continue
		} else if e := first(s.newestFirst(schema.Qualify(subject, ref.Subject), false)); e != nil {
			d.References[i].Version = e.version
		}
	}
	return &candidate{subject: subject, Definition: newContent(subject, d).Definition,
		normalize: normalize || s.enabled(subject, fieldNormalize, false)}, nil
}

func isObject(raw json.RawMessage) bool {
	return len(raw) == 0 || json.Unmarshal(raw, &struct{}{}) == nil
}

func (s *State) parse(c *candidate) (err error) {
	if c.parsed == nil {
		c.parsed, err = s.Parse(c.subject, c.Definition)
	}
	return err
}

// printed returns the text to store.
func (c *candidate) printed() string {
	if c.normalize {
		return c.parsed.Normalized()
	}
	return c.parsed.Text()
}

// Lookup returns the subject's version that has a definition. It can be soft-deleted if deleted is
// set and no live version matches.
func (s *State) Lookup(
	subject string, d schema.Definition, normalize, deleted bool,
) (Version, error) {
	subject = canonical(subject)
	if first(s.newestFirst(subject, deleted)) == nil {
		return Version{}, subjectNotFound(subject)
	}
	c, err := s.newCandidate(subject, d, normalize)
	if err != nil {
		return Version{}, err
	}
	e, err := s.match(c, false)
	if e == nil && deleted {
		e, err = s.match(c, true)
	}
	if err != nil {
		return Version{}, err
	} else if e == nil {
		return Version{}, Errorf(CodeSchemaNotFound, "Schema not found in subject '%s'", subject)
	}
	return e.public(), nil
}

// match returns the subject's newest version with the candidate's definition, or nil. It parses
// only if no text is equal, so it also finds a stored schema that our parser rejects. A candidate
// without metadata and rules, as serializers send it, matches a version that has them.
func (s *State) match(c *candidate, deleted bool) (*entry, error) {
	var comparable []*entry
	for e := range s.newestFirst(c.subject, deleted) {
		if sameImports(c.subject, c.Definition, e.Definition) &&
			(c.Metadata == nil && c.RuleSet == nil || sameAnnotations(c.Definition, e.Definition)) {
			if e.Text == c.Text {
				return e, nil
			}
			comparable = append(comparable, e)
		}
	}
	if err := s.parse(c); err != nil || len(comparable) == 0 {
		return nil, err
	}
	text := c.printed()
	if i := slices.IndexFunc(comparable, func(e *entry) bool { return e.Text == text }); i >= 0 {
		return comparable[i], nil
	}
	wanted := PrintsOf(c.parsed)
	var loose *entry
	for _, e := range comparable {
		stored, ok := s.prints(e)
		switch {
		case !ok || stored.Normalized != wanted.Normalized:
		case c.normalize || stored.Text == wanted.Text:
			return e, nil
		case loose == nil && (!e.hasGUID || stored.Text != sha256.Sum256([]byte(e.Text))):
			loose = e // another registry printed it, and may have reordered its properties
		}
	}
	return loose, nil
}
