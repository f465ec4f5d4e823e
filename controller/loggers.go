package controller

import (
	"strconv"

	"odradek/core/kafka"
	"odradek/core/metadata/config"

	"github.com/twmb/franz-go/pkg/kmsg"
)

// RootLogger is the name of a node's only logger.
const RootLogger = "root"

// ValidateLoggers validates a request whose resources are all of type BROKER_LOGGER, with Kafka's
// errors. A resource that passes either has no settings or sets this node's RootLogger to a valid
// level. The caller must apply that level itself, because log levels are not stored in the
// metadata. Source: KIP-412.
func ValidateLoggers(v View,
	request *kmsg.IncrementalAlterConfigsRequest) *kmsg.IncrementalAlterConfigsResponse {
	response := request.ResponseKind().(*kmsg.IncrementalAlterConfigsResponse)
	faults := duplicateResources(len(request.Resources), func(i int) (int8, string) {
		return int8(request.Resources[i].ResourceType), request.Resources[i].ResourceName
	})
	for i, r := range request.Resources {
		if faults[i] == nil {
			faults[i] = v.validateLogger(&r)
		}
		result := kmsg.NewIncrementalAlterConfigsResponseResource()
		result.ResourceType, result.ResourceName = r.ResourceType, r.ResourceName
		result.ErrorCode, result.ErrorMessage = faults[i].fields()
		response.Resources = append(response.Resources, result)
	}
	return response
}

func (v View) validateLogger(r *kmsg.IncrementalAlterConfigsRequestResource) *fault {
	const code = kafka.ErrInvalidRequest
	if problem := checkKeys(changedKeys(r.Configs)); problem != nil {
		return problem
	}
	if id, err := strconv.ParseInt(r.ResourceName, 10, 32); err != nil {
		return faultf(code, "Node id must be an integer, but it is: %s", r.ResourceName)
	} else if kafka.BrokerID(id) != v.NodeID {
		return faultf(code, "Unexpected node id. Expected %d, but received %d", v.NodeID, id)
	}
	for _, c := range r.Configs {
		switch {
		case c.Op != kmsg.IncrementalAlterConfigOpSet && c.Op != kmsg.IncrementalAlterConfigOpDelete:
			return faultf(code, "%s operation is not allowed for the BROKER_LOGGER resource", c.Op)
		case c.Name != RootLogger:
			return faultf(kafka.ErrInvalidConfig, "Logger %s does not exist!", c.Name)
		case c.Op == kmsg.IncrementalAlterConfigOpDelete:
			return faultf(code, "Removing the log level of the root logger is not allowed")
		}
		if _, ok := config.ParseLogLevel(*c.Value); !ok {
			return faultf(kafka.ErrInvalidConfig, "Cannot set the log level of root to %s as it is not a "+
				"supported log level. Valid log levels are DEBUG, ERROR, FATAL, INFO, TRACE, WARN", *c.Value)
		}
	}
	return nil
}
