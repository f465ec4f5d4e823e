package connect

import (
	"cmp"
	"context"
	"log/slog"
	"path/filepath"
	"slices"
	"strings"

	"github.com/spf13/cobra"
	"github.com/spf13/pflag"

	"odradek/client/connectapi"
	"odradek/cmd/internal/cli"
	"odradek/connect"
	"odradek/connect/worker"
)

const runHelp = `

With --run, use the offsets of "connect run" instead of a worker's; a change ends a run in progress.
The connection flags then apply to the brokers. CONNECTOR may also be the connector's .json or
.properties file. For a MirrorMaker flow, pass its file as --worker-config.`

// offsetStore is a worker's API, or runStore.
type offsetStore interface {
	Offsets(ctx context.Context, name string) (connectapi.Offsets, error)
	AlterOffsets(ctx context.Context, name string, offsets connectapi.Offsets) error
	ResetOffsets(ctx context.Context, name string) error
}

// offsetsTarget is the connector of an offsets command.
type offsetsTarget struct {
	*remote // for output
	store   offsetStore
	name    string
}

// withOffsets is like withRemote, and adds --run with the flags that locate a run.
func withOffsets(c *cli.Console, command *cobra.Command,
	body func(context.Context, offsetsTarget, []string) error) *cobra.Command {
	r := newRemote(c, command, func(ctx context.Context, r *remote, args []string) error {
		return body(ctx, offsetsTarget{r, r, args[0]}, args)
	})
	r.hasRunFlag, command.Long = true, command.Long+runHelp
	forRun := command.Flags().Bool("run", false, `use the offsets of "connect run", without a worker`)
	lender := &cobra.Command{}
	f := addRunFlags(c, lender)
	applyFlags := borrowFlags(lender, command)
	onWorker := command.RunE
	command.RunE = func(command *cobra.Command, args []string) error {
		if err := applyFlags(*forRun); err != nil {
			return err
		} else if !*forRun {
			return onWorker(command, args)
		}
		j, err := f.findJob(command.Context(), args[0])
		if err != nil {
			return err
		}
		r.target = f.Target()
		clear(f.ignored)
		log, closeLog := f.openLog(c.Err, false)
		defer closeLog()
		j.worker.Logger = slog.New(log)
		ctx, cancel := r.limit(command.Context())
		defer cancel()
		store := runStore{worker.RunOffsets{Config: j.worker, Settings: j.Config}}
		switch err := body(ctx, offsetsTarget{r, store, j.Name}, args); {
		case err == nil || ctx.Err() == nil:
			return err
		case command.Context().Err() != nil:
			return cli.ErrInterrupted
		}
		return &cli.Error{Message: "the request timed out", Hint: "check the brokers, and repeat it"}
	}
	return command
}

// borrowFlags adds the flags of lender that command lacks. After parsing, apply passes on
// the values of those that both have, such as --user, and rejects flags that would have no effect.
func borrowFlags(lender, command *cobra.Command) (apply func(forRun bool) error) {
	own := command.Flags()
	lender.Flags().AddFlagSet(lender.PersistentFlags())
	lender.Flags().VisitAll(func(flag *pflag.Flag) {
		onlyForTasks := flag.Name == metricsFlag || strings.HasPrefix(flag.Name, "allow-")
		if own.Lookup(flag.Name) == nil && !onlyForTasks {
			own.AddFlag(flag)
		}
	})
	return func(forRun bool) (err error) {
		own.Visit(func(flag *pflag.Flag) {
			switch lent := lender.Flags().Lookup(flag.Name); {
			case forRun && flag.Name == "url":
				err = cli.Usagef("--run needs no worker; pass --bootstrap instead of --url")
			case lent == flag && !forRun:
				err = cli.Usagef("--%s requires --run", flag.Name)
			case lent != flag && lent != nil:
				err = cmp.Or(err, lent.Value.Set(flag.Value.String()))
			}
		})
		return err
	}
}

// findJob returns the connector that a name or a file selects, with its client options.
func (f *runtimeFlags) findJob(ctx context.Context, connector string) (job, error) {
	var paths []string
	if f.workerFile != "" {
		paths = append(paths, f.workerFile)
	}
	isFile := isConfigFile(connector)
	if isFile {
		paths = append(paths, connector)
	}
	jobs, err := f.readJobs(paths)
	if err != nil {
		return job{}, err
	}
	if len(jobs) == 0 && !isFile {
		var named job
		named.Name, named.Config = connector, connectapi.Config{"name": connector}
		named.worker, _ = f.runConfig() // readJobs has checked it
		jobs = append(jobs, named)
	}
	jobs = slices.DeleteFunc(jobs, func(j job) bool { return !isFile && j.Name != connector })
	if len(jobs) != 1 {
		return job{}, &cli.Error{Message: connector + " does not select one connector",
			Hint: "pass a name that `odradek connect run FILE --check` prints, and --worker-config FILE"}
	}
	err = f.connectJobs(ctx, jobs)
	return jobs[0], err
}

// isConfigFile distinguishes a connector's file from its name. A file that merely has the name of
// the connector, such as a sink's output, does not count.
func isConfigFile(argument string) bool {
	extension := strings.ToLower(filepath.Ext(argument))
	return extension == ".json" || extension == ".properties" || argument == "-" ||
		filepath.IsAbs(argument) || strings.HasPrefix(argument, "./")
}

// runStore is the offsetStore of one connector that runs in the foreground.
type runStore struct{ worker.RunOffsets }

func (s runStore) Offsets(ctx context.Context, _ string) (connectapi.Offsets, error) {
	stored, err := s.Read(ctx)
	all := []connectapi.Offset{}
	for _, offset := range stored {
		all = append(all, connectapi.Offset(offset))
	}
	return connectapi.Offsets{Offsets: all}, err
}

func (s runStore) AlterOffsets(ctx context.Context, _ string, offsets connectapi.Offsets) error {
	var changes []connect.SourceOffset
	for _, offset := range offsets.Offsets {
		changes = append(changes, connect.SourceOffset(offset))
	}
	return s.Alter(ctx, changes)
}

func (s runStore) ResetOffsets(ctx context.Context, _ string) error { return s.Reset(ctx) }
