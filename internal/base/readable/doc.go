// Package readable prepares text for people to read: it escapes control characters, shortens very
// long names and rounds durations.
//
// Apply it only when printing. Text that is hashed, compared or parsed must stay exact.
//
// Start with text.go.
package readable
