package controller_test

import (
	"fmt"
	"strings"
	"testing"

	"github.com/twmb/franz-go/pkg/kmsg"

	"odradek/controller"
	"odradek/core/kafka"
	"odradek/core/metadata/config"
	"odradek/core/metadata/image"
	"odradek/core/metadata/record"
	"odradek/dev/testkit/suite"
)

// setForGroups returns a request that sets one setting on each group.
func setForGroups(name, value string, groups ...string) *kmsg.IncrementalAlterConfigsRequest {
	request := kmsg.NewPtrIncrementalAlterConfigsRequest()
	for _, group := range groups {
		resource := kmsg.NewIncrementalAlterConfigsRequestResource()
		resource.ResourceType, resource.ResourceName = 32, group
		setting := kmsg.NewIncrementalAlterConfigsRequestResourceConfig()
		setting.Name, setting.Value = name, &value
		resource.Configs = append(resource.Configs, setting)
		request.Resources = append(request.Resources, resource)
	}
	return request
}

func TestGroupConfig(t *testing.T) {
	n := newNode(t, config.Entry{Name: "group.consumer.heartbeat.interval.ms", Value: "7000"})
	records, response := controller.IncrementalAlterConfigs(n.view, client(),
		setForGroups("consumer.session.timeout.ms", "50000", "g"))
	if response.Resources[0].ErrorCode != 0 {
		t.Fatalf("%+v", response)
	}
	n.apply(t, records)
	want := config.GroupConfig{SessionTimeoutMs: 50000, HeartbeatIntervalMs: 7000,
		AssignmentIntervalMs: 1000}
	if got := n.view.GroupConfig("g"); got != want {
		t.Errorf("%+v", got)
	}
	want.SessionTimeoutMs = 45000
	if got := n.view.GroupConfig("h"); got != want {
		t.Errorf("another group: %+v", got)
	}
}

// The metadata log cannot store names that are too long or not UTF-8.
func TestUnstorableGroupNamesAreRejected(t *testing.T) {
	n := newNode(t)
	longest := strings.Repeat("g", 1<<15-1)
	records, response := controller.IncrementalAlterConfigs(n.view, client(), setForGroups(
		"consumer.session.timeout.ms", "50000", longest+"g", "\xff", longest, "ok"))
	for i, want := range []kafka.ErrorCode{kafka.ErrInvalidRequest, kafka.ErrInvalidRequest,
		kafka.None, kafka.None} {
		if got := kafka.ErrorCode(response.Resources[i].ErrorCode); got != want {
			t.Errorf("group %d: %s", i, got)
		}
	}
	n.apply(t, records)
	padded := strings.Repeat(" ", 40_000) + "50000"
	records, response = controller.IncrementalAlterConfigs(n.view, client(), setForGroups(
		"consumer.session.timeout.ms", padded, "other"))
	if len(records) != 0 || response.Resources[0].ErrorCode != int16(kafka.ErrInvalidConfig) {
		t.Errorf("a long value: %d records, %+v", len(records), response.Resources[0].ErrorCode)
	}
}

// A new group beyond the limit is rejected, but groups that have overrides can still be changed.
func TestConfiguredGroupsLimit(t *testing.T) {
	suite.LongOnly(t)
	n := newNode(t)
	value := "50000"
	delta := n.view.Image.Begin()
	for i := range 99_999 {
		if err := delta.Apply(&record.ConfigRecord{ResourceType: record.GroupResource,
			ResourceName: fmt.Sprint("g", i), Name: "consumer.session.timeout.ms",
			Value: &value}); err != nil {
			t.Fatal(err)
		}
	}
	img, _, err := delta.Finish(image.Provenance{})
	if err != nil {
		t.Fatal(err)
	}
	n.view.Image = img
	records, response := controller.IncrementalAlterConfigs(n.view, client(), setForGroups(
		"consumer.session.timeout.ms", "51000", "g5", "last", "toomany", "g6"))
	for i, want := range []kafka.ErrorCode{kafka.None, kafka.None, kafka.ErrPolicyViolation,
		kafka.None} {
		if got := kafka.ErrorCode(response.Resources[i].ErrorCode); got != want {
			t.Errorf("group %d: %s", i, got)
		}
	}
	if len(records) != 3 {
		t.Errorf("%d records", len(records))
	}
}

// Settings that a newer Kafka has stored are preserved and can be deleted.
func TestUnknownGroupSettings(t *testing.T) {
	n := newNode(t)
	value := "50000"
	n.apply(t, []record.Record{&record.ConfigRecord{ResourceType: record.GroupResource,
		ResourceName: "g", Name: "consumer.assignor.offload.enable", Value: &value}})
	request := setForGroups("consumer.session.timeout.ms", "51000", "g")
	records, response := controller.IncrementalAlterConfigs(n.view, client(), request)
	if len(records) != 1 || response.Resources[0].ErrorCode != 0 {
		t.Errorf("%d records, %+v", len(records), response.Resources[0])
	}
	request.Resources[0].Configs[0].Name = "consumer.assignor.offload.enable"
	request.Resources[0].Configs[0].Op = kmsg.IncrementalAlterConfigOpDelete
	records, response = controller.IncrementalAlterConfigs(n.view, client(), request)
	if len(records) != 1 || response.Resources[0].ErrorCode != 0 {
		t.Errorf("%d records, %+v", len(records), response.Resources[0])
	}
	n.apply(t, records)
	if left := n.view.Image.Config(image.GroupResource("g")).Entries(); len(left) != 0 {
		t.Errorf("%v", left)
	}
}

func TestDeadLetterTopicNames(t *testing.T) {
	for _, c := range []struct {
		prefix, topic string
		valid         bool
	}{
		{"dlq.", "dlq.jobs", true}, {"dlq.", "", true}, {"dlq.", "jobs", false},
		{"dlq.", "dlq./jobs", false}, {"", "jobs", true}, {"", "__consumer_offsets", false},
	} {
		n := newNode(t, config.Entry{Name: config.DeadLetterTopicPrefix, Value: c.prefix})
		records, response := controller.IncrementalAlterConfigs(n.view, client(),
			setForGroups(config.GroupDeadLetterTopic, c.topic, "g"))
		if r := response.Resources[0]; (r.ErrorCode == 0) != c.valid || (len(records) > 0) != c.valid {
			t.Errorf("%+v: %d records, error %d", c, len(records), r.ErrorCode)
		}
	}
}

func TestChoosingADeadLetterTopicRequiresWrite(t *testing.T) {
	n := newNode(t, config.Entry{Name: config.SuperUsers, Value: "User:writer"},
		config.Entry{Name: config.AuthorizerClass, Value: config.StandardAuthorizer})
	for _, c := range []struct {
		user, topic string
		want        kafka.ErrorCode
	}{
		{"other", "dlq.a", kafka.ErrTopicAuthorizationFailed},
		{"writer", "dlq.a", kafka.None},
		{"other", "dlq.a", kafka.None}, // unchanged
		{"other", "dlq.b", kafka.ErrTopicAuthorizationFailed},
		{"other", "", kafka.None},
	} {
		records, response := controller.IncrementalAlterConfigs(n.view,
			&kafka.Caller{Principal: kafka.User(c.user)},
			setForGroups(config.GroupDeadLetterTopic, c.topic, "g"))
		if got := kafka.ErrorCode(response.Resources[0].ErrorCode); got != c.want {
			t.Errorf("%+v: got %v", c, got)
		}
		n.apply(t, records)
	}
}
