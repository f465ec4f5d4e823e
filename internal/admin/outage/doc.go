// Package outage finds out whether requests fail because the controller quorum has no leader, and
// which voters are unreachable. The CLI and the web console report its findings.
//
// It never infers a lost quorum from a timeout alone. A broker must be responding and yet fail to
// reach an active controller, and no other broker may reach one. Start with diagnose.go.
package outage
