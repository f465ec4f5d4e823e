package clients

import (
	"github.com/twmb/franz-go/pkg/kmsg"

	"odradek/core/kafka"
	"odradek/core/task"
	"odradek/jepsen/check"
	"odradek/sim/campaign/internal/harness"
	"odradek/sim/chance"
)

// CheckTopics lists all topics and compares them with the ledger.
func CheckTopics(a *harness.Actor, t *task.Task, op *chance.Stream) {
	request := kmsg.NewPtrMetadataRequest()
	request.SetVersion(harness.DrawVersion(op, 10, 13))
	request.AllowAutoTopicCreation = false
	behind := shardsAreBehind(a.Run)
	called := check.Event(a.Run.Recorder.Stamp())
	call, response := a.Call(t, request)
	reply, ok := response.(*kmsg.MetadataResponse)
	if !ok {
		return
	}
	all := make([]harness.ListedTopic, 0, len(reply.Topics))
	for i := range reply.Topics {
		one := &reply.Topics[i]
		if one.ErrorCode != 0 || one.Topic == nil {
			a.Fail("Metadata of all topics lists one with %v", kafka.ErrorCode(one.ErrorCode))
			return
		}
		all = append(all, harness.ListedTopic{Name: *one.Topic, ID: one.TopicID,
			Partitions: int32(len(one.Partitions))})
	}
	problem := a.Run.Ledger.Compare(all, called, check.Event(call.Returned), behind)
	if problem != "" {
		a.FailOnLoss("Metadata: %s", problem)
	}
}

// shardsAreBehind reports whether the shards of any broker are at different points in the metadata
// log. A shard falls behind while it waits for its disk to create partitions.
func shardsAreBehind(r *harness.Run) bool {
	for _, n := range r.Cluster.Brokers {
		for _, shard := range n.Shards() {
			if shard.Metadata().Provenance() != n.Shards()[0].Metadata().Provenance() {
				return true
			}
		}
	}
	return false
}

// CheckTopicConfigs compares a topic's DescribeConfigs response with the ledger.
func CheckTopicConfigs(a *harness.Actor, t *task.Task, op *chance.Stream, target *harness.Topic) {
	request := kmsg.NewPtrDescribeConfigsRequest()
	request.SetVersion(harness.DrawVersion(op, 1, 4))
	resource := kmsg.NewDescribeConfigsRequestResource()
	resource.ResourceType, resource.ResourceName = kmsg.ConfigResourceTypeTopic, target.Name
	request.Resources = append(request.Resources, resource)
	called := check.Event(a.Run.Recorder.Stamp())
	if a.Run.Ledger.MayBeStale {
		called = 0
	}
	reply, ok := harness.Request(t, a.Client.Any(t), request)
	if !ok {
		return
	}
	if a.Run.Ledger.MayBeStale && len(reply.Resources) == 1 &&
		kafka.ErrorCode(reply.Resources[0].ErrorCode) == kafka.ErrUnknownTopicOrPartition {
		return // the broker's metadata does not have the topic yet
	}
	if len(reply.Resources) != 1 || reply.Resources[0].ErrorCode != 0 {
		a.FailOnLoss("DescribeConfigs returned no result for %s", target.Name)
		return
	}
	for _, s := range target.Settings {
		for i := range reply.Resources[0].Configs {
			c := &reply.Resources[0].Configs[i]
			if c.Name != s.Name || c.Value == nil {
				continue
			}
			if s.Value == "" {
				checkDefault(a, target, s, c.Source, called)
			} else if !s.Allows(*c.Value, called) {
				a.FailOnLoss("%s of %s is %s, and was set to %s", s.Name, target.Name, *c.Value, s.Value)
			}
		}
	}
}

// checkDefault checks that a deleted setting is no longer a topic override.
func checkDefault(a *harness.Actor, target *harness.Topic, s *harness.Setting,
	source kmsg.ConfigSource, called check.Event) {
	own := source == kmsg.ConfigSourceDynamicTopicConfig
	if own && called >= s.Since && !s.MayBeReset && len(s.Possible) == 0 {
		a.FailOnLoss("%s of %s was deleted but is still a topic override", s.Name, target.Name)
	}
}
