package main

// The museum puts another file in the place of this one, for builds that count what they
// reach, or that have mutations.

// counters are above zero for each block of code that was reached.
func counters() [][]uint32 { return nil }

// choose puts a mutation in force, or ends that; zero stands for none.
func choose(int, bool) {}
