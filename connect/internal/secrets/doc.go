// Package secrets resolves config providers within allow lists, and collects the resolved values
// and passwords that errors and logs must not contain.
package secrets
