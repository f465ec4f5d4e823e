// Package gotool runs the go command for the tools that build a modified copy of the repository:
// cmd/museum and `odradek sim coverage`. Modified files are passed in an overlay, so the checkout
// never changes.
package gotool
