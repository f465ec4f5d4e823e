// Command odradek contains the broker, its simulator, and client tools that work with any
// Kafka-compatible broker.
//
// This package holds main, the command tree (root.go) and the end-to-end tests. Each command family
// is a package under internal that exports Command. The families share these packages:
//
//	console     standard streams, tables and progress lines
//	clierr      errors, hints and exit statuses
//	cmdline     help layout, argument checks and suggestions
//	connection  bootstrap, TLS and SASL flags; client creation
//	safety      --dry-run, --yes and --force for destructive commands
//	spellings   the names that Kafka's tools and rpk use
//	selection   topics and partitions named on the command line
//	position    earliest, latest, -N and @TIME
//	settings    NAME=VALUE configs
//	textfile    size-limited text files
//	gctune      garbage collector settings
//
// Operations that other front ends need belong in odradek/internal/admin.
//
// Commands write only data to stdout, prompt only on a terminal, and report what they changed. The
// exit status is 0 on success, 1 on failure, 2 for a usage error and 130 after an interrupt.
package main
