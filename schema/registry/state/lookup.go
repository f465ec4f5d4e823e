package state

import (
	"crypto/sha256"
	"encoding/json"
	"iter"
	"slices"
	"strings"
	"unicode/utf8"

	"odradek/schema"
	"odradek/schema/contract"
)

// candidate is the definition in a request.
type candidate struct {
	subject string
	schema.Definition
	normalize bool
	parsed    schema.Schema // nil until parse succeeds
	release   func()        // the result of Parser.Admit, or nil
}

// close must be called when the request has been decided.
func (c *candidate) close() {
	if c.release != nil {
		c.release()
	}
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
		other, twice := bound[ref.Name]
		ambiguous := ref.Name == "" || (twice && other != ref)
		if ambiguous && s.effectiveMode(subject) != Import {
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
	if c.release == nil {
		c.release = s.options.Parser.Admit()
	}
	if c.parsed == nil {
		c.parsed, err = s.parseDefinition(c.subject, c.Definition, false)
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

// spellings returns the texts under which a parsed candidate can be stored. That of Odradek 0.4
// comes first, because it told some schemas apart that are now printed alike.
func (c *candidate) spellings() []string {
	if s, ok := c.parsed.(interface{ FormerText(normalized bool) string }); ok {
		return []string{s.FormerText(c.normalize), c.printed()}
	}
	return []string{c.printed()}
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
	defer c.close()
	request := c.Definition
	sent := contract.Of(request)
	filters := []filter{selectedBy(sent), selectedBy(s.inherit(c))}
	if e := s.formerMatch(c, request, s.newestFirst(subject, false), !c.isValue()); e != nil {
		return e.public(), nil
	}
	if sent == (contract.Terms{}) {
		filters = append(filters, anyVersion)
	}
	e, err := s.match(c, s.newestFirst(subject, false), filters...)
	if e == nil && deleted {
		e, err = s.match(c, s.newestFirst(subject, true), filters...)
	}
	if err != nil {
		return Version{}, err
	} else if e == nil {
		return Version{}, Errorf(CodeSchemaNotFound, "Schema not found in subject '%s'", subject)
	}
	return e.public(), nil
}

// filter selects versions by their metadata and rules.
type filter func(*entry) bool

func anyVersion(*entry) bool { return true }

func selectedBy(terms contract.Terms) filter {
	return func(e *entry) bool { return terms.Selects(e.terms, e.version) }
}

// match returns one of the versions that has the candidate's schema, or nil. It prefers earlier
// filters. The error is that of parsing the candidate.
func (s *State) match(c *candidate, versions iter.Seq[*entry], filters ...filter) (*entry, error) {
	for _, selects := range filters {
		var comparable, importing []*entry
		for e := range versions {
			switch {
			case !selects(e):
			case sameImports(c.subject, c.Definition, e.Definition):
				if e.Text == c.Text { // even if our parser rejects it
					return e, nil
				}
				comparable = append(comparable, e)
			case c.Type == e.Type && c.References == nil:
				importing = append(importing, e) // generated classes inline what a schema imports
			}
		}
		comparable = append(comparable, importing...)
		if len(comparable) == 0 || s.parse(c) != nil {
			continue
		}
		if found := s.closest(c, comparable); found != nil {
			return found, nil
		}
	}
	return nil, s.parse(c)
}

// closest returns the version that is another spelling of a parsed candidate, or nil.
func (s *State) closest(c *candidate, versions []*entry) (loose *entry) {
	for _, text := range c.spellings() {
		if i := slices.IndexFunc(versions, func(e *entry) bool { return e.Text == text }); i >= 0 {
			return versions[i]
		}
	}
	wanted := PrintsOf(c.parsed)
	for _, e := range versions {
		stored, ok := s.prints(e)
		if !ok {
			continue
		}
		reordered := stored.Normalized == wanted.Normalized
		if reordered && (c.normalize || stored.Text == wanted.Text) {
			return e
		}
		// If another registry printed it, that may have reordered its properties.
		reprinted := reordered && (!e.hasGUID || stored.Text != sha256.Sum256([]byte(e.Text)))
		if loose == nil && (reprinted || stored.Identity == wanted.Identity) {
			loose = e
		}
	}
	return loose
}
