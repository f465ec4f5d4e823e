package main

import (
	"fmt"
	"runtime"

	"github.com/spf13/cobra"

	"odradek/cmd/internal/cli"
	"odradek/node/version"
)

func versionCommand(c *cli.Console) *cobra.Command {
	command := &cobra.Command{
		Use:     "version [flags]",
		Short:   "Print the version of this binary",
		Example: cli.Examples("odradek version", "odradek version --json"),
		Args:    cli.Args(0, 0, "nothing"),
	}
	asJSON := cli.JSONFlag(command)
	command.RunE = func(*cobra.Command, []string) error {
		if !*asJSON {
			_, err := fmt.Fprintln(c.Out, "odradek version", version.Current())
			return err
		}
		rows := &cli.Table{Columns: []string{"version", "go version", "os", "arch"}}
		rows.Add(version.Current(), runtime.Version(), runtime.GOOS, runtime.GOARCH)
		return c.Print(rows, true)
	}
	return command
}
