package storage

import (
	"context"
	"errors"
	"fmt"

	"github.com/spf13/cobra"
	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kmsg"

	"odradek/client/admin"
	"odradek/client/admin/tiered"
	"odradek/cmd/internal/cli"
	"odradek/cmd/odradek/internal/clierr"
	"odradek/cmd/odradek/internal/safety"
	"odradek/core/base/units"
	"odradek/core/env"
	"odradek/core/kafka"
	"odradek/core/metadata/config"
	"odradek/core/protocol/statetopic"
	"odradek/core/remote"
	"odradek/core/task"
)

// purge is one run of `odradek remote purge`.
type purge struct {
	*bucketSession
	name                string
	id                  kafka.TopicID
	clusterLost, asJSON bool
	guard               *safety.Guard
	// reusable is set by checkUnused if a cluster may still have the topic.
	reusable bool
}

func purgeCommand(o *bucketOpener) *cobra.Command {
	var p purge
	command := &cobra.Command{
		Use:   "purge TOPIC [flags]",
		Short: "Delete a topic's objects from the store permanently",
		Long: `Delete all objects of a topic, after which it cannot be restored. Use it to end the grace
period of a deleted topic, or for a topic of a lost cluster. An interrupted purge can be repeated.

A topic that the store's owner may still use is rejected: delete it in the cluster first. If that
cluster no longer exists, pass --cluster-lost.

If you enable the topic's tiering again, its uploads start 2 to 3 minutes after the purge, because
the controller first waits for delayed deletions.

Piped output is tab-separated: topic, ID, partitions, bytes, deleted objects.`,
		Example: cli.Examples(
			"odradek remote purge events --dry-run",
			"odradek remote purge events --yes",
			"odradek remote purge events --remote.storage.url s3://bucket/prefix --cluster-lost",
		),
		Args: cli.Args(1, 1, "a topic"),
	}
	command.Flags().BoolVar(&p.clusterLost, "cluster-lost", false,
		"declare that the cluster that used the topic is permanently lost")
	id, asJSON := addIDFlag(command), cli.JSONFlag(command)
	p.guard = safety.New(command, o.c)
	command.RunE = func(command *cobra.Command, args []string) error {
		return o.withBucket(command, clusterOptional, func(t *task.Task, s *bucketSession) error {
			p.bucketSession, p.name, p.id, p.asJSON = s, args[0], *id, *asJSON
			return p.run(t)
		})
	}
	return command
}

func (p *purge) run(t *task.Task) error {
	owner, err := p.checkOwner(t)
	if err != nil && (!p.urlGiven || !tiered.IsCorruption(err) || errors.Is(err, remote.ErrFormat)) {
		return err
	}
	d, err := p.findTopic(t, p.name, p.id, neverGuess)
	if err == nil {
		err = p.checkUnused(t, owner, d)
	}
	if err != nil {
		return err
	}
	partitions, err := tiered.Partitions(t, p.bucket, d)
	if err != nil {
		return err
	}
	size, approved := units.ByteSize(tiered.Bytes(partitions)), false
	impact := safety.Impact{Target: p.url,
		Effects: []string{fmt.Sprintf("delete %v from %s: %s, %s, %v", d, p.url, stateOf(d),
			units.Plural(int64(len(partitions)), "partition"), size)},
		Risks: []string{"a purged topic cannot be restored"}}
	err = p.objects.Call(t, func(ctx context.Context) (err error) {
		approved, err = p.guard.Approve(ctx, impact)
		return err
	})
	if err == nil && approved && p.guard.Prompted() {
		err = p.checkUnused(t, owner, d)
	}
	if err != nil {
		return err
	}
	var deleted any
	if approved {
		if deleted, err = p.apply(t, d); err != nil {
			return err
		}
	}
	if p.c.OutTerminal && !p.asJSON {
		return nil
	}
	rows := &cli.Table{Columns: []string{"topic", "id", "partitions", "size", "deleted objects"}}
	rows.Add(p.name, d.ID().String(), len(partitions), size, deleted)
	return p.c.Print(rows, p.asJSON)
}

func (p *purge) apply(t *task.Task, d tiered.Directory) (deleted int64, err error) {
	status := cli.NewStatus(p.c)
	defer status.Clear()
	err = tiered.Purge(t, p.bucket, d, p.reusable, func(objects int) {
		deleted += int64(objects)
		status.Set("deleted " + units.Plural(deleted, "object"))
	})
	if status.Clear(); err != nil {
		return 0, &cli.Error{Message: fmt.Sprintf("purge %v: %v", d, err), Cause: err,
			Hint: "check its state with `odradek remote list`, then repeat the command"}
	}
	fmt.Fprintf(p.c.Err, "purged %v: deleted %s\n", d, units.Plural(deleted, "object"))
	if p.reusable {
		fmt.Fprintln(p.c.Err, "it stays listed as purging, because the owner may still have the topic")
		fmt.Fprintln(p.c.Err, "if you enable its tiering again, uploads start in 2 to 3 minutes")
	}
	return deleted, nil
}

// checkUnused fails unless no cluster needs the directory.
func (p *purge) checkUnused(t *task.Task, owner remote.Owner, d tiered.Directory) error {
	if errors.Is(d.Err, remote.ErrFormat) {
		return d.Err
	}
	var exists, tiers, owns bool
	if p.client != nil {
		err := p.request(t, func(ctx context.Context) (err error) {
			exists, tiers, err = p.lookUp(ctx, d)
			return err
		})
		if err == nil && p.isOwner(owner) {
			owns, err = p.restoreClient(nil).IsOwner(t, owner)
		}
		if err != nil {
			return clierr.Wrap("check whether the cluster uses "+d.String(), err)
		}
	}
	p.reusable = exists || !owns && !p.clusterLost
	switch state := d.Topic.State; {
	case tiers && d.Topic.Name == kafka.ConsumerOffsetsTopic:
		return fmt.Errorf("%v is mirrored while any topic is tiered; nothing was changed", d)
	case exists && !tiers && state == remote.Live &&
		statetopic.Of(d.Topic.Name, d.Topic.Configs[statetopic.Setting]).IsBackedUp():
		return &cli.Error{Message: fmt.Sprintf("%v is backed up as state; nothing was changed", d),
			Hint: "first delete the topic, set state.kind=none on it, or set" +
				" remote.storage.state.backup.enable=false"}
	case tiers:
		return &cli.Error{Message: fmt.Sprintf("%v is tiered in the cluster; nothing was changed", d),
			Hint: "delete the topic, or disable its tiering, first"}
	case state == remote.Deleted || state == remote.Purging || p.clusterLost:
		return nil
	case !owns:
		return &cli.Error{
			Message: fmt.Sprintf("%v is %s, and the store's owner may use it; nothing was changed", d,
				stateOf(d)),
			Hint: "connect to the owner with --bootstrap or, if it is permanently lost, pass" +
				" --cluster-lost"}
	case state == remote.Live && d.Topic.Generation >= owner.Generation && !p.isFull(t):
		return &cli.Error{
			Message: fmt.Sprintf("the controller has not marked %v as deleted; nothing was changed", d),
			Hint:    "retry in a minute. If that fails too, see `odradek cluster health`"}
	}
	return nil
}

// isFull reports whether the store rejects writes for lack of space. The controller then cannot
// mark a topic as deleted.
func (p *purge) isFull(t *task.Task) bool {
	err := p.bucket.Probe(t, "purge")
	_ = p.bucket.Delete(t, "probes/purge") // a leftover is harmless
	return errors.Is(err, env.ErrNoSpace)
}

// lookUp reports whether the cluster has a topic with a directory, and whether that is tiered.
func (p *purge) lookUp(ctx context.Context, d tiered.Directory) (exists, tiers bool, _ error) {
	name := p.name
	for _, topic := range p.metadata.Topics { // the name of an unreadable directory is unverified
		if remote.TopicPrefix(kafka.TopicID(topic.ID)) == d.Prefix {
			name = topic.Topic
		}
	}
	// A list of all topics would omit those that the user may not describe.
	metadata, err := admin.ReadMetadata(ctx, p.client, name)
	if err != nil {
		return false, false, err
	}
	switch topic := metadata.Topics[name]; {
	case errors.Is(topic.Err, kerr.UnknownTopicOrPartition):
		return false, false, nil
	case topic.Err != nil || remote.TopicPrefix(kafka.TopicID(topic.ID)) != d.Prefix:
		return false, false, topic.Err
	case name == kafka.ConsumerOffsetsTopic: // it is mirrored regardless of its configs
		return true, d.Topic.State != remote.Deleted, nil
	}
	described, err := admin.DescribeConfigs(ctx, p.client, kmsg.ConfigResourceTypeTopic, name)
	for _, resource := range described {
		for _, c := range resource.Configs {
			if c.Key == config.RemoteStorageEnable {
				return true, c.MaybeValue() == "true", nil
			}
		}
		err = resource.Err
	}
	return true, false, err
}
