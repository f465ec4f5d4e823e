package main

// museum replaces this file in builds with coverage counters or mutations.

// counters returns the coverage counters. A counter is nonzero if its block was reached.
func counters() [][]uint32 { return nil }

// choose enables or disables a mutation. Zero means none.
func choose(int, bool) {}
