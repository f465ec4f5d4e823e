package authorize

import "github.com/twmb/franz-go/pkg/kmsg"

func (g *Guard) describeConfigs(q *kmsg.DescribeConfigsRequest) kmsg.Response {
	refused := take(&q.Resources, func(one kmsg.DescribeConfigsRequestResource) bool {
		return g.configsOf(one.ResourceType, one.ResourceName)
	})
	return amend(g, func(r *kmsg.DescribeConfigsResponse) {
		for _, one := range refused {
			code := configsError(one.ResourceType)
			r.Resources = append(r.Resources, kmsg.DescribeConfigsResponseResource{ErrorCode: code,
				ErrorMessage: sentence(code), ResourceType: one.ResourceType, ResourceName: one.ResourceName})
		}
	})
}

func (g *Guard) alterConfigs(q *kmsg.AlterConfigsRequest) kmsg.Response {
	refused := take(&q.Resources, func(one kmsg.AlterConfigsRequestResource) bool {
		return g.configsOf(one.ResourceType, one.ResourceName)
	})
	return amendRest(g, q, len(q.Resources), func(r *kmsg.AlterConfigsResponse) {
		for _, one := range refused {
			code := configsError(one.ResourceType)
			r.Resources = append(r.Resources, kmsg.AlterConfigsResponseResource{ErrorCode: code,
				ErrorMessage: sentence(code), ResourceType: one.ResourceType, ResourceName: one.ResourceName})
		}
	})
}

func (g *Guard) incrementalAlterConfigs(q *kmsg.IncrementalAlterConfigsRequest) kmsg.Response {
	refused := take(&q.Resources, func(one kmsg.IncrementalAlterConfigsRequestResource) bool {
		return g.configsOf(one.ResourceType, one.ResourceName)
	})
	return amendRest(g, q, len(q.Resources), func(r *kmsg.IncrementalAlterConfigsResponse) {
		for _, one := range refused {
			answer := kmsg.IncrementalAlterConfigsResponseResource{ResourceType: one.ResourceType,
				ResourceName: one.ResourceName, ErrorCode: configsError(one.ResourceType)}
			if one.ResourceType != kmsg.ConfigResourceTypeBrokerLogger { // Kafka has no message there
				answer.ErrorMessage = sentence(answer.ErrorCode)
			}
			r.Resources = append(r.Resources, answer)
		}
	})
}

// configsOf reports whether the caller has the API's right to the settings of a resource. A type
// that does not exist is left to the handler, which refuses it.
func (g *Guard) configsOf(kind kmsg.ConfigResourceType, name string) bool {
	switch configsError(kind) {
	case topicDenied:
		return g.topic(name)
	case groupDenied:
		return g.group(name)
	}
	return kind.String() == "UNKNOWN" || g.cluster()
}

func configsError(kind kmsg.ConfigResourceType) int16 {
	switch kind {
	case kmsg.ConfigResourceTypeTopic:
		return topicDenied
	case kmsg.ConfigResourceTypeGroupConfig:
		return groupDenied
	}
	return clusterDenied
}
