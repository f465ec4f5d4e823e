package labcmd

import (
	"os"

	"odradek/cmd/internal/cli"
	"odradek/cmd/internal/scenarios"
	"odradek/lab/protocols"
)

// Main runs the command in [os.Args] with the built-in variants and the given ones, and exits.
//
// It first validates each variant, and exits with status 2 if a name is malformed or taken, or if
// a base, a waived invariant or a setting is unknown.
func Main(variants ...protocols.Variant) {
	os.Exit(scenarios.Run(cli.SignalContext(), os.Args, cli.NewConsole(), variants))
}
