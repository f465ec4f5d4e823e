// Package table implements the operators on tables: stores, views, aggregations and joins.
//
// A [Table] offers its consumers a sequence of changes and lookups by key. A stored table serves
// both from its store. A view, such as a filter or a join, has no state and computes both from its
// inputs. By the time a change is emitted, lookups return its new row, unless it is superseded.
//
// Operators build on package flow, and report failures through their task. Read table.go first.
// The files foreign_key*.go have the foreign-key join; foreign_key.go describes its protocol.
// history.go describes the stores of a versioned table.
package table
