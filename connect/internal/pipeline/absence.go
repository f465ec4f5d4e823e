package pipeline

import (
	"context"
	"fmt"
	"slices"
	"strings"

	"odradek/connect"
	"odradek/connect/internal/transform"
	"odradek/schema"
)

// companionsMax bounds the field names that are remembered for one field of one topic.
const companionsMax = 10_000

const sampledWarning transform.Warning = "passing records that lack a field to hide, because " +
	"other records show no typo or rename; the topic stops if it cannot find those, so select the " +
	"records with a predicate, or list the field in optional.fields"

// Catalog is a source that knows the present and former fields of its records.
type Catalog interface {
	// NeverHad reports whether another topic has had a field, and this one has not.
	NeverHad(topic, field string) bool
}

// Samples gives access to other records of a sink's topics.
type Samples interface {
	Topics() []string
	// Read returns some of a topic's oldest and newest records, and those around near if it has that.
	Read(topic string, near *connect.Origin) ([]connect.Origin, error)
}

// evidence is what the records of one topic have shown about a step's required fields.
type evidence struct {
	sampled bool
	// companions has an entry for each field that a record has had. It lists the names that occurred
	// beside the field, and therefore are not its new name.
	companions map[string]map[string]bool
	// foreign has the fields that a sample found only in another topic.
	foreign map[string]bool
}

func (s *step) evidenceOf(topic string) *evidence {
	if s.evidence == nil {
		s.evidence = map[string]*evidence{}
	}
	e := s.evidence[topic]
	if e == nil {
		e = &evidence{companions: map[string]map[string]bool{}, foreign: map[string]bool{}}
		s.evidence[topic] = e
	}
	return e
}

// hidesRenamed reports whether an earlier step gives a field one of the required names.
func (s *step) hidesRenamed(earlier step) bool {
	return slices.ContainsFunc(s.required.Fields,
		func(field string) bool { return strings.Contains(earlier.value("renames"), ":"+field) })
}

// learn notes a record that has a field.
func (e *evidence) learn(q *transform.Requirement, r *connect.Record, field string) {
	if e.companions[field] == nil {
		e.companions[field] = map[string]bool{}
	}
	names := e.companions[field]
	for name := range q.Exposed(r) {
		if !names[name] && len(names) < companionsMax {
			names[strings.Clone(name)] = true
		}
	}
}

// explains reports whether a record that lacks a field cannot have it under another name.
func (e *evidence) explains(q *transform.Requirement, r *connect.Record, field string) bool {
	names := e.companions[field]
	if names == nil && e.foreign[field] {
		return true
	}
	for name := range q.Exposed(r) {
		if !names[name] {
			return false
		}
	}
	return true
}

// checkRequired fails if a record lacks a field that step i hides, unless a typo and a rename can
// be ruled out.
//
// They are ruled out for a sparse record whose other fields have all occurred beside the hidden
// one, and for a topic that has never had the field if another has. A sink has only samples as
// evidence. It can fail later, once retention has removed them, or miss a rename in a topic whose
// samples all lack the field.
func (p *Pipeline) checkRequired(
	ctx context.Context, i int, r *connect.Record, o *connect.Origin,
) error {
	s := &p.steps[i]
	q := &s.required
	if len(q.Fields) == 0 {
		return nil
	}
	if s.predicate.apply != nil {
		if matches, err := s.predicate.apply(r, o.Offset); err != nil || matches == s.negate {
			return err
		}
	}
	e := s.evidenceOf(o.Topic)
	for _, field := range q.Fields {
		switch {
		case q.Has(r, field):
			if e.sampled || e.companions[field] == nil { // most topics never need the evidence
				e.learn(q, r, field)
			}
		case q.Exempt(r):
		case q.Misplaced(r, field):
			return q.Unmet(field)
		case p.Catalog != nil && p.Catalog.NeverHad(o.Topic, field) && !s.followsRenames:
		case p.Samples == nil:
			return q.Unmet(field)
		default:
			if !e.explains(q, r, field) {
				if err := p.investigate(ctx, i, o, field); err != nil {
					return fmt.Errorf("%w (could not read other records: %v)", q.Unmet(field), err)
				}
				if !e.explains(q, r, field) {
					return q.Unmet(field)
				}
			}
			p.warn(s, sampledWarning, o.Topic)
		}
	}
	return nil
}

// investigate looks for a field in a record's topic, and then in the other topics.
func (p *Pipeline) investigate(ctx context.Context, i int, o *connect.Origin, field string) error {
	s := &p.steps[i]
	own := s.evidenceOf(o.Topic)
	preceded, err := p.sample(ctx, i, o.Topic, o)
	if err != nil || own.companions[field] != nil {
		return err
	}
	if !preceded && o.Offset > 0 {
		return nil // retention or compaction may have removed the records before a rename
	}
	own.foreign[field] = slices.ContainsFunc(p.Samples.Topics(), func(topic string) bool {
		other := s.evidenceOf(topic)
		if !other.sampled && other.companions[field] == nil {
			_, _ = p.sample(ctx, i, topic, o) // an unreadable topic is no evidence
		}
		return other.companions[field] != nil
	})
	return nil
}

// sample learns from records of a topic, as they would reach step i. It reports whether one with a
// row precedes near in its partition.
func (p *Pipeline) sample(
	ctx context.Context, i int, topic string, near *connect.Origin,
) (preceded bool, _ error) {
	origins, err := p.Samples.Read(topic, near)
	if err != nil {
		return false, err
	}
	q := &p.steps[i].required
	e := p.steps[i].evidenceOf(topic)
	for _, o := range origins {
		r := connect.SinkRecord{Origin: o}
		err := p.convert(ctx, &r)
		if schema.Outage(err) {
			return false, err
		}
		keep := err == nil && !transform.IsTruncate(&r.Record)
		for j := 0; j < i && keep; j++ {
			keep, err = p.steps[j].run(&r.Record, o.Offset)
			_, isWarning := err.(transform.Warning)
			keep = keep && (err == nil || isWarning)
		}
		if !keep || q.Exempt(&r.Record) {
			continue
		}
		if o.TopicPartition == near.TopicPartition && o.Offset < near.Offset {
			preceded = true
		}
		for _, field := range q.Fields {
			if q.Has(&r.Record, field) {
				e.learn(q, &r.Record, field)
			}
		}
	}
	e.sampled = true
	return preceded, nil
}
