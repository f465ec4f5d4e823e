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

func removeCommand(k *connection.Connector) *cobra.Command {
	return &cobra.Command{
		Use:   "remove NODE",
		Short: "Unregister a stopped node and remove it from the controller quorum",
		Long: `Unregister a node and remove it from the controller quorum.

The node must be stopped and must not host any replicas; move them with "odradek cluster drain". If
a lost node held the only replica of a partition, delete that topic with "odradek topics delete".`,
		Example: cmdline.Examples("odradek cluster remove 3"),
		Args:    cmdline.Args(1, 1, "the node ID"),
		RunE: func(command *cobra.Command, args []string) error {
			id, err := cmdline.ParseNodeID(args[0])
			if err != nil {
				return err
			}
			return k.WithClients(command, func(
				ctx context.Context, client *kgo.Client, adm *kadm.Client,
			) error {
				if err := checkRemovable(ctx, adm, id); err != nil {
					return err
				}
				suffix, err := removeVoter(ctx, client, id)
				if err != nil {
					return err
				}
				q := kmsg.NewPtrUnregisterBrokerRequest()
				q.BrokerID = int32(id)
				response, err := q.RequestWith(ctx, client)
				if err == nil {
					err = responseError(fmt.Sprintf("remove node %d", id), response.ErrorCode,
						response.ErrorMessage)
				}
				if err != nil {
					return err
				}
				fmt.Fprintf(k.Console.Err, "removed node %d%s\n", id, suffix)
				return nil
			})
		},
	}
}

// checkRemovable fails if the node is running or hosts replicas.
func checkRemovable(ctx context.Context, adm *kadm.Client, id kafka.BrokerID) error {
	metadata, err := adm.Metadata(ctx)
	if err != nil {
		return clierr.Wrap("fetch cluster metadata", err)
	}
	for _, b := range metadata.Brokers {
		if b.NodeID == int32(id) {
			return &clierr.Error{Message: fmt.Sprintf("node %d is still running", id),
				Hint: fmt.Sprintf("run `odradek cluster drain %d --execute`, then stop the node", id)}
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

// removeVoter removes the node from a dynamic quorum if it is a voter. It returns a suffix for the
// success message.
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
		response, err := remove.RequestWith(ctx, client)
		if err != nil {
			return "", clierr.Wrap("remove the node from the quorum", err)
		}
		return ", which was a voter",
			responseError("remove the node from the quorum", response.ErrorCode, response.ErrorMessage)
	}
	return "", nil
}

// responseError returns the error in a response, or nil.
func responseError(op string, code int16, message *string) error {
	cause := kerr.ErrorForCode(code)
	if cause == nil {
		return nil
	}
	text := ""
	if message != nil {
		text = *message
	}
	return clierr.WrapResponse(op, cause, text)
}
