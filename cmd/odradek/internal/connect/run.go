package connect

import (
	"cmp"
	"context"
	"errors"
	"log/slog"
	"maps"
	"slices"
	"strings"
	"sync"

	"github.com/spf13/cobra"

	"odradek/client/connectapi"
	"odradek/cmd/internal/cli"
	"odradek/cmd/odradek/internal/clierr"
	"odradek/connect"
	"odradek/connect/worker"
)

func runCommand(c *cli.Console) *cobra.Command {
	command := &cobra.Command{
		Use:   "run FILE... [flags]",
		Short: "Run connectors in the foreground",
		Long: `Run one connector per file, until interrupted. A file is Kafka Connect's JSON, with or
without the {"name", "config"} wrapper, or properties; - is standard input. One file may be a
worker's, such as connect-standalone.properties. A MirrorMaker 2 file runs its flows in the
clusters that it names.

Offsets are stored in the cluster under the connector's name, so the next run continues where this
one stopped. A failed task is logged and restarts with backoff. Connectors may use every file, host
and environment variable; with any --allow flag, they may use only what those flags name.

No connector starts if any file is invalid. A connector ends once all its tasks, or all its topics,
have halted, and the others continue. The exit status is then 1 when none is left or when you
interrupt the run. It is also 1 if another run or a worker takes a connector over.`,
		Example: cli.Examples(
			"odradek connect run orders.json copy.properties",
			"odradek connect run orders.json --check",
			"odradek connect run connect-standalone.properties orders.json",
			"odradek connect run mm2.properties --clusters backup",
		),
		Args: cli.Args(1, -1, "a connector's JSON or properties file"),
	}
	f := addRunFlags(c, command)
	check := command.Flags().Bool("check", false, "only validate the files; connect to nothing")
	asJSON := command.Flags().Bool("json", false, "print progress and log as JSON lines")
	targets := command.Flags().StringSlice("clusters", nil,
		"run only the MirrorMaker flows to the cluster\n`ALIAS`; repeatable")
	command.RunE = func(command *cobra.Command, paths []string) error {
		jobs, err := f.validJobs(paths, *targets)
		if err != nil {
			return err
		} else if *check {
			return f.printChecked(jobs, *asJSON)
		}
		if err := f.connectJobs(command.Context(), jobs); err != nil {
			return err
		}
		screen := newDisplay(progressConsole(c, jobs), *asJSON)
		log, closeLog := f.openLog(screen, *asJSON)
		err = f.runAll(command.Context(), jobs, slog.New(log), screen.update)
		closeLog()
		screen.finish()
		return err
	}
	return command
}

func addRunFlags(c *cli.Console, command *cobra.Command) *runtimeFlags {
	return addRuntimeFlags(c, command, "odradek-connect-run",
		"`NAME` prefix of the topics that store\noffsets")
}

func (f *runtimeFlags) validJobs(paths, targets []string) ([]job, error) {
	if err := f.readWorkerFile(f.workerFile); err != nil {
		return nil, err
	}
	jobs, err := f.readJobs(paths)
	if err != nil {
		return nil, err
	} else if len(jobs) == 0 {
		return nil, &cli.Error{Message: "this file configures a worker, not a connector",
			Hint: "add the files of connectors, or pass it to `odradek connect worker`"}
	}
	jobs, err = selectTargets(jobs, targets)
	return jobs, cmp.Or(err, validate(jobs))
}

func (f *runtimeFlags) printChecked(jobs []job, asJSON bool) error {
	for _, file := range slices.Sorted(maps.Keys(f.ignored)) {
		printIgnored(f.Console, file, f.ignored[file])
	}
	rows := &cli.Table{Columns: []string{"connector", "class", "valid"}}
	for _, j := range jobs {
		rows.Add(j.Name, j.Config["connector.class"], true)
		printIgnored(f.Console, j.file, worker.Ignored(j.worker, j.Config))
	}
	return f.Console.Print(rows, asJSON)
}

// validate reports every problem of every file, one per line.
func validate(jobs []job) error {
	var lines []string
	for _, j := range jobs {
		if j.InitialState != "" && !strings.EqualFold(j.InitialState, connectapi.Running) {
			lines = append(lines, j.file+": initial_state requires a worker; remove it")
		}
		if err := worker.Validate(j.worker, j.Config); err != nil {
			lines = append(lines, perLine(j.file, err))
		}
	}
	if len(lines) == 0 {
		return nil
	}
	return &cli.Error{Message: strings.Join(lines, "\n"),
		Hint: "`odradek connect plugins CLASS` lists the settings of a connector"}
}

// runAll runs the connectors until ctx is done, all have halted, or one fails in another way.
func (f *runtimeFlags) runAll(
	ctx context.Context, jobs []job, logger *slog.Logger, show func(worker.Progress),
) error {
	metrics, stopMetrics, err := f.serveMetrics(logger)
	if err != nil {
		return err
	}
	defer stopMetrics()
	ctx, cancel := context.WithCancel(ctx)
	defer cancel()
	failures := make([]error, len(jobs))
	var running sync.WaitGroup
	for i, j := range jobs {
		j.worker.Metrics = metrics
		if j.worker.Logger = logger; j.flow != nil {
			j.worker.Logger = logger.With("cluster", j.flow.Target)
		}
		running.Go(func() {
			err := j.run(ctx, show)
			if failures[i] = clierr.Wrap(j.file, err); !errors.As(err, new(*connect.HaltError)) {
				cancel()
			}
		})
	}
	running.Wait()
	return errors.Join(failures...)
}
