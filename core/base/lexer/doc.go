// Package lexer splits a line of a test script or a scenario into words.
//
// A word of the form key=value is an option. A word or an option's value that starts with a double
// quote is a Go string literal, and may be empty or contain spaces.
package lexer
