package protobuf

import (
	"cmp"
	"slices"
	"strconv"
)

// statementKind is what a statement declares.
type statementKind int

// The kinds, in the order in which Sort puts them.
const (
	syntaxStatement statementKind = iota
	packageStatement
	importStatement
	publicImportStatement
	reservedStatement
	memberStatement // a field, a group, an enum value or a method
	oneofStatement
	extensionsStatement
	extendStatement
	messageStatement
	enumStatement
	serviceStatement
)

var statementKeywords = map[string]statementKind{
	"package":    packageStatement,
	"import":     importStatement,
	"reserved":   reservedStatement,
	"oneof":      oneofStatement,
	"extensions": extensionsStatement,
	"extend":     extendStatement,
	"message":    messageStatement,
	"enum":       enumStatement,
	"service":    serviceStatement,
}

// Kind returns what the statement declares. A file counts as a packageStatement.
func (s *statement) Kind() statementKind {
	if len(s.Words) == 0 {
		return packageStatement
	}
	kind, isKeyword := statementKeywords[s.Words[0]]
	assigns := slices.Contains(s.Words, "=")
	switch {
	case assigns && s.Last()[0] == '"':
		return syntaxStatement
	case assigns || !isKeyword:
		return memberStatement
	case kind == importStatement && slices.Contains(s.Words, "public"):
		return publicImportStatement
	}
	return kind
}

// Last returns the last word: the name of a type or package, the number of a member, or a string.
func (s *statement) Last() string { return s.Words[len(s.Words)-1] }

// IsMap reports whether the words are [map < KEY , VALUE > NAME = NUMBER].
func (s *statement) IsMap() bool { return len(s.Words) == 9 && s.Words[0] == "map" }

// Sort groups the statements at every depth by their kind.
func (s *statement) Sort() {
	for _, inner := range s.Body {
		inner.Sort()
	}
	s.sortBody(func(a, b *statement) int { return cmp.Compare(a.Kind(), b.Kind()) })
}

// sortBody does nothing if it would change the index of a message.
func (s *statement) sortBody(compare func(a, b *statement) int) {
	body := slices.SortedStableFunc(slices.Values(s.Body), compare)
	if slices.Equal(indexedMessages(body), indexedMessages(s.Body)) {
		s.Body = body
	}
}

// indexedMessages lists the statements that have a message index, with nil for the entry of a map.
func indexedMessages(body []*statement) (all []*statement) {
	for _, s := range body {
		switch kind := s.Kind(); {
		case s.IsMap():
			all = append(all, nil)
		case kind == messageStatement, kind == memberStatement && s.HasBody:
			all = append(all, s)
		case kind == oneofStatement, kind == extendStatement:
			all = append(all, indexedMessages(s.Body)...)
		}
	}
	return all
}

// Normalize also sorts imports, members and reservations, and replaces the types of fields with the
// result of qualify. The scope is the full name of s.
func (s *statement) Normalize(scope string, qualify func(scope, name string) string) {
	var body []*statement
	for _, inner := range s.Body {
		switch kind, words := inner.Kind(), inner.Words; {
		case kind == reservedStatement:
			body = append(body, splitReserved(words)...)
			continue
		case kind == syntaxStatement && inner.Last() == `"proto2"`:
			continue
		case kind == messageStatement:
			inner.Normalize(scope+"."+inner.Last(), qualify)
		case inner.HasBody:
			inner.Normalize(scope, qualify)
		case inner.IsMap():
			words[4] = qualify(scope, words[4])
		case len(words) >= 4 && words[len(words)-2] == "=":
			words[len(words)-4] = qualify(scope, words[len(words)-4])
		}
		body = append(body, inner)
	}
	s.Body = body
	if s.Kind() != serviceStatement {
		s.sortBody(compareNormalized)
	}
	s.Body = slices.CompactFunc(s.Body, func(a, b *statement) bool {
		return a.Kind() <= reservedStatement && slices.Equal(a.Words, b.Words)
	})
}

func splitReserved(words []string) (statements []*statement) {
	for i, word := range words {
		if i == 0 || word == "," {
			statements = append(statements, &statement{Words: []string{"reserved"}})
		} else {
			last := statements[len(statements)-1]
			last.Words = append(last.Words, word)
		}
	}
	return statements
}

func compareNormalized(a, b *statement) int {
	if a.Kind() != b.Kind() || a.Kind() >= extendStatement {
		return cmp.Compare(a.Kind(), b.Kind())
	}
	return cmp.Or(cmp.Compare(a.number(), b.number()), slices.Compare(a.Words, b.Words))
}

// number is unsigned, so that an enum begins with its zero.
func (s *statement) number() uint64 {
	if s.Kind() == oneofStatement && len(s.Body) > 0 {
		return s.Body[0].number()
	}
	n, _ := strconv.ParseInt(s.Last(), 0, 64) // 0 if it has none
	return uint64(n)
}
