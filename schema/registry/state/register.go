package state

import (
	"math"
	"slices"
	"strings"

	"odradek/schema"
	"odradek/schema/contract"
)

// Registration is a request to add a version to a subject.
type Registration struct {
	Subject string
	schema.Definition
	Normalize bool
	// ID requires the mode Import, and is otherwise below 1. Some clients send 0 for none, so that ID
	// also needs a Version. In other modes, Version is 0, the next version, or schema.Latest, which
	// adds a version unless the latest one has the definition.
	ID, Version int
	// After, if set, prevents a new version if the subject has a higher one, even a soft-deleted one.
	After *int
}

// Register returns the version that has the definition, and the records that add it if it is new.
// Metadata or rules without a text apply to the schema of the latest version.
func (s *State) Register(r Registration) (Version, []Record, error) {
	r.Subject = canonical(r.Subject)
	annotated := contract.Of(r.Definition) != contract.Terms{}
	if latest := first(s.newestFirst(r.Subject, false)); latest != nil && r.Text == "" && annotated {
		r.Type = latest.Type
		r.Text = latest.Text
		r.References = latest.References
	}
	c, err := s.newCandidate(r.Subject, r.Definition, r.Normalize)
	if err != nil {
		return Version{}, nil, err
	}
	defer c.close()
	known, invalid := s.registered(c, r.Version)
	if known != nil && (r.ID < 1 || r.ID == known.id) &&
		(r.Version < 1 || r.Version == known.version) {
		return known.public(), nil, nil
	}
	if err := checkSubject(r.Subject); err != nil {
		return Version{}, nil, err
	} else if err := s.checkWritable(r.Subject); err != nil {
		return Version{}, nil, err
	}
	var e *entry
	switch mode := s.effectiveMode(r.Subject); {
	case mode == Import:
		e, err = s.imported(c, r)
	case invalid != nil:
		err = invalid
	case r.ID > 0:
		err = Errorf(CodeNotPermitted, "Subject %s is not in import mode; omit the ID, or set the "+
			"mode to IMPORT", r.Subject)
	default:
		e, err = s.added(c, r)
	}
	if err != nil {
		return Version{}, nil, err
	} else if e == s.get(e.subject, e.version) {
		return e.public(), nil, nil
	}
	return e.public(), s.put(e.key(), e.value()), nil
}

// added returns the entry for a new version with an ID of the registry's choice.
func (s *State) added(c *candidate, r Registration) (*entry, error) {
	last := first(s.newestFirst(c.subject, true))
	if r.After != nil && last != nil && last.version > *r.After {
		return nil, Errorf(CodeOvertaken, "subject %q has versions after %d; read them, and retry",
			c.subject, *r.After)
	}
	if err := contract.Validate(r.RuleSet); err != nil {
		return nil, Errorf(CodeInvalidRuleSet, "invalid ruleSet: %v", err)
	}
	if names := contract.Withheld(c.Metadata); names != nil {
		return nil, Errorf(CodeNotPermitted, "a new version of subject %q would lack the properties "+
			"%.200q, which are encrypted; %s, or register it once with all of its metadata",
			c.subject, names, contract.WithheldRemedy)
	}
	if err := s.parseNew(c); err != nil {
		return nil, err
	}
	for _, ref := range c.References {
		if target := s.get(schema.Qualify(c.subject, ref.Subject), ref.Version); target.deleted {
			return nil, Errorf(CodeInvalidSchema, "Invalid schema: %s is deleted; refer to a live "+
				"version", ref)
		}
	}
	e := s.newEntry(c, c.printed())
	if r.Version != 0 || e.terms.Numbered() {
		c.Metadata = contract.WithVersion(c.Metadata, e.version)
		e = s.newEntry(c, e.Text)
	}
	if r.Version > 0 && r.Version != e.version {
		return nil, Errorf(CodeInvalidSchema, "the next version of subject %q is %d, not %d; omit "+
			"the version, or set the mode to IMPORT", c.subject, e.version, r.Version)
	}
	if messages := s.incompatibilities(c, s.predecessors(c)); len(messages) > 0 {
		return nil, Errorf(CodeIncompatible, "Schema being registered is incompatible with an earlier "+
			"schema for subject %q under %s: %s", c.subject, s.level(c.subject),
			strings.Join(messages, "; "))
	}
	e.id = s.HighestID(e.context) + 1
	texts := c.spellings()
	if !c.normalize {
		texts = append(texts, c.Text) // as another registry may store it
	}
	for _, text := range slices.Compact(texts) {
		d := c.Definition
		d.Text = text
		form := newContent(c.subject, d)
		for other := range s.withGUID(form.sum) {
			same := other.terms == form.terms && sameSource(other.Definition, form.Definition)
			if same && other.context == e.context {
				e.id, e.content = other.id, other.content
				return e, checkRange(e)
			}
		}
	}
	return e, checkRange(e)
}

// parseNew is like parse, but also rejects the faults that only a stored schema may have.
func (s *State) parseNew(c *candidate) error {
	if err := s.parse(c); err != nil {
		return err
	}
	strict, ok := c.parsed.(schema.Strict)
	if !ok || s.effectiveMode(c.subject) == Import || !s.enabled(c.subject, fieldValidateNew, true) {
		return nil
	}
	if err := strict.CheckNew(); err != nil {
		return Errorf(CodeInvalidSchema, "Invalid schema of type %s: %v, or set %s to false in the "+
			"config of subject %q", c.Format(), err, fieldValidateNew, c.subject)
	}
	return nil
}

// imported returns the entry with the client's ID, without a compatibility check. It keeps the text
// as it is, and thus the GUID, even if only other parsers accept it or its references are gone.
func (s *State) imported(c *candidate, r Registration) (*entry, error) {
	if r.ID < 0 || (r.ID == 0 && r.Version < 1) {
		return nil, Errorf(CodeNotPermitted, "Subject %s is in import mode; send the schema's ID, or "+
			"set the mode to READWRITE", c.subject)
	}
	text := c.Text
	isDescriptor := c.Type == schema.Protobuf && !strings.ContainsAny(text, ";{") // in base64
	if (r.Normalize || isDescriptor) && s.parse(c) == nil {
		text = c.printed()
	}
	e := s.newEntry(c, text)
	if e.id = r.ID; r.Version > 0 {
		e.version = r.Version
	}
	if holder := first(s.withID(e.context, e.id)); holder != nil {
		if !s.equivalent(holder, e) {
			return nil, Errorf(CodeNotPermitted, "Overwrite new schema with id %d is not permitted: "+
				"version %d of subject %q has that ID for another schema; import into another context",
				e.id, holder.version, holder.subject)
		} else if sameAnnotations(holder.Definition, e.Definition) {
			e.content = holder.content
		}
	}
	switch old := s.get(e.subject, e.version); {
	case old != nil && old.id != e.id:
		return nil, Errorf(CodeIDMismatch, "version %d of subject %q has ID %d, not %d; delete it "+
			"permanently, or import with another version", e.version, e.subject, old.id, e.id)
	case old != nil && !old.deleted && !contract.Completes(e.Definition, old.Definition):
		return old, nil
	}
	return e, checkRange(e)
}

// newEntry returns the subject's next version, without an ID. It skips the numbers that references
// still name after a loss of records, because the referring schemas would change their meaning.
func (s *State) newEntry(c *candidate, text string) *entry {
	d := c.Definition
	d.Text = text
	e := &entry{subject: c.subject, context: contextOf(c.subject), version: 1,
		content: newContent(c.subject, d)}
	e.hasGUID = true
	if last := first(s.newestFirst(c.subject, true)); last != nil {
		e.version = last.version + 1
	}
	for first(s.referringTo(e)) != nil {
		e.version++
	}
	return e
}

func checkRange(e *entry) error {
	switch {
	case e.id > math.MaxInt32:
		return Errorf(CodeNotPermitted, "ID %d exceeds the limit of %d; use another context",
			e.id, math.MaxInt32)
	case e.version > math.MaxInt32:
		return Errorf(CodeInvalidVersion, "version %d exceeds the limit of %d",
			e.version, math.MaxInt32)
	}
	return nil
}
