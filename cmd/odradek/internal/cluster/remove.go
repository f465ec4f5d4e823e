package cluster

import (
	"context"
	"errors"
	"fmt"

	"github.com/spf13/cobra"
	"github.com/twmb/franz-go/pkg/kadm"
	"github.com/twmb/franz-go/pkg/kgo"
	"github.com/twmb/franz-go/pkg/kmsg"

	"odradek/cmd/odradek/internal/clierr"
	"odradek/cmd/odradek/internal/cmdline"
	"odradek/cmd/odradek/internal/connection"
	"odradek/cmd/odradek/internal/console"
	"odradek/core/kafka"
	"odradek/internal/app/admin"
	"odradek/internal/base/units"
)

func removeCommand(k *connection.Connector) *cobra.Command {
	var voterOnly bool
	command := &cobra.Command{
		Use:   "remove NODE [flags]",
		Short: "Unregister a stopped node and remove it from the controller quorum",
		Long: `Unregister a node and remove it from the controller quorum.

The node must be stopped and must not host any replicas; move them with "odradek cluster drain". If
a lost node held the only replica of a partition, delete that topic with "odradek topics delete".

With two voters, stopping one loses the quorum. Run the command with --voter-only while the node is
still running, then stop the node and run it again without the flag.`,
		Example: cmdline.Examples(
			"odradek cluster remove 3",
			"odradek cluster remove 2 --voter-only   # before stopping one of two voters",
		),
		Args: cmdline.Args(1, 1, "the node ID"),
		RunE: func(command *cobra.Command, args []string) error {
			id, err := cmdline.ParseNodeID(args[0])
			if err != nil {
				return err
			}
			return k.WithClients(command, func(
				ctx context.Context, client *kgo.Client, adm *kadm.Client,
			) error {
				if voterOnly {
					return demoteVoter(ctx, k.Console, client, id)
				}
				if err := checkRemovable(ctx, adm, id); err != nil {
					return err
				}
				return removeNode(ctx, k.Console, client, id)
			})
		},
	}
	command.Flags().BoolVar(&voterOnly, "voter-only", false,
		"only remove the node from the voter set; it may be running")
	return command
}

// demoteVoter removes a node from the voter set and leaves it registered as a broker.
func demoteVoter(
	ctx context.Context, c *console.Console, client *kgo.Client, id kafka.BrokerID,
) error {
	wasVoter, err := removeVoter(ctx, client, id)
	if err != nil {
		return err
	}
	if !wasVoter {
		return &clierr.Error{Message: fmt.Sprintf("node %d is not a voter of a dynamic quorum", id),
			Hint: "`odradek cluster health` lists the controllers"}
	}
	fmt.Fprintf(c.Err, "removed node %d from the voter set\n", id)
	return nil
}

// removeNode removes a node from the voter set, if it is a voter, and unregisters it.
func removeNode(
	ctx context.Context, c *console.Console, client *kgo.Client, id kafka.BrokerID,
) error {
	wasVoter, err := removeVoter(ctx, client, id)
	if err != nil {
		return err
	}
	q := kmsg.NewPtrUnregisterBrokerRequest()
	q.BrokerID = int32(id)
	response, err := q.RequestWith(ctx, client)
	if err == nil {
		err = admin.ResponseError(fmt.Sprintf("remove node %d", id), response.ErrorCode,
			response.ErrorMessage)
	}
	if err != nil {
		return err
	}
	suffix := ""
	if wasVoter {
		suffix = ", which was a voter"
	}
	fmt.Fprintf(c.Err, "removed node %d%s\n", id, suffix)
	return nil
}

// checkRemovable fails if the node is running or hosts replicas.
func checkRemovable(ctx context.Context, adm *kadm.Client, id kafka.BrokerID) error {
	metadata, err := adm.Metadata(ctx)
	if err != nil {
		return clierr.Wrap("fetch cluster metadata", err)
	}
	for _, b := range metadata.Brokers {
		if b.NodeID == int32(id) {
			return &clierr.Error{Message: fmt.Sprintf("node %d is running or not yet fenced", id),
				Hint: fmt.Sprintf("run `odradek cluster drain %d --execute`, then stop the node. If stopping "+
					"it lost the quorum, restart it and use --voter-only first", id)}
		}
	}
	if b := admin.HealthOf(&metadata).Brokers[int32(id)]; b != nil {
		return &clierr.Error{Message: fmt.Sprintf("node %d still hosts %s",
			id, units.Plural(int64(b.Replicas), "partition")),
			Hint: fmt.Sprintf("run `odradek cluster drain %d --execute`, which also works while the node "+
				"is down", id)}
	}
	return nil
}

// removeVoter removes the node from a dynamic quorum and reports whether it was a voter.
func removeVoter(ctx context.Context, client *kgo.Client, id kafka.BrokerID) (bool, error) {
	quorum, err := admin.ReadQuorum(ctx, client)
	if err != nil {
		return false, err
	}
	change, err := quorum.PlanRemove(int32(id))
	if errors.Is(err, admin.ErrNotVoter) || errors.Is(err, admin.ErrStaticQuorum) {
		return false, nil
	} else if err != nil {
		return false, err
	}
	return true, change.Apply(ctx, client)
}
