// Package graph is the untyped form of a topology: its nodes, topics and stores.
//
// A [Builder] collects them together with any validation errors. [Builder.Build] divides the nodes
// into subtopologies, and [Graph.Resolve] derives the partition counts of the internal topics. The
// package never runs an operator. Read builder.go first.
package graph
