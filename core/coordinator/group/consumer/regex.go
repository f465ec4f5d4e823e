package consumer

import (
	"odradek/core/kafka"
	"odradek/core/pattern"
)

// compileRegex compiles a subscription's regular expression.
func compileRegex(text string) (pattern.Pattern, *rejection) {
	compiled, reason := pattern.Compile(text)
	if reason != "" {
		return compiled, reject(kafka.ErrInvalidRegularExpression,
			"SubscribedTopicRegex `%s` is not a valid regular expression: %s.", shorten(text), reason)
	}
	return compiled, nil
}

// shorten truncates text for an error message, so that an oversized pattern is not echoed in full.
func shorten(text string) string {
	const shown = 200
	if len(text) <= shown {
		return text
	}
	return text[:shown] + "..."
}

// regexChange describes how a heartbeat changes a member's regular expression.
type regexChange int8

const (
	// regexSame means no change.
	regexSame regexChange = iota
	// regexChanged means that the new expression is unresolved: it has not been matched against the
	// topic names yet. Raising the group epoch is deferred until the matches are known.
	regexChanged
	// regexResolved means that the new expression is already resolved, or empty.
	regexResolved
)
