package outline

import (
	"cmp"
	"slices"
	"strconv"
)

// Kind is what a statement declares.
type Kind int

// The kinds, in the order in which Sort puts them.
const (
	Syntax Kind = iota
	Package
	Import
	PublicImport
	Reserved
	Member // a field, a group, an enum value or a method
	Oneof
	Extensions
	Extend
	Message
	Enum
	Service
)

var keywords = map[string]Kind{"package": Package, "import": Import, "reserved": Reserved,
	"oneof": Oneof, "extensions": Extensions, "extend": Extend, "message": Message, "enum": Enum,
	"service": Service}

// Kind returns what the statement declares. A file counts as a Package.
func (s *Statement) Kind() Kind {
	if len(s.Words) == 0 {
		return Package
	}
	kind, isKeyword := keywords[s.Words[0]]
	assigns := slices.Contains(s.Words, "=")
	switch {
	case assigns && s.Last()[0] == '"':
		return Syntax
	case assigns || !isKeyword:
		return Member
	case kind == Import && slices.Contains(s.Words, "public"):
		return PublicImport
	}
	return kind
}

// Last returns the last word: the name of a type or package, the number of a member, or a string.
func (s *Statement) Last() string { return s.Words[len(s.Words)-1] }

// IsMap reports whether the words are [map < KEY , VALUE > NAME = NUMBER].
func (s *Statement) IsMap() bool { return len(s.Words) == 9 && s.Words[0] == "map" }

// Sort groups the statements at every depth by their kind.
func (s *Statement) Sort() {
	for _, inner := range s.Body {
		inner.Sort()
	}
	s.sortBody(func(a, b *Statement) int { return cmp.Compare(a.Kind(), b.Kind()) })
}

// sortBody does nothing if it would change the index of a message.
func (s *Statement) sortBody(compare func(a, b *Statement) int) {
	body := slices.SortedStableFunc(slices.Values(s.Body), compare)
	if slices.Equal(messages(body), messages(s.Body)) {
		s.Body = body
	}
}

// messages lists the statements that have a message index, with nil for the entry of a map.
func messages(body []*Statement) (all []*Statement) {
	for _, s := range body {
		switch kind := s.Kind(); {
		case s.IsMap():
			all = append(all, nil)
		case kind == Message, kind == Member && s.HasBody:
			all = append(all, s)
		case kind == Oneof, kind == Extend:
			all = append(all, messages(s.Body)...)
		}
	}
	return all
}

// Normalize also sorts imports, members and reservations, and replaces the types of fields with the
// result of qualify. The scope is the full name of s.
func (s *Statement) Normalize(scope string, qualify func(scope, name string) string) {
	var body []*Statement
	for _, inner := range s.Body {
		switch kind, words := inner.Kind(), inner.Words; {
		case kind == Reserved:
			body = append(body, splitReserved(words)...)
			continue
		case kind == Syntax && inner.Last() == `"proto2"`:
			continue
		case kind == Message:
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
	if s.Kind() != Service {
		s.sortBody(compareNormalized)
	}
	s.Body = slices.CompactFunc(s.Body, func(a, b *Statement) bool {
		return a.Kind() <= Reserved && slices.Equal(a.Words, b.Words)
	})
}

func splitReserved(words []string) (statements []*Statement) {
	for i, word := range words {
		if i == 0 || word == "," {
			statements = append(statements, &Statement{Words: []string{"reserved"}})
		} else {
			last := statements[len(statements)-1]
			last.Words = append(last.Words, word)
		}
	}
	return statements
}

func compareNormalized(a, b *Statement) int {
	if a.Kind() != b.Kind() || a.Kind() >= Extend {
		return cmp.Compare(a.Kind(), b.Kind())
	}
	return cmp.Or(cmp.Compare(a.number(), b.number()), slices.Compare(a.Words, b.Words))
}

// number is unsigned, so that an enum begins with its zero.
func (s *Statement) number() uint64 {
	if s.Kind() == Oneof && len(s.Body) > 0 {
		return s.Body[0].number()
	}
	n, _ := strconv.ParseInt(s.Last(), 0, 64) // 0 if it has none
	return uint64(n)
}
