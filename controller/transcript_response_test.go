package controller_test

import (
	"context"
	"encoding/json"
	"fmt"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/twmb/franz-go/pkg/kgo"
	"github.com/twmb/franz-go/pkg/kmsg"

	"odradek/core/kafka"
	"odradek/core/metadata/record"
)

// formatError formats an error code and its message, if there is one.
func formatError(code int16, message *string) string {
	formatted := kafka.ErrorCode(code).String()
	if message != nil {
		// Abbreviate long names.
		formatted += ": " + strings.ReplaceAll(*message, strings.Repeat("a", 200), "a{200}")
	}
	return formatted
}

func text(pointer *string) string {
	if pointer == nil {
		return "null"
	}
	return fmt.Sprintf("%q", *pointer)
}

// formatResponse formats a response as sorted lines.
func formatResponse(ids *ids, response kmsg.Response) []string {
	lines := []string{}
	switch r := response.(type) {
	case nil:
		lines = append(lines, "the connection is closed")
	case *kmsg.CreateTopicsResponse:
		for _, topic := range r.Topics {
			lines = append(lines, formatCreated(ids, topic)...)
		}
	case *kmsg.DeleteTopicsResponse:
		for _, topic := range r.Topics {
			lines = append(lines, fmt.Sprintf("%s %s %s", text(topic.Topic), ids.name(topic.TopicID),
				formatError(topic.ErrorCode, topic.ErrorMessage)))
		}
	case *kmsg.CreatePartitionsResponse:
		for _, topic := range r.Topics {
			lines = append(lines, fmt.Sprintf("%q %s", topic.Topic,
				formatError(topic.ErrorCode, topic.ErrorMessage)))
		}
	case *kmsg.AlterConfigsResponse:
		for _, resource := range r.Resources {
			lines = append(lines, fmt.Sprintf("%d %q %s", resource.ResourceType, resource.ResourceName,
				formatError(resource.ErrorCode, resource.ErrorMessage)))
		}
	case *kmsg.IncrementalAlterConfigsResponse:
		for _, resource := range r.Resources {
			lines = append(lines, fmt.Sprintf("%d %q %s", resource.ResourceType, resource.ResourceName,
				formatError(resource.ErrorCode, resource.ErrorMessage)))
		}
	case *kmsg.DescribeConfigsResponse:
		for _, resource := range r.Resources {
			lines = append(lines, formatDescribed(resource)...)
		}
	case *kmsg.ListConfigResourcesResponse:
		lines = append(lines, " "+formatError(r.ErrorCode, nil))
		for _, resource := range r.ConfigResources {
			lines = append(lines, fmt.Sprintf("%d %q", resource.Type, resource.Name))
		}
	case *kmsg.DescribeClusterResponse:
		lines = append(lines, fmt.Sprintf(" %s type %d cluster %s operations %#x",
			formatError(r.ErrorCode, r.ErrorMessage), r.EndpointType, r.ClusterID,
			uint32(r.ClusterAuthorizedOperations)))
		for _, broker := range r.Brokers {
			lines = append(lines, fmt.Sprintf("broker %d rack %s fenced %v", broker.NodeID,
				text(broker.Rack), broker.IsFenced))
		}
	case *kmsg.MetadataResponse:
		for _, topic := range r.Topics {
			lines = append(lines, fmt.Sprintf("%s %s internal %v", text(topic.Topic),
				formatError(topic.ErrorCode, nil), topic.IsInternal))
		}
	case *kmsg.DescribeTopicPartitionsResponse:
		lines = append(lines, formatPage(ids, r)...)
	}
	slices.Sort(lines)
	return lines
}

// formatCreated formats a CreateTopics result, omitting default configs.
func formatCreated(ids *ids, topic kmsg.CreateTopicsResponseTopic) []string {
	if topic.ErrorCode == 0 && topic.TopicID != [16]byte{} {
		ids.add(topic.Topic, topic.TopicID)
	}
	name := strings.ReplaceAll(topic.Topic, strings.Repeat("a", 200), "a{200}")
	line := fmt.Sprintf("%q %s", name, formatError(topic.ErrorCode, topic.ErrorMessage))
	if topic.ErrorCode != 0 {
		return []string{line}
	}
	lines := []string{line + fmt.Sprintf(" partitions=%d replicas=%d settings=%d",
		topic.NumPartitions, topic.ReplicationFactor, len(topic.Configs))}
	for _, setting := range topic.Configs {
		if setting.Source != 5 && setting.Name != "min.insync.replicas" {
			lines = append(lines, fmt.Sprintf("%q %s=%s from %d", name, setting.Name,
				text(setting.Value), setting.Source))
		}
	}
	return lines
}

// formatDescribed formats a DescribeConfigs result, omitting the listener configs, which depend on
// the machine.
func formatDescribed(resource kmsg.DescribeConfigsResponseResource) []string {
	prefix := fmt.Sprintf("%d %q ", resource.ResourceType, resource.ResourceName)
	lines := []string{prefix + formatError(resource.ErrorCode, resource.ErrorMessage)}
	for _, setting := range resource.Configs {
		if resource.ResourceType == 4 && resource.ResourceName != "" &&
			strings.Contains(setting.Name, "listeners") {
			continue
		}
		line := fmt.Sprintf("%s%s=%s from %d type %d read-only %v default %v", prefix, setting.Name,
			text(setting.Value), setting.Source, setting.ConfigType, setting.ReadOnly, setting.IsDefault)
		for _, synonym := range setting.ConfigSynonyms {
			line += fmt.Sprintf(" %s=%s/%d", synonym.Name, text(synonym.Value), synonym.Source)
		}
		lines = append(lines, line)
	}
	return lines
}

func formatPage(ids *ids, r *kmsg.DescribeTopicPartitionsResponse) []string {
	lines := []string{}
	for i, topic := range r.Topics {
		ids.add(*topic.Topic, topic.TopicID)
		lines = append(lines, fmt.Sprintf("%02d %s %s %s internal %v operations %#x", i,
			text(topic.Topic), ids.name(topic.TopicID), formatError(topic.ErrorCode, nil), topic.IsInternal,
			uint32(topic.AuthorizedOperations)))
		for _, p := range topic.Partitions {
			lines = append(lines, fmt.Sprintf("%02d %s-%d %s leader %d epoch %d replicas %v isr %v"+
				" elr %v last %v offline %v", i, *topic.Topic, p.Partition, formatError(p.ErrorCode, nil),
				p.LeaderID, p.LeaderEpoch, p.Replicas, p.ISR, p.EligibleLeaderReplicas, p.LastKnownELR,
				p.OfflineReplicas))
		}
	}
	if r.NextCursor != nil {
		lines = append(lines, fmt.Sprintf("next: %s-%d", r.NextCursor.Topic, r.NextCursor.Partition))
	}
	return lines
}

// formatRecord formats a metadata record, with topic names in place of IDs.
func formatRecord(ids *ids, entry record.Record) string {
	switch r := entry.(type) {
	case *record.TopicRecord:
		ids.add(r.Name, r.TopicID)
		return fmt.Sprintf("%s %s %s", r.Key(), r.Name, ids.name(r.TopicID))
	case *record.RemoveTopicRecord:
		return fmt.Sprintf("%s %s", r.Key(), ids.name(r.TopicID))
	case *record.PartitionRecord:
		line := fmt.Sprintf("%s %s-%d replicas %v isr %v leader %d", r.Key(), ids.name(r.TopicID),
			r.PartitionID, r.Replicas, r.ISR, r.Leader)
		if r.RecoveryState == record.Recovering {
			line += fmt.Sprintf(" recovering epoch %d id %s", r.LeaderEpoch, r.TopicID)
		}
		return line
	case *record.ConfigRecord:
		return fmt.Sprintf("%s %d %q %s=%s", r.Key(), r.ResourceType, r.ResourceName, r.Name,
			text(r.Value))
	}
	raw, _ := json.Marshal(entry)
	return fmt.Sprintf("%s %s", entry.Key(), raw)
}

// runOnKafka prints Apache Kafka's response for every block, and keeps the other recorded lines.
func runOnKafka(t *testing.T, blocks []block) {
	client, err := kgo.NewClient(kgo.SeedBrokers(*kafkaAddr), kgo.RequestRetries(0))
	if err != nil {
		t.Fatal(err)
	}
	defer client.Close()
	cleanKafka(t, client)
	ids := newIDs()
	for _, b := range blocks {
		request := parseRequest(ids, b)
		if request == nil {
			continue
		}
		response, err := client.Broker(1).Request(context.Background(), pinned{request})
		if err != nil {
			t.Logf("%v: %v", b[0], err)
			response = nil
		}
		b.print(kafkaPrefix, formatResponse(ids, response)...)
		b.print(oursPrefix, b.recorded(oursPrefix)...)
		b.print(logPrefix, b.recorded(logPrefix)...)
		settle()
	}
}

// pinned is a request whose version the client cannot negotiate.
type pinned struct{ kmsg.Request }

func (p pinned) MaxVersion() int16        { return p.GetVersion() }
func (p pinned) SetVersion(version int16) {}

// cleanKafka deletes all topics and dynamic configs. A broker does not list a topic that it is
// still processing, so the deletion repeats until two consecutive listings are empty.
func cleanKafka(t *testing.T, client *kgo.Client) {
	ctx := context.Background()
	for empty := 0; empty < 2; settle() {
		listing, err := kmsg.NewPtrMetadataRequest().RequestWith(ctx, client)
		if err != nil {
			t.Fatal(err)
		}
		deletion := kmsg.NewPtrDeleteTopicsRequest()
		for _, topic := range listing.Topics {
			entry := kmsg.NewDeleteTopicsRequestTopic()
			entry.Topic = topic.Topic
			deletion.Topics = append(deletion.Topics, entry)
		}
		if _, err := deletion.RequestWith(ctx, client); err != nil {
			t.Fatal(err)
		}
		if empty++; len(listing.Topics) > 0 {
			empty = 0
		}
	}
	reset := kmsg.NewPtrAlterConfigsRequest()
	for _, name := range []string{"1", ""} {
		broker := kmsg.NewAlterConfigsRequestResource()
		broker.ResourceType, broker.ResourceName = 4, name
		reset.Resources = append(reset.Resources, broker)
	}
	listing := kmsg.NewPtrListConfigResourcesRequest()
	listing.ResourceTypes = []int8{32}
	groups, err := listing.RequestWith(ctx, client)
	if err != nil {
		t.Fatal(err)
	}
	for _, group := range groups.ConfigResources {
		resource := kmsg.NewAlterConfigsRequestResource()
		resource.ResourceType, resource.ResourceName = 32, group.Name
		reset.Resources = append(reset.Resources, resource)
	}
	response, err := reset.RequestWith(ctx, client)
	if err != nil {
		t.Fatal(err)
	}
	for _, resource := range response.Resources {
		t.Logf("reset %d %q: %s", resource.ResourceType, resource.ResourceName,
			formatError(resource.ErrorCode, resource.ErrorMessage))
	}
}

// settle gives the broker time to apply the controller's changes. It runs only with -kafka.
//
//tidy:allow sleeping-test another program has to catch up and there is no event to wait for
func settle() { time.Sleep(300 * time.Millisecond) }
