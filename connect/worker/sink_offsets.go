package worker

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"strconv"
	"strings"

	"github.com/twmb/franz-go/pkg/kadm"
	"github.com/twmb/franz-go/pkg/kerr"

	"odradek/client/connectapi"
	"odradek/connect"
	"odradek/connect/internal/control"
	"odradek/connect/internal/pipeline"
	"odradek/connect/internal/task"
	"odradek/core/protocol/ancestry"
	"odradek/netio/wait"
)

// The keys of a sink's offsets in the REST API.
const (
	topicKey     = "kafka_topic"
	partitionKey = "kafka_partition"
	offsetKey    = "kafka_offset"
)

// sinkGroup returns a sink's consumer group. The default one does not require valid settings.
func (w *Worker) sinkGroup(name string, settings map[string]string) (string, error) {
	if _, given := settings[pipeline.GroupSetting]; !given {
		return pipeline.SinkGroup(name, w.config.properties.Defaults[pipeline.GroupSetting]), nil
	}
	p, err := w.parse(settings)
	if err != nil {
		return "", err
	}
	return p.Group(name), nil
}

func (c *cluster) sinkOffsets(ctx context.Context, group string) (all []control.Offset, _ error) {
	fetched, err := c.admin.FetchOffsets(ctx, group)
	for _, o := range fetched.Sorted() {
		if o.At >= 0 {
			all = append(all, control.Offset{Offset: map[string]any{offsetKey: o.At},
				Partition: map[string]any{topicKey: o.Topic, partitionKey: o.Partition}})
		}
	}
	return all, groupError("read offsets", group, err, fetched.Error())
}

func (w *Worker) changeSinkOffsets(
	ctx context.Context, c *cluster, p parsed, group string, changes []control.Offset,
) error {
	// A caller that disconnects must not leave the change half done.
	ctx, cancel := context.WithTimeout(context.WithoutCancel(ctx), offsetsTimeout)
	defer cancel()
	if err := c.removeTasks(ctx, group, w.config.Group+":"+p.Name+":"); err != nil {
		return err
	}
	all, err := c.parseSinkOffsets(group, changes)
	if err != nil {
		return err
	}
	if changes != nil && len(all) == 0 {
		return nil // there is nothing to skip
	}
	if alter := p.Plugin.AlterSinkOffsets; alter != nil {
		if err := p.call(func() error { return alter(ctx, new(w.newTask(p, 0, 1)), all) }); err != nil {
			return fmt.Errorf("change the offsets in the sink's target: %w", err)
		}
	}
	report, err := c.gateway.DescribeAncestry(nil)
	if err != nil {
		return err
	}
	if all == nil {
		return c.resetSinkOffsets(ctx, report, group)
	}
	return c.commitSinkOffsets(ctx, report, group, all)
}

func (c *cluster) resetSinkOffsets(
	ctx context.Context, report ancestry.Report, group string,
) error {
	if len(report.Offsets.LossesOf(group)) == 0 {
		deleted, err := c.admin.DeleteGroup(ctx, group)
		return groupError("reset offsets", group, err, deleted.Err)
	}
	fetched, err := c.admin.FetchOffsets(ctx, group)
	if err != nil {
		return groupError("read offsets", group, err)
	}
	var all []connect.SinkOffset
	for _, o := range fetched.Sorted() {
		all = append(all, connect.SinkOffset{Offset: connect.NoOffset,
			TopicPartition: connect.TopicPartition{Topic: o.Topic, Partition: o.Partition}})
	}
	return c.commitSinkOffsets(ctx, report, group, all)
}

func (c *cluster) parseSinkOffsets(
	group string, changes []control.Offset,
) (all []connect.SinkOffset, err error) {
	if len(changes) == 1 && changes[0].Offset[offsetKey] == connectapi.SkipDeleted {
		return c.skipDeleted(group, changes[0].Partition)
	}
	var names []string
	for _, change := range changes {
		topic, _ := change.Partition[topicKey].(string)
		partition, badPartition := strconv.ParseUint(fmt.Sprint(change.Partition[partitionKey]), 10, 31)
		offset, badOffset := strconv.ParseUint(fmt.Sprint(change.Offset[offsetKey]), 10, 63)
		o := connect.SinkOffset{Offset: int64(offset),
			TopicPartition: connect.TopicPartition{Topic: topic, Partition: int32(partition)}}
		if change.Offset == nil {
			o.Offset, badOffset = connect.NoOffset, nil
		}
		if !topicName.MatchString(topic) || badPartition != nil || badOffset != nil {
			return nil, control.Errorf(control.ErrInvalid, "a sink's partition needs %s and %s, and "+
				"its offset is null or has %s; numbers must be non-negative integers",
				topicKey, partitionKey, offsetKey)
		}
		all, names = append(all, o), append(names, topic)
	}
	topics, err := c.gateway.DescribeTopics(names)
	for i, topic := range topics {
		if all[i].TopicID = topic.ID; all[i].Partition >= topic.Partitions {
			return nil, control.Errorf(control.ErrInvalid,
				"partition %s does not exist", all[i].TopicPartition)
		}
	}
	return all, err
}

func (c *cluster) skipDeleted(group string, key map[string]any) ([]connect.SinkOffset, error) {
	name, _ := key[topicKey].(string)
	if !topicName.MatchString(name) || len(key) > 1 {
		return nil, control.Errorf(control.ErrInvalid,
			"the offset %s needs a valid %s, and no %s", connectapi.SkipDeleted, topicKey, partitionKey)
	}
	topics, err := c.gateway.DescribeTopics([]string{name})
	if err != nil {
		return nil, err
	}
	if topics[0].Partitions == 0 {
		return nil, control.Errorf(control.ErrInvalid, "topic %s does not exist", name)
	}
	return task.SkipDeleted(c.gateway, group, topics[0])
}

// removeTasks fences the tasks of dead or unreachable workers by removing them from the sink's
// group. They cannot rejoin: a task first confirms that it is still assigned, and the connector is
// stopped.
func (c *cluster) removeTasks(ctx context.Context, group, instancePrefix string) error {
	described, err := c.admin.DescribeGroups(ctx, group)
	var instances []string
	for _, m := range described[group].Members {
		if m.InstanceID == nil || !strings.HasPrefix(*m.InstanceID, instancePrefix) {
			return control.Errorf(control.ErrConflict, "group %q has member %q, which is not a task "+
				"of this connector; stop it first", group, m.MemberID)
		}
		instances = append(instances, *m.InstanceID)
	}
	if len(instances) > 0 {
		// Ignore per-member errors, which mean that the member has already left.
		_, err = c.admin.LeaveGroup(ctx, kadm.LeaveGroup(group).InstanceIDs(instances...))
	}
	if err := groupError("remove members", group, err, described.Error()); err != nil {
		return err
	}
	// A group that has just been joined rejects changes until its initial rebalance delay ends. The
	// change itself reports an error or a timeout.
	wait.Until(ctx, retryDelayMin, func() bool {
		described, _ := c.admin.DescribeGroups(ctx, group)
		return described[group].State != "PreparingRebalance"
	})
	return nil
}

// commitSinkOffsets alters offsets. It commits NoOffset instead of deleting an offset, which would
// look like an expiry or a loss.
func (c *cluster) commitSinkOffsets(
	ctx context.Context, report ancestry.Report, group string, all []connect.SinkOffset,
) error {
	var names []string
	for _, o := range all {
		names = append(names, o.Topic)
	}
	topics, err := c.gateway.DescribeTopics(names)
	if err != nil {
		return err
	}
	var commits kadm.Offsets
	for i, o := range all {
		metadata := task.AlteredMetadata(report, group, topics[i], o.Offset)
		commits.Add(kadm.Offset{
			Topic: o.Topic, Partition: o.Partition, At: o.Offset, LeaderEpoch: -1, Metadata: metadata})
	}
	if err := c.admin.CommitAllOffsets(ctx, group, commits); err != nil {
		return fmt.Errorf("commit offsets of group %q: %w", group, err)
	}
	return nil
}

// groupError returns the first error. It ignores a missing group, because a sink that has never run
// has none.
func groupError(operation, group string, errs ...error) error {
	if err := cmp.Or(errs...); err != nil && !errors.Is(err, kerr.GroupIDNotFound) {
		return fmt.Errorf("%s of group %q: %w", operation, group, err)
	}
	return nil
}
