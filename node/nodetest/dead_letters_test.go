package nodetest_test

import (
	"context"
	"maps"
	"testing"
	"time"

	"github.com/twmb/franz-go/pkg/kgo"
	"github.com/twmb/franz-go/pkg/kmsg"

	"odradek/core/metadata/config"
	"odradek/dev/testkit/suite"
	"odradek/node/nodetest"
)

// Each node leads one partition of the topic "jobs", so two of the nodes write their share state
// and their dead letters to another node.
func TestDeadLettersAcrossNodes(t *testing.T) {
	suite.LongOnly(t)
	c := nodetest.StartCluster(t, nodetest.Topic("jobs", 3),
		nodetest.Topic("dlq.jobs", 1, config.DeadLetterEnable+"=true"),
		nodetest.Setting(config.AuthorizerClass, config.StandardAuthorizer),
		nodetest.Setting("super.users", "User:ANONYMOUS"),
		nodetest.Setting("offsets.topic.num.partitions", "1"),
		nodetest.Setting(config.ShareTopicPartitions, "1"))
	ctx, cancel := context.WithTimeout(context.Background(), time.Minute)
	defer cancel()
	client, err := kgo.NewClient(kgo.SeedBrokers(c.Addrs()...), kgo.ConsumeTopics("dlq.jobs"),
		kgo.RecordPartitioner(kgo.ManualPartitioner()))
	suite.NoError(t, err)
	defer client.Close()
	_, err = client.Request(ctx, &kmsg.IncrementalAlterConfigsRequest{
		Resources: []kmsg.IncrementalAlterConfigsRequestResource{{
			ResourceType: kmsg.ConfigResourceTypeGroupConfig, ResourceName: "mail",
			Configs: []kmsg.IncrementalAlterConfigsRequestResourceConfig{
				{Name: "share.auto.offset.reset", Value: kmsg.StringPtr("earliest")},
				{Name: config.GroupDeadLetterTopic, Value: kmsg.StringPtr("dlq.jobs")},
				{Name: config.GroupDeadLetterCopyRecord, Value: kmsg.StringPtr("true")}}}}})
	suite.NoError(t, err)
	// CreateTopic waits until every node has the new topic, and so has also applied the earlier change
	// to the group's settings.
	c.CreateTopic("barrier", 3)
	for p, value := range []string{"a", "b", "c"} {
		job := &kgo.Record{Topic: "jobs", Partition: int32(p), Value: []byte(value)}
		suite.NoError(t, client.ProduceSync(ctx, job).FirstErr())
	}

	worker, err := kgo.NewClient(kgo.SeedBrokers(c.Addrs()...), kgo.ShareGroup("mail"),
		kgo.ConsumeTopics("jobs"), kgo.FetchMaxWait(50*time.Millisecond))
	suite.NoError(t, err)
	defer worker.Close()
	for rejected := map[int32]bool{}; len(rejected) < 3; suite.NoError(t, ctx.Err()) {
		for _, job := range worker.PollFetches(ctx).Records() {
			job.Ack(kgo.AckReject)
			rejected[job.Partition] = true
		}
	}
	suite.NoError(t, worker.FlushAcks(ctx))

	got, want := map[string]string{}, map[string]string{"0": "a", "1": "b", "2": "c"}
	for len(got) < len(want) && ctx.Err() == nil {
		for _, letter := range client.PollFetches(ctx).Records() {
			got[string(letter.Headers[1].Value)] = string(letter.Value)
		}
	}
	if !maps.Equal(got, want) {
		t.Errorf("dead letters by source partition: got %v, want %v", got, want)
	}
}
