// Command odradek contains the broker, its simulator, and client tools that work with any
// Kafka-compatible broker.
//
// This package holds main, the command tree (root.go) and the end-to-end tests. The commands are in
// the packages under internal, by subject; root.go shows which package has which. `odradek serve`
// is in cmd/internal/serve, because odradekd runs it too. The commands share these packages:
//
//	cmd/internal/cli      standard streams, tables, errors, exit statuses, help and flag values
//	cmd/internal/gctune   garbage collector settings
//	clierr                messages and hints for the errors of Kafka clients
//	connection            bootstrap, TLS and SASL flags; profiles; client creation
//	safety                --dry-run, --yes and --force for destructive commands
//	selection             topics, partitions, positions and configs named on the command line
//	spellings             the names that Kafka's tools and rpk use
//
// Operations that other front ends need belong in odradek/client/admin.
//
// Commands write only data to stdout, prompt only on a terminal, and report what they changed. The
// exit status is 0 on success, 1 on failure, 2 for a usage error and 130 after an interrupt.
package main
