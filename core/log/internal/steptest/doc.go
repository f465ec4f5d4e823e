// Package steptest has no code of its own. Its tests interrupt each operation of a log at every
// step, and compare the log with a model. They use only the exported API of package log.
//
// Read steps_test.go first. Package dev/testkit/enumerate explains the method.
package steptest
