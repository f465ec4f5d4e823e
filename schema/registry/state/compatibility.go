package state

import (
	"fmt"
	"strings"

	"odradek/schema"
)

// Level is a compatibility level.
type Level string

// The levels. Backward means that a new schema reads the data of the latest version, Forward is the
// reverse, and Full is both. The transitive levels check all live versions.
const (
	None               Level = "NONE"
	Backward           Level = "BACKWARD"
	BackwardTransitive Level = "BACKWARD_TRANSITIVE"
	Forward            Level = "FORWARD"
	ForwardTransitive  Level = "FORWARD_TRANSITIVE"
	Full               Level = "FULL"
	FullTransitive     Level = "FULL_TRANSITIVE"
)

// ParseLevel accepts a level's name in any case.
func ParseLevel(text string) (Level, error) {
	switch l := Level(strings.ToUpper(text)); l {
	case None, Backward, BackwardTransitive, Forward, ForwardTransitive, Full, FullTransitive:
		return l, nil
	}
	return "", Errorf(CodeInvalidLevel, "invalid compatibility level %.40q; use NONE, BACKWARD, "+
		"FORWARD, FULL, BACKWARD_TRANSITIVE, FORWARD_TRANSITIVE or FULL_TRANSITIVE", text)
}

func (l Level) split() (direction Level, transitive bool) {
	name, transitive := strings.CutSuffix(string(l), "_TRANSITIVE")
	return Level(name), transitive
}

// Check returns the reasons why a definition is incompatible with a version of the subject under
// the subject's level, or none. Version 0 selects the versions that a registration would check.
func (s *State) Check(subject string, version int, d schema.Definition) ([]string, error) {
	subject = canonical(subject)
	var against []*entry
	// As in Confluent's registry, anything is compatible with the latest version of a new subject.
	if e, err := s.find(subject, version, false); err == nil {
		against = []*entry{e}
	} else if version != 0 && version != schema.Latest {
		return nil, err
	}
	c, err := s.newCandidate(subject, d, false)
	if err != nil {
		return nil, err
	}
	defer c.close()
	switch known, _ := s.registered(c, 0); {
	case known == nil:
		err = s.parseNew(c)
	case version == 0:
		return nil, nil
	default:
		err = s.parse(c)
	}
	if err != nil {
		return nil, err
	}
	if version == 0 {
		against = s.predecessors(c)
	}
	return s.incompatibilities(c, against), nil
}

// predecessors returns the versions against which a new version is checked.
func (s *State) predecessors(c *candidate) (against []*entry) {
	_, transitive := s.level(c.subject).split()
	for e := range s.newestFirst(c.subject, false) {
		against = append(against, e)
		if !transitive && s.sameGroup(c, e) {
			break
		}
	}
	return against
}

func (s *State) incompatibilities(c *candidate, against []*entry) []string {
	messages := s.reservationFaults(c)
	direction, _ := s.level(c.subject).split()
	for _, e := range against {
		if direction == None || len(messages) >= schema.IncompatibilitiesMax {
			break
		}
		if s.sameGroup(c, e) {
			messages = append(messages, s.compare(c, e, direction)...)
		}
	}
	return messages[:min(len(messages), schema.IncompatibilitiesMax)]
}

func (s *State) compare(c *candidate, e *entry, direction Level) (messages []string) {
	const remedy = "use another subject, or set the compatibility level to NONE"
	if e.Type != c.Type {
		return []string{fmt.Sprintf("version %d has the type %s, not %s; %s",
			e.version, e.Format(), c.Format(), remedy)}
	}
	old, err := s.Parse(e.subject, e.Definition)
	if err != nil {
		return []string{fmt.Sprintf("version %d cannot be checked (%v); %s", e.version, err, remedy)}
	}
	if direction != Forward {
		for _, i := range s.canRead(c.subject, c.parsed, old) {
			messages = append(messages, fmt.Sprintf(
				"the new schema (the reader) cannot read version %d (the writer): %s", e.version, i))
		}
	}
	if direction != Backward {
		for _, i := range s.canRead(c.subject, old, c.parsed) {
			messages = append(messages, fmt.Sprintf(
				"version %d (the reader) cannot read the new schema (the writer): %s", e.version, i))
		}
	}
	return messages
}

// canRead applies the subject's policy. LOGICAL only compares Avro's logical types and scales, and
// makes none of Confluent's checks for Flink and Iceberg.
func (s *State) canRead(subject string, reader, writer schema.Schema) []schema.Incompatibility {
	logical, ok := reader.(interface {
		CanReadLogical(schema.Schema) []schema.Incompatibility
	})
	if ok && strings.EqualFold(s.nearest(subject, fieldPolicy).text(fieldPolicy), "LOGICAL") {
		return logical.CanReadLogical(writer)
	}
	return reader.CanRead(writer)
}
