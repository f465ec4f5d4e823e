// Package authz checks changes to ACLs, users and quotas for the CLI and the web console.
//
// Brokers store almost any name and compare it literally, so a list or a regular expression
// silently matches nothing; names.go rejects those. It applies only to new entries: a stored entry
// must stay removable, whatever its name (removal.go). impact.go predicts who loses access. The
// prediction is advisory, because the brokers make all authorization decisions.
package authz
