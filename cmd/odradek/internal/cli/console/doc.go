// Package console provides the standard streams of a command and formats its output: tables for
// terminals, pipes and JSON, progress lines, and password prompts.
//
// Only data goes to stdout; messages go to stderr. Control characters in names are escaped before
// they reach a terminal.
package console
