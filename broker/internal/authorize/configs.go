package authorize

import "github.com/twmb/franz-go/pkg/kmsg"

func (g *Guard) describeConfigs(q *kmsg.DescribeConfigsRequest) kmsg.Response {
	denied := removeDenied(&q.Resources, func(resource kmsg.DescribeConfigsRequestResource) bool {
		return g.allowsConfigs(resource.ResourceType, resource.ResourceName)
	})
	return amend(g, func(r *kmsg.DescribeConfigsResponse) {
		for _, resource := range denied {
			code := configsError(resource.ResourceType)
			r.Resources = append(r.Resources, kmsg.DescribeConfigsResponseResource{ErrorCode: code,
				ErrorMessage: errorMessage(code),
				ResourceType: resource.ResourceType, ResourceName: resource.ResourceName})
		}
	})
}

func (g *Guard) alterConfigs(q *kmsg.AlterConfigsRequest) kmsg.Response {
	denied := removeDenied(&q.Resources, func(resource kmsg.AlterConfigsRequestResource) bool {
		return g.allowsConfigs(resource.ResourceType, resource.ResourceName)
	})
	return amendRest(g, q, len(q.Resources), func(r *kmsg.AlterConfigsResponse) {
		for _, resource := range denied {
			result := kmsg.AlterConfigsResponseResource{ResourceType: resource.ResourceType,
				ResourceName: resource.ResourceName, ErrorCode: configsError(resource.ResourceType)}
			if resource.ResourceType != kmsg.ConfigResourceTypeBroker { // Kafka omits the message
				result.ErrorMessage = errorMessage(result.ErrorCode)
			}
			r.Resources = append(r.Resources, result)
		}
	})
}

func (g *Guard) incrementalAlterConfigs(q *kmsg.IncrementalAlterConfigsRequest) kmsg.Response {
	denied := removeDenied(&q.Resources,
		func(resource kmsg.IncrementalAlterConfigsRequestResource) bool {
			return g.allowsConfigs(resource.ResourceType, resource.ResourceName)
		})
	return amendRest(g, q, len(q.Resources), func(r *kmsg.IncrementalAlterConfigsResponse) {
		for _, resource := range denied {
			result := kmsg.IncrementalAlterConfigsResponseResource{ResourceType: resource.ResourceType,
				ResourceName: resource.ResourceName, ErrorCode: configsError(resource.ResourceType)}
			if resource.ResourceType != kmsg.ConfigResourceTypeBroker &&
				resource.ResourceType != kmsg.ConfigResourceTypeBrokerLogger { // Kafka omits the message
				result.ErrorMessage = errorMessage(result.ErrorCode)
			}
			r.Resources = append(r.Resources, result)
		}
	})
}

// allowsConfigs reports whether the caller has the API's permission on a resource's configs. An
// unknown resource type is left for the handler to reject.
func (g *Guard) allowsConfigs(kind kmsg.ConfigResourceType, name string) bool {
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
