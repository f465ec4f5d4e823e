package connect

import (
	"context"
	"crypto/tls"
	"fmt"
	"log/slog"
	"net"
	"time"

	"github.com/spf13/cobra"

	"odradek/client/connectapi"
	"odradek/cmd/internal/cli"
	"odradek/cmd/odradek/internal/clierr"
	"odradek/cmd/odradek/internal/connection"
	"odradek/connect/worker"
	"odradek/core/env"
)

const listenDefault = connection.WorkerDefault

type workerFlags struct {
	*runtimeFlags
	listen, id              string
	users, certificate, key string
	sessionTimeout          time.Duration
	replicationFactor       int16
	asJSON                  bool
}

func workerCommand(c *cli.Console) *cobra.Command {
	command := &cobra.Command{
		Use:   "worker [FILE] [flags]",
		Short: "Run a worker with Kafka Connect's REST API",
		Long: `Run a worker with Kafka Connect's REST API, until interrupted.

Workers with the same --group share their connectors and take over each other's tasks. They keep
all state in topics. Connectors can use only the directories, HTTP hosts and environment variables
that the --allow flags name. Listening on an address other than loopback requires --api-users.

Without --api-users, a worker that has credentials for the cluster requires those of a Kafka user,
as Basic credentials or a bearer token. Viewing needs Read on GROUP-configs or DescribeConfigs on
the cluster, and changes need Write or Alter. Kerberos and client certificates need --api-users.

FILE is a worker properties file, such as connect-distributed.properties. Flags take precedence.

All workers of a group need the same plugins, --allow flags, files and variables. Their topics are
GROUP-configs, GROUP-offsets and GROUP-status.

A connector keeps its offsets when it moves to or from "run" with the same name, class and topics,
so change those only after the move. Workers of group G take over from the runs of group G-run and
of the default group. A run of G-run takes over from the workers of G, and from any group that took
the connector from it. The new owner needs the ACLs of both groups. Sources leave a worker group one
at a time, so moving dozens can take minutes.

The API has these paths, in which C is /connectors/NAME:

  /, /health, /metrics, /connectors, /admin/loggers, /admin/loggers/root
  C, C/config, C/status, C/pause, C/resume, C/stop, C/restart, C/offsets
  C/tasks, C/tasks/N/status, C/tasks/N/restart, C/topics, C/topics/reset
  /connector-plugins, /connector-plugins/CLASS/config, /connector-plugins/CLASS/config/validate

Only /health needs no credentials. The files of the --api flags are read once, at startup.
A request times out after 30 s, and a change that timed out may still take effect.`,
		Example: cli.Examples(
			"odradek connect worker --allow-dir /var/log/shop --allow-env 'SHOP_*'",
			"odradek connect worker --listen :8083 --api-users users.properties --api-cert worker.pem",
			"odradek connect worker connect-distributed.properties",
		),
		Args: cli.Args(0, 1, "a worker properties file"),
	}
	f := workerFlags{runtimeFlags: addRuntimeFlags(c, command, "odradek-connect",
		"`NAME` of the worker group, and prefix of its\ntopics")}
	flags := command.Flags()
	flags.StringVar(&f.listen, "listen", listenDefault, "`HOST:PORT` of the REST API")
	flags.StringVar(&f.id, "id", "", "unique `NAME` of this worker (default HOSTNAME:PORT)")
	flags.StringVar(&f.users, "api-users", "", "properties `FILE` of API users, as NAME=PASSWORD")
	flags.StringVar(&f.certificate, "api-cert", "", "PEM certificate `FILE`; enables HTTPS")
	flags.StringVar(&f.key, "api-key", "", "private key `FILE`, if not included in --api-cert")
	flags.DurationVar(&f.sessionTimeout, "session-timeout", 10*time.Second,
		"`TIME` after which a silent worker loses its\ntasks")
	flags.Int16Var(&f.replicationFactor, "replication-factor", 0,
		"create the group's topics with `N` replicas\n(default up to 3)")
	flags.BoolVar(&f.asJSON, "json", false, "log one JSON object per line")
	f.servesAPI = true
	command.RunE = func(command *cobra.Command, paths []string) error {
		for _, path := range append(paths, f.workerFile) {
			if err := f.readWorkerFile(path); err != nil {
				return err
			}
		}
		return f.serve(command.Context())
	}
	return command
}

func (f *workerFlags) serve(ctx context.Context) error {
	config, err := f.workerConfig()
	if err != nil {
		return err
	}
	config.ID, config.ReplicationFactor = f.id, f.replicationFactor
	if f.given("session-timeout") {
		config.SessionTimeout = f.sessionTimeout
	}
	api, err := f.loadAPI()
	if err == nil {
		err = f.applyListener(&api)
	}
	if err != nil {
		return err
	}
	if config.ClientOptions, err = f.clientOptions(ctx); err != nil {
		return err
	}
	api.RequireAuthentication = f.Security.HasCertificate()
	listener, err := net.Listen("tcp", f.listen)
	if err != nil {
		return &cli.Error{Message: err.Error(), Hint: "pass a free address with --listen HOST:PORT"}
	}
	log, closeLog := f.openLog(f.Console.Err, f.asJSON)
	defer closeLog()
	config.Logger = slog.New(log)
	metrics, stopMetrics, err := f.serveMetrics(config.Logger)
	if err != nil {
		listener.Close()
		return err
	}
	defer stopMetrics()
	config.Metrics = metrics
	api.SetLogLevel = func(level slog.Level) { log.SetLevel(env.Level(level)) }
	return worker.Serve(ctx, listener, config, api)
}

func (f *workerFlags) loadAPI() (api worker.API, _ error) {
	if f.users != "" {
		text, _, err := cli.ReadText(nil, f.users, cli.ConfigBytesMax)
		if err != nil {
			return api, err
		}
		if api.Users, err = connectapi.ParseProperties(text); err != nil {
			return api, clierr.Wrap(f.users, err)
		}
		if len(api.Users) == 0 {
			return api, fmt.Errorf("%s has no users; add a line NAME=PASSWORD", f.users)
		}
	}
	if f.certificate == "" && f.key != "" {
		return api, cli.Usagef("--api-key requires --api-cert")
	}
	if f.certificate != "" {
		pair, err := cli.ReadKeyPair(f.certificate, f.key)
		if err != nil {
			return api, fmt.Errorf("load --api-cert and --api-key: %w", err)
		}
		api.TLS = &tls.Config{Certificates: []tls.Certificate{pair}}
	}
	return api, nil
}
