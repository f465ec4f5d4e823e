package storage

import (
	"context"
	"errors"
	"fmt"
	"strings"

	"github.com/spf13/cobra"
	"github.com/twmb/franz-go/pkg/kmsg"

	"odradek/client/admin/restore"
	"odradek/cmd/internal/cli"
	"odradek/cmd/odradek/internal/clierr"
	"odradek/cmd/odradek/internal/safety"
	"odradek/core/kafka"
	"odradek/core/metadata/config"
	"odradek/core/task"
	"odradek/netio/objectstore/s3client"
)

func claimCommand(o *bucketOpener) *cobra.Command {
	command := &cobra.Command{
		Use:   "claim [flags]",
		Short: "Make the cluster the owner of the object store",
		Long: `Take the store over from another cluster without restoring a topic, so that this one can
upload. If the previous owner is still running, it is fenced and uploads nothing more. Its topics
stay in the store until you restore or purge them.

If the cluster already owns the store, nothing changes. Clusters that run on copies of the same
disks all look like the owner: pass --new-generation to the one that must upload.

Piped output is tab-separated: cluster ID, generation, previous owner, previous generation.`,
		Example: cli.Examples("odradek remote claim --dry-run", "odradek remote claim --yes"),
		Args:    cli.Args(0, 0, ""),
	}
	renew := command.Flags().Bool("new-generation", false,
		"claim the store even if the cluster seems to own it")
	asJSON := cli.JSONFlag(command)
	guard := safety.New(command, o.c, safety.Force("claim a store that the brokers seem not to use"))
	command.RunE = func(command *cobra.Command, _ []string) error {
		return o.withBucket(command, clusterRequired, func(t *task.Task, s *bucketSession) error {
			return s.claim(t, guard, *renew, *asJSON)
		})
	}
	return command
}

func (s *bucketSession) claim(t *task.Task, guard *safety.Guard, renew, asJSON bool) error {
	objections, err := s.checkBrokers(t, false)
	if err != nil {
		return err
	}
	o, err := s.restoreClient(nil).Ownership(t)
	if err != nil {
		return s.explainEmpty(t, err)
	}
	if renew {
		o.Renew()
	}
	if o.Owned {
		fmt.Fprintf(s.c.Err, "the cluster already owns %s; nothing was changed. If its log says "+
			"otherwise, pass --new-generation\n", s.url)
	} else if approved, err := s.approve(t, guard, safety.Impact{Objections: objections,
		Effects: []string{fmt.Sprintf("make cluster %s the owner of %s", o.ClusterID, s.url)},
		Risks:   []string{o.Fencing()}}); err != nil {
		return err
	} else if approved {
		if err := o.Claim(t); err != nil {
			return err
		}
		fmt.Fprintf(s.c.Err, "claimed %s in generation %d\n", s.url, o.Generation)
	}
	if s.c.OutTerminal && !asJSON {
		return nil
	}
	rows := &cli.Table{Columns: []string{"cluster id", "generation", "previous owner",
		"previous generation"}}
	rows.Add(o.ClusterID, o.Generation, o.Previous.ClusterID, o.Previous.Generation)
	return s.c.Print(rows, asJSON)
}

func (s *bucketSession) approve(t *task.Task, guard *safety.Guard, impact safety.Impact) (
	approved bool, err error) {
	err = s.objects.Call(t, func(ctx context.Context) (err error) {
		approved, err = s.k.Approve(ctx, guard, impact)
		return err
	})
	return approved, err
}

// explainEmpty replaces restore.ErrEmpty by an error with a hint.
func (s *bucketSession) explainEmpty(t *task.Task, err error) error {
	if !errors.Is(err, restore.ErrEmpty) {
		return err
	} else if _, explained := s.readOwner(t); explained != nil {
		return explained
	}
	return err
}

// checkBrokers fails unless every broker has a store. It returns an objection for each whose store
// has another address than the command's, because the same store may have several.
func (s *bucketSession) checkBrokers(t *task.Task,
	restoring bool) (objections []string, err error) {
	for _, b := range s.metadata.Brokers {
		var broker storeSettings
		err := s.request(t, func(ctx context.Context) (err error) {
			broker, err = s.settingsOf(ctx, b.NodeID)
			return err
		})
		if err != nil {
			return nil, clierr.Wrap(fmt.Sprintf("read the settings of broker %d", b.NodeID), err)
		}
		if err := s.checkRehearsal(broker); err != nil {
			return nil, err
		}
		address := describeStore(broker[config.RemoteStorageURL], broker[config.RemoteS3Endpoint])
		endpoint := s.endpoint
		// A broker does not report the endpoint in its environment, so two defaults count as equal.
		if endpoint == "" && broker[config.RemoteS3Endpoint] != "" {
			endpoint, _ = s3client.EnvironmentEndpoint("S3")
		}
		switch {
		case broker[config.RemoteStorageURL] == "":
			return nil, &cli.Error{Message: fmt.Sprintf("broker %d has no object store", b.NodeID),
				Hint: "start every node with " + config.RemoteStorageURL + "=" + s.url}
		case restoring && strings.EqualFold(broker[restore.RecoveryRequired], "false"):
			return nil, &cli.Error{Hint: "set it to true for the restore",
				Message: fmt.Sprintf("broker %d has %s=false, so it could serve a restored topic without "+
					"its records", b.NodeID, restore.RecoveryRequired)}
		case strings.Contains(address, hidden):
			objections = append(objections, fmt.Sprintf("broker %d hides the address of its store, so it "+
				"may not be %s", b.NodeID, s.url))
		case address != describeStore(s.url, endpoint):
			objections = append(objections, fmt.Sprintf("broker %d uses the store %s, not %s", b.NodeID,
				address, describeStore(s.url, endpoint)))
		}
	}
	stale, err := s.checkScratch(t)
	return append(objections, stale...), err
}

func describeStore(url, endpoint string) string {
	if url = strings.TrimRight(url, "/"); endpoint == "" || strings.HasPrefix(url, "file:") {
		return url
	}
	return url + " at " + strings.TrimRight(endpoint, "/")
}

func (s *bucketSession) restoreClient(progress func(string)) *restore.Client {
	return &restore.Client{Bucket: s.bucket, Cluster: s, Progress: progress,
		Now: func() kafka.Timestamp { return kafka.Timestamp(s.c.Now().UnixMilli()) }}
}

// Request implements restore.Cluster.
func (s *bucketSession) Request(t *task.Task, broker kafka.BrokerID, q kmsg.Request) (
	kmsg.Response, error) {
	var to kmsg.Requestor = s.client
	if broker != kafka.NoBroker {
		to = s.client.Broker(int(broker))
	}
	var response kmsg.Response
	err := s.request(t, func(ctx context.Context) (err error) {
		response, err = to.Request(ctx, q)
		return err
	})
	return response, err
}
