// Package workload has the benchmark's queries and their input. queries.go and
// Queries.java hold the same topologies, and must change together.
//
// It links neither the broker nor Pebble, which would count towards the memory of
// the application.
package workload
