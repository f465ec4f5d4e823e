package broker

import (
	"testing"
	"time"

	"github.com/twmb/franz-go/pkg/kmsg"

	"odradek/core/kafka"
	"odradek/core/metadata/config"
	"odradek/core/remote"
	"odradek/dev/testkit/suite"
	"odradek/sim/simobjects"
)

// In both cases the bucket has a live topic that the metadata does not have as tiered, and the
// metadata has passed its offset and epoch. Only the metadata log tells them apart.
func TestOnlyTheSameMetadataHistoryDeletesRemoteRecords(t *testing.T) {
	for name, restored := range map[string]bool{"deleted topic": false, "restored backup": true} {
		t.Run(name, func(t *testing.T) {
			n, bucket := newDiskNode(t), simobjects.New()
			restart := func() {
				n.boot("m", "a", "b")
				n.advance(time.Second)
				suite.NoError(n.t, n.halted)
			}
			n.stop()
			backup := n.disks["m"]
			n.objects = bucket
			restart()
			n.response(&kmsg.IncrementalAlterConfigsRequest{
				Resources: []kmsg.IncrementalAlterConfigsRequestResource{{
					ResourceType: kmsg.ConfigResourceTypeTopic, ResourceName: testTopic,
					Configs: []kmsg.IncrementalAlterConfigsRequestResourceConfig{
						{Name: config.RemoteStorageEnable, Value: kmsg.StringPtr("true")}}}}})
			n.advance(time.Second)
			expectRemoteTopic(t, bucket, n.topic, remote.Live, 1)

			n.objects = simobjects.New() // the real bucket misses what follows
			if n.stop(); restored {
				n.disks["m"] = backup
			}
			for range 3 {
				restart()
				if !restored {
					n.response(&kmsg.DeleteTopicsRequest{Version: 5, TimeoutMillis: 1000,
						TopicNames: []string{testTopic}})
				}
				n.stop()
			}
			n.objects = bucket
			if restart(); restored {
				expectRemoteTopic(t, bucket, n.topic, remote.Live, 2)
			} else {
				expectRemoteTopic(t, bucket, n.topic, remote.Deleted, 1)
			}
		})
	}
}

func expectRemoteTopic(t *testing.T, bucket *simobjects.Bucket, id kafka.TopicID,
	state remote.TopicState, ownerGeneration int64) {
	t.Helper()
	var owner remote.Owner
	var topic remote.Topic
	for key, value := range map[string]any{remote.OwnerKey: &owner,
		remote.TopicKey(remote.TopicPrefix(id)): &topic} {
		if err := remote.DecodeDocument(key, bucket.Peek(key), value); err != nil {
			t.Fatal(key, err)
		}
	}
	if topic.State != state || owner.Generation != ownerGeneration {
		t.Fatalf("owner %+v, topic %+v; want generation %d, %s", owner, topic, ownerGeneration, state)
	}
}
