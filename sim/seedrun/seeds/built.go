package main

// The functions in this file are stubs. dev/museum replaces the file with generated code when it
// builds this program with coverage counters or mutations.

// counters returns the coverage counters. A counter is nonzero if its block was reached.
func counters() [][]uint32 { return nil }

// choose enables or disables the mutation with the given number. Number 0 stands for no mutation.
// It reports whether a run has reached the mutation since the previous call.
func choose(int, bool) (reached bool) { return false }
