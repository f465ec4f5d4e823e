package oracle

import (
	"errors"
	"fmt"
	"strconv"
	"strings"

	"odradek/core/kafka"

	"github.com/twmb/franz-go/pkg/kmsg"
)

// In cluster scripts, the connection name selects a controller: "active" is the active controller,
// and "standby" another one.
const (
	activeConn  = "active"
	standbyConn = "standby"
	// controllerConn, followed by an index, selects that controller.
	controllerConn = "controller"
)

// dialerOf returns the function that opens the named connection.
func (r *runner) dialerOf(name string) func() (Conn, error) {
	cluster, isCluster := r.transport.(Cluster)
	role := strings.TrimRight(name, "0123456789")
	if !isCluster || role != activeConn && role != standbyConn && role != controllerConn {
		return r.transport.Connect
	}
	return func() (Conn, error) {
		if role == controllerConn {
			i, err := strconv.Atoi(name[len(role):])
			if err != nil {
				return nil, err
			}
			return cluster.Controller(i)
		}
		active, err := r.activeController(cluster)
		if err != nil {
			return nil, err
		}
		if role == standbyConn {
			return cluster.Controller((active + 1) % cluster.Controllers())
		}
		return cluster.Controller(active)
	}
}

// activeController returns the index of the quorum leader, the only controller on which
// DescribeQuorum succeeds.
func (r *runner) activeController(cluster Cluster) (int, error) {
	for range untilLimit {
		for i := range cluster.Controllers() {
			request := kmsg.NewPtrDescribeQuorumRequest()
			topic := kmsg.NewDescribeQuorumRequestTopic()
			topic.Topic = kafka.MetadataTopic
			topic.Partitions = append(topic.Partitions, kmsg.NewDescribeQuorumRequestTopicPartition())
			request.Topics = append(request.Topics, topic)
			response, err := r.setupOn(fmt.Sprint(controllerConn, i), request)
			if err != nil {
				return 0, err
			}
			quorum, ok := response.(*kmsg.DescribeQuorumResponse)
			if ok && len(quorum.Topics) == 1 && quorum.Topics[0].Partitions[0].ErrorCode == 0 {
				r.normal.active = quorum.Topics[0].Partitions[0].LeaderID
				return i, nil
			}
		}
		r.transport.Pause(pauseMillis)
	}
	return 0, errors.New("no controller is active")
}
