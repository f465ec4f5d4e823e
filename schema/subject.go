package schema

import "strings"

// DefaultContext is the context of subjects without a qualifier.
const DefaultContext = "."

// SplitSubject splits ":.context:name" into ".context" and "name". Any other subject is in
// DefaultContext. The name is empty for ":.context:" and ":.context", which denote the context.
func SplitSubject(subject string) (context, name string) {
	if !strings.HasPrefix(subject, ":.") {
		return DefaultContext, subject
	}
	context, name, _ = strings.Cut(subject[1:], ":")
	return context, name
}

// JoinSubject is the inverse of SplitSubject. It omits the default context.
func JoinSubject(context, name string) string {
	if context == DefaultContext {
		return name
	}
	return ":" + context + ":" + name
}

// Qualify returns the subject that a schema of the subject parent means by subject. An unqualified
// subject is in its parent's context.
func Qualify(parent, subject string) string {
	context, name := SplitSubject(subject)
	if name == subject {
		context, _ = SplitSubject(parent)
	}
	return JoinSubject(context, name)
}
