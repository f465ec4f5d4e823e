package serve

import (
	"context"
	"fmt"
	"os"
	"strings"

	"github.com/spf13/cobra"

	"odradek/cmd/internal/cli"
	"odradek/node/logdir"
)

// InitCommand returns `odradek init`.
func InitCommand(c *cli.Console) *cobra.Command {
	command := &cobra.Command{
		Use:   "init DIR...",
		Short: "Prepare a new log directory",
		Long: `Prepare new log directories for a node that has auto.init.log.dirs.enable=false. Such a
node does not use a missing or empty directory, because its disk may only be unmounted. With the
default setting, this command is needed only for a data disk that replaces one at the same path.

Run it as the node's user, after mounting the disk, and check the mount point in the output. It
creates DIR if necessary, and leaves a directory that is already initialized unchanged.

Piped output is tab-separated: directory, mount point, status.`,
		Example: cli.Examples(
			"odradek init /disk2/odradek",
			"odradek init /disk1/odradek,/disk2/odradek   # a value of log.dirs",
		),
		Args: cli.Args(1, -1, "the directories"),
	}
	asJSON := cli.JSONFlag(command)
	command.RunE = func(command *cobra.Command, args []string) error {
		rows, err := initialize(command.Context(), strings.Split(strings.Join(args, ","), ","))
		if err != nil {
			return commandError(c, err)
		}
		if os.Geteuid() == 0 {
			fmt.Fprintln(c.Err, "odradek: note: a directory that root has created needs chown, unless "+
				"the node runs as root")
		}
		return c.Print(rows, *asJSON)
	}
	return command
}

// initialize prepares the log directories that are not yet initialized. It inspects all of them
// before it changes any.
func initialize(ctx context.Context, dirs []string) (_ *cli.Table, err error) {
	initialized := make([]bool, len(dirs))
	for i := range dirs {
		if dirs[i] = strings.TrimSpace(dirs[i]); dirs[i] == "" {
			return nil, cli.Usagef("a directory name is empty")
		}
		if initialized[i], err = logdir.IsInitialized(dirs[i]); err != nil {
			return nil, cli.FileError(err)
		}
	}
	rows := &cli.Table{Columns: []string{"directory", "mount point", "status"}}
	for i, dir := range dirs {
		status := "already initialized"
		if !initialized[i] {
			if err := logdir.Initialize(ctx, dir); err != nil {
				return nil, err
			}
			status = "initialized"
		}
		mount, err := logdir.MountPoint(dir)
		if err != nil {
			return nil, err
		}
		rows.Add(dir, mount, status)
	}
	return rows, nil
}
