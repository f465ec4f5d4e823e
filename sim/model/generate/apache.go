package generate

import (
	"reflect"
	"slices"

	"odradek/sim/model"

	"github.com/twmb/franz-go/pkg/kmsg"
)

// forApache rewrites a request to avoid cases that Apache Kafka handles differently from Odradek,
// or never responds to. They are listed in jepsen/oracle/differences.txt.
func (a *Generator) forApache(request kmsg.Request) {
	// With a zero timeout, Kafka either does nothing or applies the request without reporting it.
	if field := reflect.ValueOf(request).Elem().FieldByName("TimeoutMillis"); field.IsValid() {
		field.SetInt(enoughMillis)
	}
	switch q := request.(type) {
	case *kmsg.MetadataRequest:
		// Avoid auto-creation, because Kafka creates the topics only after it responds. Versions below 4
		// cannot disable it, so for those drop the topics that do not exist.
		q.AllowAutoTopicCreation = false
		if q.Version < 4 {
			q.Topics = slices.DeleteFunc(q.Topics, func(t kmsg.MetadataRequestTopic) bool {
				return t.Topic != nil && !slices.ContainsFunc(a.state.Topics,
					func(there *model.Topic) bool { return there.Name == *t.Topic })
			})
		}
	case *kmsg.AlterConfigsRequest:
		// Kafka never responds if a resource is listed twice.
		q.Resources = q.Resources[:min(len(q.Resources), 1)]
		for i := range q.Resources {
			q.Resources[i].ResourceType = a.servedKind(q.Resources[i].ResourceType)
		}
	case *kmsg.IncrementalAlterConfigsRequest:
		for i := range q.Resources {
			q.Resources[i].ResourceType = a.servedKind(q.Resources[i].ResourceType)
			for j := range q.Resources[i].Configs {
				if s := &q.Resources[i].Configs[j]; s.Op < 0 || s.Op > 3 {
					s.Op = kmsg.IncrementalAlterConfigOpSet
				}
			}
		}
	case *kmsg.DescribeConfigsRequest:
		q.IncludeDocumentation = false // Kafka's documentation strings differ
	case *kmsg.DescribeTopicPartitionsRequest:
		// Kafka mishandles invalid topic names.
		q.Topics = slices.DeleteFunc(q.Topics, func(t kmsg.DescribeTopicPartitionsRequestTopic) bool {
			return model.WhyNoTopic(t.Topic) != ""
		})
	}
	a.makeHarmless(request)
}

// makeHarmless removes the operations that Odradek rejects but Apache Kafka would perform.
func (a *Generator) makeHarmless(request kmsg.Request) {
	switch q := request.(type) {
	case *kmsg.UnregisterBrokerRequest:
		if q.BrokerID == int32(a.state.Broker.ID) {
			q.BrokerID = -1
		}
	case *kmsg.UpdateFeaturesRequest:
		// If several updates are invalid, Kafka may report any of the errors.
		q.FeatureUpdates = q.FeatureUpdates[:min(len(q.FeatureUpdates), 1)]
		for i := range q.FeatureUpdates {
			switch u := &q.FeatureUpdates[i]; u.Feature {
			case "group.version":
				u.MaxVersionLevel = max(u.MaxVersionLevel, 1)
			case "kraft.version":
				u.Feature = "no.such.version"
			}
		}
	case *kmsg.WriteTxnMarkersRequest:
		for i := range q.Markers {
			q.Markers[i].ProducerID = 7
			for j := range q.Markers[i].Topics {
				q.Markers[i].Topics[j].Topic = a.state.Prefix + "none"
			}
		}
	}
}

// servedKind replaces the broker logger and client metrics resource types with the topic type.
func (a *Generator) servedKind(kind kmsg.ConfigResourceType) kmsg.ConfigResourceType {
	if kind == kmsg.ConfigResourceTypeBrokerLogger || kind == 16 {
		return kmsg.ConfigResourceTypeTopic
	}
	return kind
}
