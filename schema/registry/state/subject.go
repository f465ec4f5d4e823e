package state

import (
	"strings"
	"unicode"
	"unicode/utf8"

	"odradek/schema"
)

const (
	subjectBytesMax = 4096
	anyContext      = ":*:"
	// globalContext is where Confluent 8 keeps the settings of all contexts.
	globalContext = ":.__GLOBAL:"
)

// canonical returns the one spelling of a subject or a scope that the state uses.
func canonical(subject string) string {
	if !strings.HasPrefix(subject, ":.") || strings.HasPrefix(subject, ":.::.") {
		return subject // the latter is invalid, and must not turn into a subject of another context
	}
	return schema.JoinSubject(schema.SplitSubject(subject))
}

func contextOf(subject string) string {
	context, _ := schema.SplitSubject(subject)
	return context
}

func nameOf(subject string) string {
	_, name := schema.SplitSubject(subject)
	return name
}

// checkScope validates a subject, a context or "" before something is stored under it.
func checkScope(scope string) error {
	context, name := schema.SplitSubject(scope)
	var problem string
	switch {
	case len(scope) > subjectBytesMax:
		return Errorf(CodeInvalidSubject, "the subject has %d bytes; the limit is %d",
			len(scope), subjectBytesMax)
	case !utf8.ValidString(scope) || strings.ContainsFunc(scope, unicode.IsControl):
		problem = "it must be UTF-8 without control characters"
	case strings.HasPrefix(name, ":.") || strings.HasPrefix(name, anyContext):
		problem = "it must be in exactly one context"
	case name == "__GLOBAL" || name == "__EMPTY" || name != "" && context == ".__GLOBAL":
		problem = "the name is reserved"
	case strings.ContainsFunc(context, func(r rune) bool {
		return !unicode.IsLetter(r) && !unicode.IsDigit(r) && !strings.ContainsRune("._-", r)
	}):
		problem = "a context's name consists of letters, digits, '.', '_' and '-'"
	default:
		return nil
	}
	return Errorf(CodeInvalidSubject, "invalid subject %q: %s", scope, problem)
}

func checkSubject(subject string) error {
	if nameOf(subject) == "" {
		return Errorf(CodeInvalidSubject, "invalid subject %.100q: the name is empty", subject)
	}
	return checkScope(subject)
}

// covers reports whether a version is within a scope.
func covers(scope string, e *entry) bool {
	if nameOf(scope) != "" {
		return e.subject == scope
	}
	return scope == "" || scope == globalContext || e.context == contextOf(scope)
}
