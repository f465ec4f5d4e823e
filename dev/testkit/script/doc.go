// Package script runs test scripts: files in testdata in which each command is followed by its
// expected output. A test implements the commands; this package does the rest.
//
//	# A comment. Comments and blank lines are kept as they are.
//	join alice timeout=5s topics=a,b
//	    epoch 1
//
// Run executes each file as a subtest, replaces the output in it by what the commands print, and
// fails if the file would change. With -rewrite it updates the file instead, so to add a test,
// write the commands, run "go test -rewrite" and review the diff.
//
// # Commands
//
// A command is one line: a name and arguments, separated by spaces. An argument of the form
// key=value is an option. An argument or an option's value that starts with a double quote is a
// Go string literal, and may be empty or contain spaces.
//
// A missing or malformed argument fails the test, and so does an argument that the test never
// reads. Failures report the file and line of the command.
//
// # Output
//
// A Format defines which lines are output. New scripts should use Indented.
//
//	Indent: "    "     Prefixes: {"log:"}    Separator: " => "    Prompt: "$ "
//
//	put a              put a                 put a => ok          $ put a
//	    ok             log: a                                     ok
//
// Check and Cases compare other output with a golden file. Only tests may import this package.
//
// Read script.go, then command.go.
package script
