package bench

import (
	"context"

	"github.com/twmb/franz-go/pkg/kadm"
	"github.com/twmb/franz-go/pkg/kmsg"

	"odradek/cmd/odradek/internal/clierr"
	"odradek/core/base/units"
)

// createTopics creates the topics and finds their leaders. A min.cleanable.dirty.ratio of 1
// prevents compaction until measure lowers it.
func (b *compactionBench) createTopics(ctx context.Context) error {
	settings := map[string]*string{
		"cleanup.policy": kmsg.StringPtr("compact"), "min.cleanable.dirty.ratio": kmsg.StringPtr("1")}
	if _, err := b.admin.CreateTopic(ctx, b.partitions, -1, settings, compactionTopic); err != nil {
		return clierr.Wrap("create topic "+compactionTopic, err)
	}
	leaders, err := awaitLeaders(ctx, b.admin, compactionTopic, b.connection.Timeout)
	if err != nil {
		return err
	}
	for i, leader := range leaders {
		keys := b.keys / int64(len(leaders))
		if int64(i) < b.keys%int64(len(leaders)) {
			keys++
		}
		b.logs = append(b.logs, &keyedLog{topic: compactionTopic, partition: int32(i), leader: leader,
			dial:   b.connection.Dial,
			newest: make([]uint32, keys)})
	}
	b.latencyLeaders, err = createTopic(ctx, b.admin, latencyTopic, steadyConnections,
		b.connection.Timeout)
	return err
}

// alter sets a config of compactionTopic.
func (b *compactionBench) alter(ctx context.Context, name, value string) error {
	responses, err := b.admin.AlterTopicConfigs(ctx,
		[]kadm.AlterConfig{{Op: kadm.SetConfig, Name: name, Value: &value}}, compactionTopic)
	if err == nil {
		_, err = responses.On(compactionTopic, func(frame *kadm.AlterConfigsResponse) error {
			return frame.Err
		})
	}
	return clierr.Wrap("change "+name+" of "+compactionTopic, err)
}

// size returns the total size of all replicas of compactionTopic.
func (b *compactionBench) size(ctx context.Context) (units.ByteSize, error) {
	set := kadm.TopicsSet{}
	for _, l := range b.logs {
		set.Add(compactionTopic, l.partition)
	}
	dirs, err := b.admin.DescribeAllLogDirs(ctx, set)
	if err != nil {
		return 0, clierr.Wrap("fetch the size of "+compactionTopic, err)
	}
	size := int64(0)
	for _, dir := range dirs.Sorted() {
		size += dir.Size()
	}
	return units.ByteSize(size), nil
}
