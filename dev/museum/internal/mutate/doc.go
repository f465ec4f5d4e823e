// Package mutate generates bugs from the syntax tree. Each is a small local change that resembles a
// human mistake, such as a dropped guard or an off-by-one bound.
//
// Load parses and type-checks packages, Package.Mutations lists all their possible mutations, and
// Draw picks a sample that depends only on the sources and a seed. A Mutation is a byte range of
// one file and its replacement text.
//
// The package must never write a file or draw a mutation that does not compile. It skips code that
// is recognisably unobservable, such as error messages; excluded.go has the rules.
//
// Read kinds.go first, then walk.go.
package mutate
