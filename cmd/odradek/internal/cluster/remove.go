package cluster

import (
	"context"
	"fmt"

	"github.com/spf13/cobra"
	"github.com/twmb/franz-go/pkg/kadm"
	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kgo"
	"github.com/twmb/franz-go/pkg/kmsg"

	"odradek/cmd/odradek/internal/clierr"
	"odradek/cmd/odradek/internal/cmdline"
	"odradek/cmd/odradek/internal/connection"
	"odradek/core/kafka"
	"odradek/internal/admin"
	"odradek/internal/units"
)

func clusterRemoveCommand(k *connection.Connector) *cobra.Command {
	return &cobra.Command{
		Use:   "remove NODE",
		Short: "Forget a node that has ended for good",
		Long: `Take a node out of the cluster: it votes no more in the quorum, and nobody waits for it.
It has to be stopped, and must have no partitions: odradek cluster drain moves them away. What only
a lost node had is lost with it; odradek topics delete gives it up.`,
		Example: cmdline.Examples("odradek cluster remove 3"),
		Args:    cmdline.Args(1, 1, "the number of the node"),
		RunE: func(command *cobra.Command, args []string) error {
			id, err := cmdline.ParseNodeID(args[0])
			if err != nil {
				return err
			}
			return k.WithClients(command, func(ctx context.Context, client *kgo.Client, adm *kadm.Client) error {
				if err := mayBeRemoved(ctx, adm, id); err != nil {
					return err
				}
				voted, err := removeVoter(ctx, client, id)
				if err != nil {
					return err
				}
				q := kmsg.NewPtrUnregisterBrokerRequest()
				q.BrokerID = int32(id)
				answer, err := q.RequestWith(ctx, client)
				if err == nil {
					err = refusedBy(fmt.Sprintf("remove node %d", id), answer.ErrorCode, answer.ErrorMessage)
				}
				if err != nil {
					return err
				}
				fmt.Fprintf(k.Console.Err, "removed node %d%s\n", id, voted)
				return nil
			})
		},
	}
}

// mayBeRemoved refuses a node that is there, or that has partitions.
func mayBeRemoved(ctx context.Context, adm *kadm.Client, id kafka.BrokerID) error {
	metadata, err := adm.Metadata(ctx)
	if err != nil {
		return clierr.Wrap("ask for the cluster", err)
	}
	for _, b := range metadata.Brokers {
		if b.NodeID == int32(id) {
			return &clierr.Error{Message: fmt.Sprintf("node %d is up", id),
				Hint: fmt.Sprintf("`odradek cluster drain %d --execute`, then stop it", id)}
		}
	}
	if b := admin.HealthOf(&metadata).Brokers[int32(id)]; b != nil {
		return &clierr.Error{Message: fmt.Sprintf("node %d has %s", id, units.Plural(int64(b.Replicas), "partition")),
			Hint: fmt.Sprintf("`odradek cluster drain %d --execute` moves them, also while it is down", id)}
	}
	return nil
}

// removeVoter takes a node out of the quorum, if it votes there and the metadata say so. It returns
// what to say about that.
func removeVoter(ctx context.Context, client *kgo.Client, id kafka.BrokerID) (string, error) {
	quorum, err := admin.DescribeQuorum(ctx, client)
	if err != nil {
		return "", err
	}
	for _, v := range quorum.CurrentVoters {
		if v.ReplicaID != int32(id) || v.ReplicaDirectoryID == [16]byte{} {
			continue
		}
		remove := kmsg.NewPtrRemoveRaftVoterRequest()
		remove.VoterID, remove.VoterDirectoryID = v.ReplicaID, v.ReplicaDirectoryID
		answer, err := remove.RequestWith(ctx, client)
		if err != nil {
			return "", clierr.Wrap("take the node out of the quorum", err)
		}
		return ", which was a voter",
			refusedBy("take the node out of the quorum", answer.ErrorCode, answer.ErrorMessage)
	}
	return "", nil
}

// refusedBy is the error of an answer, nil if there is none.
func refusedBy(about string, code int16, message *string) error {
	cause := kerr.ErrorForCode(code)
	if cause == nil {
		return nil
	}
	text := ""
	if message != nil {
		text = *message
	}
	return clierr.WrapResponse(about, cause, text)
}
