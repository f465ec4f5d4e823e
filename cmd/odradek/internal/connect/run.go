package connect

import (
	"cmp"
	"context"
	"errors"
	"log/slog"
	"strings"
	"sync"

	"github.com/spf13/cobra"

	"odradek/cmd/odradek/internal/clierr"
	"odradek/cmd/odradek/internal/cmdline"
	"odradek/cmd/odradek/internal/console"
	"odradek/connect"
	"odradek/connect/worker"
	"odradek/internal/connectapi"
)

func runCommand(c *console.Console) *cobra.Command {
	command := &cobra.Command{
		Use:   "run FILE... [flags]",
		Short: "Run connectors in the foreground",
		Long: `Run one connector per file, until interrupted. A file is Kafka Connect's JSON, with or
without the {"name", "config"} wrapper, or properties; - is standard input.

Offsets are stored in the cluster under the connector's name, so the next run continues where this
one stopped. A failed task is logged and restarts with backoff. Connectors may use every file, host
and environment variable; with any --allow flag, they may use only what those flags name.`,
		Example: cmdline.Examples(
			"odradek connect run orders.json copy.properties",
			"odradek connect run orders.json --check",
		),
		Args: cmdline.Args(1, -1, "a connector's JSON or properties file"),
	}
	f := addRuntimeFlags(c, command, "odradek-connect-run",
		"`NAME` prefix of the topics that store\noffsets")
	check := command.Flags().Bool("check", false, "only validate the files; connect to nothing")
	asJSON := command.Flags().Bool("json", false, "print progress and log as JSON lines")
	command.RunE = func(command *cobra.Command, paths []string) error {
		config, err := f.workerConfig()
		if err != nil {
			return err
		}
		given := command.Flags().Changed
		if !given("allow-dir") && !given("allow-host") && !given("allow-env") {
			config.Access = connect.UnrestrictedAccess()
			config.SecretDirs, config.SecretVariables = []string{"/"}, []string{"*"}
		}
		definitions, err := readDefinitions(c.In, paths)
		if err = cmp.Or(err, validate(config, definitions)); err != nil {
			return err
		}
		if *check {
			rows := &console.Table{Columns: []string{"connector", "class", "valid"}}
			for _, d := range definitions {
				rows.Add(d.Name, d.Config["connector.class"], true)
				printIgnored(c, d.file, worker.Ignored(config, d.Config))
			}
			return c.Print(rows, *asJSON)
		}
		if config.ClientOptions, err = f.clientOptions(command.Context()); err != nil {
			return err
		}
		screen := newDisplay(c, *asJSON)
		log, closeLog := f.openLog(screen, *asJSON)
		config.Logger = slog.New(log)
		err = runAll(command.Context(), config, definitions, screen.update)
		closeLog()
		screen.finish()
		return err
	}
	return command
}

// validate reports every problem of every file, one per line.
func validate(config worker.Config, definitions []definition) error {
	var lines []string
	for _, d := range definitions {
		if d.InitialState != "" && !strings.EqualFold(d.InitialState, connectapi.Running) {
			lines = append(lines, d.file+": initial_state requires a worker; remove it")
		}
		if err := worker.Validate(config, d.Config); err != nil {
			for line := range strings.SplitSeq(err.Error(), "\n") {
				lines = append(lines, d.file+": "+line)
			}
		}
	}
	if len(lines) == 0 {
		return nil
	}
	return &clierr.Error{Message: strings.Join(lines, "\n"),
		Hint: "`odradek connect plugins CLASS` lists the settings of a connector"}
}

// runAll runs the connectors until ctx is done, all have halted, or one fails in another way.
func runAll(
	ctx context.Context, config worker.Config, definitions []definition, show func(worker.Progress),
) error {
	ctx, cancel := context.WithCancel(ctx)
	defer cancel()
	failures := make([]error, len(definitions))
	var running sync.WaitGroup
	for i, d := range definitions {
		running.Go(func() {
			err := worker.RunConnector(ctx, config, d.Config, show)
			if failures[i] = clierr.Wrap(d.file, err); !errors.As(err, new(*connect.HaltError)) {
				cancel()
			}
		})
	}
	running.Wait()
	return errors.Join(failures...)
}
