// Package pattern compiles regular expressions sent by clients. They use RE2 syntax and match
// in linear time, but a short expression can compile to gigabytes, so the compiled size is
// limited.
//
// Invariant: for an expression that Compile accepts, Size bounds the matching cost per input
// byte.
//
// Read Compile in pattern.go.
package pattern
