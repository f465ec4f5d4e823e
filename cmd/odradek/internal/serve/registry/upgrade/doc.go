// Package upgrade tests that a registry continues with what the released binary has stored, and
// beside it. Run it with `make upgrade`.
package upgrade
