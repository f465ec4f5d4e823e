package cluster

import (
	"context"
	"errors"
	"fmt"
	"slices"

	"github.com/spf13/cobra"
	"github.com/twmb/franz-go/pkg/kgo"
	"github.com/twmb/franz-go/pkg/kmsg"

	"odradek/client/admin"
	"odradek/cmd/internal/cli"
	"odradek/cmd/odradek/internal/connection"
	"odradek/cmd/odradek/internal/safety"
	"odradek/core/base/units"
	"odradek/core/kafka"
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
still running, then stop the node and run it again without the flag.

From metadata.version 4.4-IV2, the command also deletes the node's registration as a controller. A
controller that is still running registers again.`,
		Example: cli.Examples(
			"odradek cluster remove 3",
			"odradek cluster remove 2 --voter-only   # before stopping one of two voters",
		),
		Args: cli.Args(1, 1, "the node ID"),
	}
	guard := safety.New(command, k.Console,
		safety.Force("remove a node that may host topics that you may not describe"))
	command.RunE = func(command *cobra.Command, args []string) error {
		id, err := cli.ParseNodeID(args[0])
		if err != nil {
			return err
		}
		return k.WithChange(command, guard, func(ctx context.Context, client *kgo.Client) (
			connection.Change, error) {
			r := &removal{console: k.Console, client: client, id: id}
			return r.prepare(ctx, voterOnly)
		})
	}
	command.Flags().BoolVar(&voterOnly, "voter-only", false,
		"only remove the node from the voter set; it may be running")
	return command
}

// removal removes a node from the voter set, from the registered brokers, or from both.
type removal struct {
	console *cli.Console
	client  *kgo.Client
	id      kafka.BrokerID
	// voter is nil unless the node is a voter of a dynamic quorum.
	voter      *admin.VoterChange
	unregister bool
	// controller is set if the node may have a controller registration that can be deleted.
	controller bool
}

func (r *removal) prepare(ctx context.Context, voterOnly bool) (c connection.Change, err error) {
	if !voterOnly {
		if err := checkRemovable(ctx, r.client, r.id); err != nil {
			return c, err
		}
		r.unregister = mayBeRegistered(ctx, r.client, r.id)
		if r.controller, err = admin.CanUnregisterControllers(ctx, r.client); err != nil {
			return c, err
		}
	}
	if err := r.planVoterRemoval(ctx, voterOnly); err != nil {
		return c, err
	}
	c.Basis, c.Apply = r.id, r.apply
	switch {
	case r.voter != nil:
		c.Basis = r.voter.Member.Directory
		c.Effects = []string{fmt.Sprintf("remove node %d from the voter set, leaving %s (%s tolerated)",
			r.id, units.Plural(int64(len(r.voter.After)), "voter"),
			units.Plural(int64(admin.FailuresTolerated(r.voter.After)), "failure"))}
	case voterOnly:
		return c, &cli.Error{Message: fmt.Sprintf("node %d is not a voter of a dynamic quorum", r.id),
			Hint: "`odradek cluster health` lists the controllers"}
	case !r.unregister && !r.controller:
		return c, r.errUnknown("broker")
	}
	if r.unregister {
		c.Effects = append(c.Effects, fmt.Sprint("unregister broker ", r.id))
		c.Objections = r.objections(ctx)
	}
	if r.controller {
		c.Effects = append(c.Effects, fmt.Sprintf("unregister controller %d, if it is registered", r.id))
	}
	return c, nil
}

// objections covers the replicas that checkRemovable cannot see.
func (r *removal) objections(ctx context.Context) []string {
	broker := admin.AnyBroker(r.client)
	status, _ := admin.ReadHealing(ctx, broker) // without it, the check is stricter
	if admin.SeesAllReplicas(ctx, broker, status, int32(r.id)) {
		return nil
	}
	return []string{fmt.Sprintf("node %d may still host replicas: checking that needs Describe on "+
		"all topics", r.id)}
}

func (r *removal) errUnknown(role string) error {
	return &cli.Error{Message: fmt.Sprintf("node %d is not a registered %s", r.id, role),
		Hint: "`odradek cluster health` lists the nodes, including those that are down"}
}

func (r *removal) apply(ctx context.Context) error {
	suffix := ""
	if r.voter != nil {
		if err := r.voter.Apply(ctx, r.client); err != nil {
			return err
		}
		suffix = ", which was a voter"
	}
	if r.controller {
		switch found, err := admin.UnregisterController(ctx, r.client, int32(r.id)); {
		case err != nil:
			return err
		case found:
			fmt.Fprintf(r.console.Err, "unregistered controller %d\n", r.id)
		case r.voter == nil && !r.unregister:
			return r.errUnknown("broker or controller")
		}
	}
	if !r.unregister && r.voter == nil {
		return nil
	}
	if !r.unregister {
		fmt.Fprintf(r.console.Err, "removed node %d from the voter set\n", r.id)
		return nil
	}
	q := kmsg.NewPtrUnregisterBrokerRequest()
	q.BrokerID = int32(r.id)
	response, err := q.RequestWith(ctx, r.client)
	if err == nil {
		err = admin.ResponseError(fmt.Sprintf("remove node %d", r.id), response.ErrorCode,
			response.ErrorMessage)
	}
	if err == nil {
		fmt.Fprintf(r.console.Err, "removed node %d%s\n", r.id, suffix)
	}
	return err
}

// mayBeRegistered is true unless the cluster lists its fenced brokers (KIP-1073) without the node.
func mayBeRegistered(ctx context.Context, client *kgo.Client, id kafka.BrokerID) bool {
	q := kmsg.NewPtrDescribeClusterRequest()
	q.IncludeFencedBrokers = true
	response, err := q.RequestWith(ctx, admin.AnyBroker(client))
	return err != nil || response.ErrorCode != 0 || response.Version < 2 ||
		slices.ContainsFunc(response.Brokers,
			func(b kmsg.DescribeClusterResponseBroker) bool { return b.NodeID == int32(id) })
}

// checkRemovable fails if the node is running or hosts replicas.
func checkRemovable(ctx context.Context, client *kgo.Client, id kafka.BrokerID) error {
	metadata, err := admin.ReadMetadata(ctx, admin.AnyBroker(client))
	if err != nil {
		return err
	}
	for _, b := range metadata.Brokers {
		if b.NodeID == int32(id) {
			return &cli.Error{Message: fmt.Sprintf("node %d is running or not yet fenced", id),
				Hint: fmt.Sprintf("run `odradek cluster drain %d --execute`, then stop the node. If stopping "+
					"it lost the quorum, restart it and use --voter-only first", id)}
		}
	}
	if b := admin.HealthOf(metadata).Brokers[int32(id)]; b != nil {
		return &cli.Error{Message: fmt.Sprintf("node %d still hosts %s",
			id, units.Plural(int64(b.Replicas), "partition")),
			Hint: fmt.Sprintf("run `odradek cluster drain %d --execute`, which also works while the node "+
				"is down", id)}
	}
	return nil
}

// planVoterRemoval sets r.voter if the node is a voter of a dynamic quorum. A static voter stays a
// voter, and so keeps its registration as a controller.
func (r *removal) planVoterRemoval(ctx context.Context, voterOnly bool) error {
	quorum, err := admin.ReadQuorum(ctx, r.client)
	if err != nil {
		return err
	}
	switch change, err := quorum.PlanRemove(int32(r.id)); {
	case errors.Is(err, admin.ErrNotVoter), errors.Is(err, admin.ErrStaticQuorum) && !voterOnly:
		r.controller = r.controller && !slices.ContainsFunc(quorum.Voters,
			func(m admin.QuorumMember) bool { return m.ID == int32(r.id) })
	case err != nil:
		return err
	default:
		r.voter = &change
	}
	return nil
}
