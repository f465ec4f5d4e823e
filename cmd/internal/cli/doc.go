// Package cli holds the command-line conventions that the programs odradek and odradekd share:
//
//	console.go                     the standard streams of a command
//	table.go, json.go              results for terminals, pipes and JSON
//	progress.go, prompt.go         progress lines and password prompts
//	error.go, exit.go              errors, hints and exit statuses
//	help.go, usage.go              the help layout, argument checks and spelling suggestions
//	values.go, units.go            parsers for flag values
//	text_file.go, output_file.go   the files that a command reads and writes
//
// Only data goes to stdout; messages go to stderr. Control characters in names are escaped before
// they reach a terminal.
//
// odradekd links only what a broker needs, so the package must never import a Kafka client library,
// client/admin, the simulator or a connector. Package clierr explains the errors of clients.
//
// Read console.go first.
package cli
