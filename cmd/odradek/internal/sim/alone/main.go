package main

import (
	"os"

	"odradek/cmd/internal/cli"
	"odradek/cmd/odradek/internal/sim"
)

func main() {
	c := cli.NewConsole()
	command := sim.Command(c)
	command.SilenceErrors = true
	command.SilenceUsage = true
	err := command.ExecuteContext(cli.SignalContext())
	os.Exit(cli.ReportWith(c.Err, "odradek sim", err, cli.ExplainSystem))
}
