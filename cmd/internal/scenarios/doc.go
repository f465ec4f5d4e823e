// Package scenarios implements the commands that run scenario files, for `odradek sim` and for the
// programs that users build with package labcmd:
//
//	play*.go     play runs a scenario, and prints its story
//	sweep*.go    sweep is the command line of lab/sweep
//	program.go   a program that has only these two commands
//
// Users compile this package and all that it imports, so it must not import the other commands.
//
// Read play.go first.
package scenarios
