package connect

import (
	"context"
	"io"
	"log/slog"
	"maps"
	"slices"
	"time"

	"github.com/spf13/cobra"
	"github.com/twmb/franz-go/pkg/kgo"

	"odradek/client/connectapi"
	"odradek/cmd/internal/cli"
	"odradek/cmd/odradek/internal/connection"
	"odradek/connect"
	"odradek/connect/worker"
	"odradek/core/env"
	"odradek/node/logging"
)

// logCloseTimeout is how long an exiting process waits for a blocked stderr.
const logCloseTimeout = 5 * time.Second

// runtimeFlags are the flags that `connect run` and `connect worker` share.
type runtimeFlags struct {
	*connection.Connector
	group                  string
	dirs, hosts, variables []string
	level                  slog.Level
	workerFile             string
	metricsAddress         string

	given     func(flag string) bool
	servesAPI bool
	ignored   map[string][]string // the keys without effect in worker and MirrorMaker files
}

func addRuntimeFlags(
	c *cli.Console, command *cobra.Command, group, usage string,
) *runtimeFlags {
	f := &runtimeFlags{Connector: connection.Register(c, command), ignored: map[string][]string{}}
	flags := command.Flags()
	f.given = flags.Changed
	flags.StringVar(&f.workerFile, "worker-config", "",
		"Kafka Connect worker properties `FILE`; flags\ntake precedence")
	flags.StringVar(&f.group, "group", group, usage)
	flags.StringArrayVar(&f.dirs, "allow-dir", nil,
		"let connectors and ${file:...} use the files below `DIR`;\nrepeatable")
	flags.StringSliceVar(&f.hosts, "allow-host", nil,
		"allow HTTP, S3 and registry requests to `HOST`,\nHOST:PORT, *.DOMAIN or *, also as the "+
			"target of a\nredirect or proxy; repeatable")
	flags.StringSliceVar(&f.variables, "allow-env", nil,
		"let ${env:...} read the variable `NAME`, in which *\nmatches anything; repeatable")
	flags.StringVar(&f.metricsAddress, metricsFlag, "",
		"serve /metrics on `HOST:PORT`, without\nauthentication")
	flags.TextVar(&f.level, "log-level", slog.LevelInfo, "log `LEVEL`: DEBUG, INFO, WARN or ERROR")
	return f
}

// workerConfig returns a configuration that allows access only to the resources in the --allow
// flags.
func (f *runtimeFlags) workerConfig() (worker.Config, error) {
	access, err := connect.NewAccess(f.dirs, f.hosts)
	if err != nil {
		return worker.Config{}, cli.Usagef("%v", err)
	}
	config := worker.Config{Plugins: builtinPlugins(), Properties: f.Properties, Access: access,
		SecretDirs: f.dirs, SecretVariables: f.variables}
	if f.given("group") {
		config.Group = f.group
	}
	return config, nil
}

// clientOptions checks that the cluster is reachable and returns the client options.
func (f *runtimeFlags) clientOptions(ctx context.Context) ([]kgo.Opt, error) {
	client, err := f.NewClient(ctx)
	if err != nil {
		return nil, err
	}
	defer client.Close()
	return slices.Clip(client.Opts()), nil
}

// openLog returns a log that never blocks a task, and a function that flushes and closes it.
// The log starts with the settings that have no effect.
func (f *runtimeFlags) openLog(out io.Writer, asJSON bool) (log *logging.Handler, closeLog func()) {
	queue := logging.NewQueue(out, func(lines int) {
		log.Always(env.LevelWarn, "log lines dropped because stderr was blocked", "count", lines)
	})
	log = logging.New(queue, logging.Options{JSON: asJSON, Now: f.Console.Now})
	f.LogTo(slog.New(log))
	log.SetLevel(env.Level(f.level))
	for _, file := range slices.Sorted(maps.Keys(f.ignored)) {
		if notice := connectapi.IgnoredNotice(f.ignored[file]); notice != "" {
			slog.New(log).Info(notice, "file", file)
		}
	}
	return log, func() {
		log.Flush()
		queue.Close(logCloseTimeout)
	}
}
