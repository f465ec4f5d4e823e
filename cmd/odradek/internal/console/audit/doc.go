// Package audit writes the web console's audit log: one line for each attempted change, and for
// each page that is denied.
//
// Handler wraps the whole console, so it also sees the requests that are rejected before routing.
// An Action describes a route by the fields that are safe to log. Package web records the outcome
// in the request's Entry, and a route's handler adds what only it knows, such as old values.
//
// What it must never do: log a form field that no Action lists, or a line of unbounded length.
//
// Read handler.go first. See docs/reference/console.md.
package audit
