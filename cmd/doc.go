// Package cmd has no code. Its folders are the programs that users install.
//
//	odradekd    the broker alone
//	odradek     the broker, its tools, the console and the simulator
//	seededtest  `go test` on a seeded Go runtime, for package sim/simtest
//
// One folder is a library:
//
//	labcmd      the command line of a user's program with its own variants of the protocol
//
// They share these:
//
//	internal/serve      `odradek serve`, which odradekd runs too
//	internal/scenarios  `odradek sim play` and `odradek sim sweep`, which labcmd runs too
//	internal/cli        standard streams, tables, errors and exit statuses
//	internal/gctune     the settings of the garbage collector
//
// The tools that develop Odradek are in dev.
package cmd
