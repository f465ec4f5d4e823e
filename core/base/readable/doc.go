// Package readable prepares text for people to read: it escapes control characters, shortens very
// long names, rounds durations, and compares words for spelling suggestions.
//
// Change text only when printing. Text that is hashed, compared or parsed must stay exact.
//
// Start with text.go.
package readable
