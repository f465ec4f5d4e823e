// Package safety implements the convention of destructive commands: validate everything, show what
// will be destroyed, stop there with --dry-run, and ask on a terminal unless --yes is given.
//
// Start with guard.go. The checks themselves are in client/admin, which the web console
// shares. The convention is documented in docs/start/cli.md and `odradek help previews`.
package safety
