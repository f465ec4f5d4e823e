package ask

import (
	"reflect"
	"slices"

	"odradek/sim/model"

	"github.com/twmb/franz-go/pkg/kmsg"
)

// forApache changes what Apache Kafka itself answers otherwise than our broker is meant to, or not
// at all. The differences are those of jepsen/oracle/differences.txt.
func (a *Asker) forApache(request kmsg.Request) {
	// With no time at all it does nothing, or everything and tells of nothing.
	if field := reflect.ValueOf(request).Elem().FieldByName("TimeoutMillis"); field.IsValid() {
		field.SetInt(enoughMillis)
	}
	switch q := request.(type) {
	case *kmsg.MetadataRequest:
		// It makes topics behind the answer.
		q.AllowAutoTopicCreation = false
		if q.Version < 4 {
			q.Topics = slices.DeleteFunc(q.Topics, func(t kmsg.MetadataRequestTopic) bool {
				return t.Topic != nil && !slices.ContainsFunc(a.state.Topics,
					func(there *model.Topic) bool { return there.Name == *t.Topic })
			})
		}
	case *kmsg.AlterConfigsRequest:
		// It never answers about a resource that is named twice.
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
		q.IncludeDocumentation = false // it has other words
	case *kmsg.DescribeTopicPartitionsRequest:
		// It stumbles over names that no topic can have.
		q.Topics = slices.DeleteFunc(q.Topics, func(t kmsg.DescribeTopicPartitionsRequestTopic) bool {
			return model.WhyNoTopic(t.Topic) != ""
		})
	}
	a.harmless(request)
}

// harmless takes from a request what our broker refuses, and Apache Kafka would do.
func (a *Asker) harmless(request kmsg.Request) {
	switch q := request.(type) {
	case *kmsg.UnregisterBrokerRequest:
		if q.BrokerID == int32(a.state.Broker.ID) {
			q.BrokerID = -1
		}
	case *kmsg.UpdateFeaturesRequest:
		q.FeatureUpdates = q.FeatureUpdates[:min(len(q.FeatureUpdates), 1)] // it tells of any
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

// servedKind is a kind of resource that has settings here as well.
func (a *Asker) servedKind(kind kmsg.ConfigResourceType) kmsg.ConfigResourceType {
	if kind == kmsg.ConfigResourceTypeBrokerLogger || kind == 16 {
		return kmsg.ConfigResourceTypeTopic
	}
	return kind
}
