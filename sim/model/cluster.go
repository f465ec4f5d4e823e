package model

import (
	"odradek/core/kafka"

	"github.com/twmb/franz-go/pkg/kmsg"
)

// describeCluster returns the brokers and the controller ID. Only the broker endpoint type is
// supported.
func (k *Kafka) describeCluster(x *Exchange, q *kmsg.DescribeClusterRequest) kmsg.Response {
	response := kmsg.NewPtrDescribeClusterResponse()
	response.ControllerID = -1
	var err *apiError
	switch q.EndpointType {
	case 1:
	case 2:
		err = errorf(kafka.ErrMismatchedEndpointType, "The request was sent to an endpoint of type "+
			"BROKER, but we wanted an endpoint of type CONTROLLER")
	default:
		err = errorf(kafka.ErrUnsupportedEndpointType, "Unsupported endpoint type %d", q.EndpointType)
	}
	if err != nil && q.Version >= 1 {
		response.ErrorCode, response.ErrorMessage = err.fields()
		return response
	}
	if seen, ok := x.Seen.(*kmsg.DescribeClusterResponse); ok {
		k.Broker.learnCluster(&seen.ClusterID)
		if len(seen.Brokers) > 0 {
			k.Broker.learnAddress(seen.Brokers[0].Host, seen.Brokers[0].Port)
		}
	}
	response.ClusterID, response.ControllerID = k.Broker.ClusterID, int32(k.Broker.ID)
	if q.IncludeClusterAuthorizedOperations {
		response.ClusterAuthorizedOperations = clusterOperations
	}
	one := kmsg.NewDescribeClusterResponseBroker()
	one.NodeID, one.Host, one.Port = int32(k.Broker.ID), k.Broker.Host, k.Broker.Port
	one.Rack = k.Broker.rack()
	response.Brokers = append(response.Brokers, one)
	return response
}
