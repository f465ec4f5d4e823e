// Package learn implements `odradek learn`, which serves the playground (serve.go), and its
// subcommands, which present the course in a terminal (study*.go) and grade its code labs
// (codelab_*.go).
//
// The subcommands keep no state: a student's progress is the files in a directory. They must never
// change an existing file.
//
// Read study.go first. See docs/lab/course.md.
package learn
