// Package secrets resolves config providers within allow lists, and removes resolved values and
// passwords from errors and logs. Read resolver.go first.
package secrets
