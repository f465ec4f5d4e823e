package controller_test

import (
	"fmt"
	"strings"
	"testing"

	"github.com/twmb/franz-go/pkg/kmsg"

	"odradek/controller"
	"odradek/core/kafka"
	"odradek/core/metadata/image"
	"odradek/core/metadata/record"
	"odradek/dev/testkit/suite"
)

// alter returns a request that changes one setting of one resource.
func alter(kind kmsg.ConfigResourceType, resource, name, value string,
	op kmsg.IncrementalAlterConfigOp) *kmsg.IncrementalAlterConfigsRequest {
	request := setForGroups(name, value, resource)
	request.Resources[0].ResourceType = kind
	request.Resources[0].Configs[0].Op = op
	return request
}

// The node ID must be in canonical form. Otherwise each spelling would be a separate resource, with
// its own settings in the metadata.
func TestBrokerResourceNameIsCanonical(t *testing.T) {
	n := newNode(t)
	for name, want := range map[string]kafka.ErrorCode{
		"1": kafka.None, "": kafka.None, "01": kafka.ErrInvalidRequest, "+1": kafka.ErrInvalidRequest,
		strings.Repeat("0", 1000) + "1": kafka.ErrInvalidRequest,
	} {
		records, response := controller.IncrementalAlterConfigs(n.view, client(),
			alter(4, name, "message.max.bytes", "1000000", kmsg.IncrementalAlterConfigOpSet))
		if got := kafka.ErrorCode(response.Resources[0].ErrorCode); got != want ||
			len(records) > 0 != (want == kafka.None) {
			t.Errorf("%.20q: %v, %d records", name, got, len(records))
		}
	}
}

// A metadata batch must fit into the journal, or the node would treat it as a disk failure.
func TestRecordBytesLimit(t *testing.T) {
	n := newNode(t)
	var groups []string
	for i := range 300 {
		groups = append(groups, fmt.Sprint(i, strings.Repeat("g", 30_000)))
	}
	const setting = "consumer.session.timeout.ms"
	records, response := controller.IncrementalAlterConfigs(n.view, client(),
		setForGroups(setting, "50000", groups...))
	if len(records) != 0 || response.Resources[0].ErrorCode != int16(kafka.ErrPolicyViolation) {
		t.Errorf("%d records, code %d", len(records), response.Resources[0].ErrorCode)
	}
	// The total size of group names is also limited across requests, by configuredNamesBytesMax.
	rejected := 0
	for from := 0; from < 1500; from += 100 {
		for i := range 100 {
			groups[i] = fmt.Sprint(from+i, strings.Repeat("g", 30_000))
		}
		records, response := controller.IncrementalAlterConfigs(n.view, client(),
			setForGroups(setting, "50000", groups[:100]...))
		n.apply(t, records)
		for _, resource := range response.Resources {
			if resource.ErrorCode == int16(kafka.ErrPolicyViolation) {
				rejected++
			}
		}
	}
	if rejected < 100 || rejected > 1000 {
		t.Errorf("%d of 1500 long names were refused", rejected)
	}
}

// A request full of unknown settings must be cheap. It took minutes when all settings were
// collected before their names were checked.
func TestManyUnknownSettings(t *testing.T) {
	suite.LongOnly(t)
	n := newNode(t)
	n.addTopic(t, "there", 1)
	value := "1"
	request := alter(2, "there", "0", value, kmsg.IncrementalAlterConfigOpSet)
	creation := kmsg.NewPtrCreateTopicsRequest()
	creation.Topics = append(creation.Topics, kmsg.NewCreateTopicsRequestTopic())
	topic := &creation.Topics[0]
	topic.Topic, topic.NumPartitions, topic.ReplicationFactor = "t", 1, 1
	for i := 1; i < 1<<18; i++ {
		set := request.Resources[0].Configs[0]
		set.Name = fmt.Sprint(i)
		request.Resources[0].Configs = append(request.Resources[0].Configs, set)
		own := kmsg.NewCreateTopicsRequestTopicConfig()
		own.Name, own.Value = set.Name, &value
		topic.Configs = append(topic.Configs, own)
	}
	_, altered := controller.IncrementalAlterConfigs(n.view, client(), request)
	_, created := controller.CreateTopics(n.view, client(), creation)
	if a, c := altered.Resources[0].ErrorCode, created.Topics[0].ErrorCode; a != int16(
		kafka.ErrInvalidConfig) || c != int16(kafka.ErrInvalidConfig) {
		t.Errorf("codes %d and %d", a, c)
	}
}

func TestListsAreChangedItemByItem(t *testing.T) {
	n := newNode(t)
	n.addTopic(t, "a", 1)
	const name = "leader.replication.throttled.replicas"
	resource := image.Resource{Type: record.TopicResource, Name: "a"}
	for _, step := range []struct {
		op          kmsg.IncrementalAlterConfigOp
		value, want string
	}{
		{kmsg.IncrementalAlterConfigOpAppend, "0:1,1:1,0:1", "0:1,1:1"},
		{kmsg.IncrementalAlterConfigOpAppend, "1:1,2:1", "0:1,1:1,2:1"},
		{kmsg.IncrementalAlterConfigOpSubtract, "1:1,7:7", "0:1,2:1"},
	} {
		records, _ := controller.IncrementalAlterConfigs(n.view, client(),
			alter(2, "a", name, step.value, step.op))
		n.apply(t, records)
		if got, _ := n.view.Image.Config(resource).Get(name); got != step.want {
			t.Errorf("%v %s: %s, want %s", step.op, step.value, got, step.want)
		}
	}
}

// A topic is limited to 100,000 partitions. The directory name of partition 100000 might be too
// long to create, which would fail every startup.
func TestPartitionsPerTopicLimit(t *testing.T) {
	suite.LongOnly(t)
	n := newNode(t)
	n.addTopic(t, "t", 1)
	grow := func(count int32) kafka.ErrorCode {
		request := kmsg.NewPtrCreatePartitionsRequest()
		topic := kmsg.NewCreatePartitionsRequestTopic()
		topic.Topic, topic.Count = "t", count
		request.Topics = append(request.Topics, topic)
		records, response := controller.CreatePartitions(n.view, client(), request)
		n.apply(t, records)
		return kafka.ErrorCode(response.Topics[0].ErrorCode)
	}
	for count := int32(10_000); count <= 100_000; count += 10_000 {
		if code := grow(count); code != kafka.None {
			t.Fatalf("%d: %v", count, code)
		}
	}
	if code := grow(100_001); code != kafka.ErrPolicyViolation {
		t.Errorf("one more: %v", code)
	}
}
