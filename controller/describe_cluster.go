package controller

import (
	"github.com/twmb/franz-go/pkg/kmsg"

	"odradek/core/kafka"
)

// Bit sets of all supported operations. broker/internal/authorize reduces them to the caller's
// authorized operations. Source: KIP-430, Kafka's AclEntry.supportedOperations.
const (
	// ClusterOperations has the bits for CREATE, ALTER, DESCRIBE, CLUSTER_ACTION, DESCRIBE_CONFIGS,
	// ALTER_CONFIGS and IDEMPOTENT_WRITE.
	ClusterOperations = 1<<5 | 1<<7 | 1<<8 | 1<<9 | 1<<10 | 1<<11 | 1<<12
	// TopicOperations has the bits for READ, WRITE, CREATE, DELETE, ALTER, DESCRIBE, DESCRIBE_CONFIGS
	// and ALTER_CONFIGS.
	TopicOperations = 1<<3 | 1<<4 | 1<<5 | 1<<6 | 1<<7 | 1<<8 | 1<<10 | 1<<11
)

// The endpoint types of DescribeCluster (KIP-919).
const (
	brokerEndpoints     = 1
	controllerEndpoints = 2
)

// DescribeCluster handles a DescribeCluster request, versions 0 to 2. It returns each broker's
// address for the listener that received the request, and omits brokers without that listener.
//   - v1: the request has an endpoint type. Controllers are described only at controller listeners,
//     so other types get MISMATCHED_ENDPOINT_TYPE or UNSUPPORTED_ENDPOINT_TYPE.
//   - v2: fenced brokers are included on request (KIP-1073).
func DescribeCluster(v View, caller *kafka.Caller,
	request *kmsg.DescribeClusterRequest) *kmsg.DescribeClusterResponse {
	response := request.ResponseKind().(*kmsg.DescribeClusterResponse)
	if problem := checkEndpointType(request, brokerEndpoints); problem != nil {
		response.ErrorCode, response.ErrorMessage = problem.fields()
		return response
	}
	response.EndpointType = brokerEndpoints
	response.ClusterID = v.ClusterID
	v.describeWitnesses(&request.UnknownTags, &response.UnknownTags)
	// Report this node as the controller. Every broker forwards requests to the active controller,
	// which clients may be unable to reach.
	response.ControllerID = int32(v.NodeID)
	if request.IncludeClusterAuthorizedOperations {
		response.ClusterAuthorizedOperations = ClusterOperations
	}
	for broker := range v.Image.Brokers() {
		endpoint, ok := broker.Endpoint(caller.Listener)
		if !ok || broker.Fenced && !request.IncludeFencedBrokers {
			continue
		}
		entry := kmsg.NewDescribeClusterResponseBroker()
		entry.NodeID = int32(broker.ID)
		entry.Host, entry.Port = endpoint.Host, int32(endpoint.Port)
		entry.Rack, entry.IsFenced = broker.Rack, broker.Fenced
		response.Brokers = append(response.Brokers, entry)
	}
	return response
}

// DescribeControllers handles DescribeCluster at a controller listener. It returns the voters, so
// that admin tools can bootstrap from the controllers (KIP-919).
func DescribeControllers(clusterID string, leader kafka.BrokerID,
	voters []kmsg.DescribeQuorumResponseNode,
	request *kmsg.DescribeClusterRequest) *kmsg.DescribeClusterResponse {
	response := request.ResponseKind().(*kmsg.DescribeClusterResponse)
	if problem := checkEndpointType(request, controllerEndpoints); problem != nil {
		response.ErrorCode, response.ErrorMessage = problem.fields()
		return response
	}
	response.EndpointType, response.ClusterID = controllerEndpoints, clusterID
	response.ControllerID = int32(leader)
	if request.IncludeClusterAuthorizedOperations {
		response.ClusterAuthorizedOperations = ClusterOperations
	}
	for _, voter := range voters {
		for _, at := range voter.Listeners {
			entry := kmsg.NewDescribeClusterResponseBroker()
			entry.NodeID, entry.Host, entry.Port = voter.NodeID, at.Host, int32(at.Port)
			response.Brokers = append(response.Brokers, entry)
			break // tools use the first listener
		}
	}
	return response
}

// checkEndpointType rejects a request whose endpoint type differs from have, the type of the
// listener that received it.
func checkEndpointType(request *kmsg.DescribeClusterRequest, have int8) *fault {
	wanted := request.EndpointType
	mismatch := kafka.ErrMismatchedEndpointType
	if request.Version == 0 {
		mismatch = kafka.ErrInvalidRequest // v0 predates MISMATCHED_ENDPOINT_TYPE
	}
	names := map[int8]string{brokerEndpoints: "BROKER", controllerEndpoints: "CONTROLLER"}
	switch {
	case wanted == have:
		return nil
	case names[wanted] != "":
		return faultf(mismatch, "The request was sent to an endpoint of type"+
			" %s, but we wanted an endpoint of type %s", names[have], names[wanted])
	}
	return faultf(kafka.ErrUnsupportedEndpointType, "Unsupported endpoint type %d", wanted)
}
