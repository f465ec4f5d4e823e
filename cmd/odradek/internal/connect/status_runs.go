package connect

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"net/http"
	"slices"
	"syscall"

	"github.com/spf13/cobra"
	"github.com/twmb/franz-go/pkg/kerr"

	"odradek/client/admin"
	"odradek/client/connectapi"
	"odradek/cmd/internal/cli"
	"odradek/cmd/odradek/internal/connection"
)

const inventoryHelp = `

Unless a worker is selected, this includes the connectors of "connect run", whose state is read from
the cluster. --run or --bootstrap selects only those. A run is STOPPED once its process has exited,
and UNASSIGNED 10 seconds after the process was killed.`

// inventory is the connectors that a command shows.
type inventory struct {
	*remote
	connectors map[string]connectapi.Connector
	isRun      map[string]bool
	// hasWorker is set if a worker has responded.
	hasWorker bool
}

// withInventory is like withRemote, for a command that also shows the connectors of `connect run`.
func withInventory(c *cli.Console, command *cobra.Command,
	body func(context.Context, *inventory, []string) error) *cobra.Command {
	flags, lender := command.Flags(), &cobra.Command{}
	cluster := connection.Register(c, lender)
	v := &inventory{connectors: map[string]connectapi.Connector{}, isRun: map[string]bool{}}
	v.remote = newRemote(c, command, func(ctx context.Context, r *remote, args []string) error {
		all, err := r.Connectors(ctx)
		if err == nil {
			v.connectors, v.hasWorker = all, true
		}
		named := r.flags.URL != connection.WorkerDefault ||
			slices.ContainsFunc([]string{"url", "user", "password-file", "tls-ca"}, flags.Changed)
		if err != nil && (named || !errors.Is(err, syscall.ECONNREFUSED)) {
			return hintOn(err, http.StatusNotFound, "check that --url is the base URL of a worker")
		} else if named {
			return body(ctx, v, args)
		}
		runs, unread := v.addRuns(ctx, cluster)
		onlyRuns := len(args) > 0 &&
			!slices.ContainsFunc(args, func(name string) bool { return !v.isRun[name] })
		switch {
		case v.hasWorker: // unread does not matter, since the worker may use another cluster
			return body(ctx, v, args)
		case errors.Is(unread, kerr.TopicAuthorizationFailed):
			return unread
		case len(v.connectors) == 0:
			return err
		case runs.HasWorkers && !onlyRuns: // runs must not conceal that the workers are down
			return cmp.Or(err, body(ctx, v, args))
		}
		return body(ctx, v, args)
	})
	v.hasRunFlag = true
	command.Long += inventoryHelp
	runFlag := flags.Bool("run", false, `show only the connectors of "connect run"`)
	applyFlags := borrowFlags(lender, command)
	onWorker := command.RunE
	command.RunE = func(command *cobra.Command, args []string) error {
		forRun := *runFlag || flags.Changed("bootstrap")
		if err := applyFlags(forRun); err != nil {
			return err
		}
		if !forRun {
			if err := onWorker(command, args); !errors.Is(err, connection.ErrNoWorker) {
				return err
			}
		}
		ctx, cancel := v.limit(command.Context())
		defer cancel()
		if _, err := v.addRuns(ctx, cluster); err != nil {
			return err
		}
		return body(ctx, v, args)
	}
	return command
}

// addRuns adds the connectors of `connect run`. OnWorker those of a worker, it adds only live ones.
func (v *inventory) addRuns(
	ctx context.Context, cluster *connection.Connector,
) (admin.ConnectorRuns, error) {
	client, err := cluster.NewClient(ctx)
	if err != nil {
		return admin.ConnectorRuns{}, err
	}
	defer client.Close()
	runs, err := admin.ReadConnectorRuns(ctx, client)
	for name, c := range runs.Connectors {
		if !v.hasWorker || c.Status.Connector.State == connectapi.Running {
			v.connectors[name] = c
			v.isRun[name] = true
		}
	}
	return runs, err
}

// status returns the state of a connector.
func (v *inventory) status(ctx context.Context, name string) (connectapi.Status, error) {
	switch {
	case v.isRun[name]:
		return v.connectors[name].Status, nil
	case v.hasWorker:
		return v.Status(ctx, name)
	}
	return connectapi.Status{}, &cli.Error{
		Message: fmt.Sprintf("the cluster has no run of connector %q", name),
		Hint:    "`odradek connect list --run` shows the runs; for a worker's connector, pass --url"}
}
