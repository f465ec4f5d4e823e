package controller_test

import (
	"testing"

	"odradek/controller"
	"odradek/core/kafka"

	"github.com/twmb/franz-go/pkg/kmsg"

	"odradek/dev/testkit/suite"
)

// A repeated resource is described again, as in Kafka, but a small request cannot exhaust memory.
func TestRepeatedResourcesAreLimited(t *testing.T) {
	suite.LongOnly(t)
	const mentions = 2000
	n := newNode(t)
	n.addTopic(t, "a", 1)
	q := kmsg.NewPtrDescribeConfigsRequest()
	q.Version, q.IncludeDocumentation, q.IncludeSynonyms = 4, true, true
	add := func(kind kmsg.ConfigResourceType, name string) {
		resource := kmsg.NewDescribeConfigsRequestResource()
		resource.ResourceType, resource.ResourceName = kind, name
		q.Resources = append(q.Resources, resource)
	}
	for range mentions {
		add(kmsg.ConfigResourceTypeBroker, "1")
	}
	add(kmsg.ConfigResourceTypeTopic, "a")
	response := controller.DescribeConfigs(n.view, client(), q)
	if size := len(response.AppendTo(nil)); size < 16<<20 || size > 20<<20 {
		t.Errorf("an answer of %d bytes", size)
	}
	settings := len(response.Resources[0].Configs)
	rejected := 0
	for i, r := range response.Resources[:mentions] {
		switch {
		case r.ErrorCode == int16(kafka.ErrInvalidRequest):
			rejected++
		case r.ErrorCode != 0 || len(r.Configs) != settings:
			t.Fatalf("mention %d: code %d, %d settings", i, r.ErrorCode, len(r.Configs))
		}
	}
	topic := response.Resources[mentions]
	if rejected == 0 || topic.ErrorCode != 0 || len(topic.Configs) == 0 {
		t.Errorf("%d refused; the topic behind them: code %d", rejected, topic.ErrorCode)
	}
}
