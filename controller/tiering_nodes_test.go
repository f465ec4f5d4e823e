package controller_test

import (
	"strconv"
	"strings"
	"testing"

	"github.com/twmb/franz-go/pkg/kmsg"

	"odradek/controller"
	"odradek/core/kafka"
	"odradek/core/metadata/config"
	"odradek/core/metadata/image"
	"odradek/core/metadata/record"
	"odradek/dev/testkit/script"
)

// featuresOf returns the features of "kafka", "odradek", or Odradek with a "store".
func featuresOf(kind string) []record.Feature {
	features := append(controller.ClusterFeatures(), record.Feature{Name: "kraft.version", Max: 1})
	if kind != "kafka" {
		features = append(features, record.Feature{Name: controller.RecoveryFeature, Max: 1})
	}
	if kind == "store" {
		features = append(features, record.Feature{Name: controller.TieringFeature, Max: 1})
	}
	return features
}

// register sends the registration of a command "broker ID KIND" or "controller ID KIND".
func (n *node) register(c *script.Command) (records []record.Record, code int16) {
	n.view.Next = n.next
	id, incarnation := int32(c.Int(0)), [16]byte{byte(n.next)}
	b := &kmsg.BrokerRegistrationRequest{BrokerID: id, ClusterID: n.view.ClusterID,
		IncarnationID: incarnation, LogDirs: [][16]byte{{9, byte(id)}}}
	q := &kmsg.ControllerRegistrationRequest{ControllerID: id, IncarnationID: incarnation}
	for _, f := range featuresOf(c.Arg(1)) {
		b.Features = append(b.Features, kmsg.BrokerRegistrationRequestFeature{Name: f.Name,
			MinSupportedVersion: f.Min, MaxSupportedVersion: f.Max})
		q.Features = append(q.Features, kmsg.ControllerRegistrationRequestFeature{Name: f.Name,
			MinSupportedVersion: f.Min, MaxSupportedVersion: f.Max})
	}
	if c.Name == "broker" {
		records, response := n.view.RegisterRequest(b, false)
		return records, response.ErrorCode
	}
	records, response := controller.RegisterController(n.view, client(), q)
	return records, response.ErrorCode
}

// setTiering sends a request that sets remote.storage.enable of a topic.
func (n *node) setTiering(topic string, on bool) ([]record.Record, *string) {
	records, response := controller.AlterConfigs(n.view, client(), &kmsg.AlterConfigsRequest{
		Resources: []kmsg.AlterConfigsRequestResource{{ResourceType: kmsg.ConfigResourceTypeTopic,
			ResourceName: topic, Configs: []kmsg.AlterConfigsRequestResourceConfig{
				{Name: config.RemoteStorageEnable, Value: new(strconv.FormatBool(on))},
				{Name: config.RemoteLogDeleteOnDisable, Value: new("true")}}}}})
	return records, response.Resources[0].ErrorMessage
}

// TestTieringNodes runs scripts whose commands print only their errors.
func TestTieringNodes(t *testing.T) {
	format := script.Format{Prefixes: []string{"! "}}
	script.Run(t, "testdata/tiering/*.txt", format, func(t *testing.T, commands script.Commands) {
		var n *node
		for c := range commands {
			var records []record.Record
			var err error
			switch c.Name {
			case "node":
				var entries []config.Entry
				for name, value := range c.Options() {
					entries = append(entries, config.Entry{Name: name, Value: value})
				}
				n = newNode(t, entries...)
			case "topic", "kafka-topic":
				records = []record.Record{&record.TopicRecord{Name: c.Arg(0),
					TopicID: kafka.TopicID{7, byte(n.next)}}, &record.ConfigRecord{
					ResourceType: record.TopicResource, ResourceName: c.Arg(0),
					Name: config.RemoteStorageEnable, Value: new(strconv.FormatBool(c.Name != "topic"))}}
			case "delete":
				records = []record.Record{&record.RemoveTopicRecord{TopicID: n.view.Image.Topic(c.Arg(0)).ID}}
			case "enable", "disable":
				var message *string
				if records, message = n.setTiering(c.Arg(0), c.Name == "enable"); message != nil {
					c.Printf("! %s", *message)
				}
			case "broker", "controller":
				var code int16
				if records, code = n.register(c); code != 0 {
					c.Printf("! %v", kafka.ErrorCode(code))
				}
			case "add-voter":
				var code kafka.ErrorCode
				code, err = n.view.CheckNewVoter(kafka.BrokerID(c.Int(0)), nil)
				if code != kafka.None {
					c.Printf("! %v", code)
				}
			case "start":
				err = n.view.CheckTiering()
			default:
				c.Fatalf("unknown command")
			}
			if n.apply(t, records); err != nil {
				c.Printf("! %s", strings.ReplaceAll(err.Error(), "; ", ";\n! "))
			}
		}
	})
}

func TestADefaultCopyLagYieldsToTheLocalRetention(t *testing.T) {
	n := newNode(t)
	n.apply(t, []record.Record{&record.TopicRecord{Name: "t", TopicID: kafka.TopicID{7}}})
	set := func(name, value string) *string {
		records, response := controller.IncrementalAlterConfigs(n.view, client(),
			&kmsg.IncrementalAlterConfigsRequest{Resources: []kmsg.IncrementalAlterConfigsRequestResource{{
				ResourceType: kmsg.ConfigResourceTypeTopic, ResourceName: "t",
				Configs: []kmsg.IncrementalAlterConfigsRequestResourceConfig{{Name: name, Value: &value}}}}})
		n.apply(t, records)
		return response.Resources[0].ErrorMessage
	}
	set(config.RemoteStorageEnable, "true")
	set(config.LocalRetentionMs, "1000")
	n.apply(t, []record.Record{&record.ConfigRecord{ResourceType: record.BrokerResource,
		Name: "log.remote.copy.lag.ms", Value: new("5000")}})
	if remote := n.view.TopicConfig("t").Remote; !remote.Enabled || remote.CopyLagMs != 1000 {
		t.Errorf("%+v", remote)
	}
	if message := set("max.message.bytes", "2000"); message != nil {
		t.Error("an unrelated change is rejected:", *message)
	}
	if set(config.RemoteCopyLagMs, "1001") == nil {
		t.Error("the topic's own lag exceeds its local retention")
	}
}

func TestReplacingAllBrokerConfigsKeepsTheStoreInUse(t *testing.T) {
	n := newNode(t)
	alter := func(configs ...kmsg.AlterConfigsRequestResourceConfig) []record.Record {
		records, _ := controller.AlterConfigs(n.view, client(), &kmsg.AlterConfigsRequest{
			Resources: []kmsg.AlterConfigsRequestResource{
				{ResourceType: kmsg.ConfigResourceTypeBroker, Configs: configs}}})
		return records
	}
	set := alter(kmsg.AlterConfigsRequestResourceConfig{Name: config.RemoteStorageInUse,
		Value: new("s3://a")})
	n.apply(t, set)
	if removed := alter(); len(set) != 1 || len(removed) != 0 {
		t.Errorf("%d records set it, and %d remove it", len(set), len(removed))
	}
}

func TestDisabledTopicIsListedOnceWhileAStoreIsInUse(t *testing.T) {
	n := newNode(t)
	id := kafka.TopicID{7}
	one := []kafka.BrokerID{1}
	n.apply(t, []record.Record{&record.TopicRecord{Name: "t", TopicID: id},
		&record.PartitionRecord{TopicID: id, Replicas: one, ISR: one, Leader: 1}})
	for _, want := range []string{"", id.String(), id.String()} {
		for _, on := range []bool{true, false} {
			records, _ := n.setTiering("t", on)
			n.apply(t, records)
		}
		got, _ := n.view.Image.Config(image.ClusterResource()).Get(config.RemoteStorageEndedTopics)
		if got != want {
			t.Errorf("the list is %q, want %q", got, want)
		}
		n.apply(t, []record.Record{&record.ConfigRecord{ResourceType: record.BrokerResource,
			Name: config.RemoteStorageInUse, Value: new("s3://a")}})
	}
}
