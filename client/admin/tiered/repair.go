package tiered

import (
	"errors"
	"fmt"
	"time"

	"github.com/twmb/franz-go/pkg/kmsg"

	"odradek/core/kafka"
	"odradek/core/protocol/ancestry"
	"odradek/core/remote"
	"odradek/core/task"
)

// A repair limits a partial loss in a running cluster to the records that are really gone. The
// topic keeps its ID, and no offset is reused.
//
// If all replicas of a partition are lost, a leader recovers it from the bucket
// (repair_partitions.go). If the bucket has lost an object, intact segments, replicas or a gap
// replace it (repair_plan.go, repair_apply.go). The controller records each loss before it takes
// effect; see ancestry.Loss and docs/operate/restore.md.

const (
	// A request that may succeed later is repeated for retryTimeout.
	retryTimeout, retryPause = 30 * time.Second, 200 * time.Millisecond
	// repairRequestsMax limits the partitions that are inspected at once.
	repairRequestsMax = 8
)

// RepairCluster sends requests, like restore.Cluster.
type RepairCluster interface {
	Request(t *task.Task, broker kafka.BrokerID, q kmsg.Request) (kmsg.Response, error)
}

// RepairClient repairs the topics of a cluster, which must own the bucket.
type RepairClient struct {
	Bucket  *remote.Bucket
	Cluster RepairCluster
	// Now returns the wall-clock time.
	Now func() kafka.Timestamp
}

var errIncompleteResponse = errors.New("the response is incomplete")

func send[R kmsg.Response](t *task.Task, c *RepairClient, broker kafka.BrokerID, q kmsg.Request) (
	none R, _ error) {
	response, err := c.Cluster.Request(t, broker, q)
	if err != nil {
		return none, fmt.Errorf("send %s: %w", kmsg.NameForKey(q.Key()), err)
	}
	return response.(R), nil
}

// codeError returns nil, or an error that wraps a kafka.ErrorCode.
func codeError(code int16, message *string) error {
	switch {
	case code == 0:
		return nil
	case message == nil:
		return kafka.ErrorCode(code)
	}
	return fmt.Errorf("%w: %s", kafka.ErrorCode(code), *message)
}

// RepairPartition is a partition as the cluster has described it.
type RepairPartition struct {
	Topic string
	ID    kafka.TopicPartition
	// Running and Down are the brokers of its replicas.
	Running, Down []kafka.BrokerID

	// Client makes the requests.
	Client *RepairClient

	leader kafka.BrokerID
	epoch  kafka.LeaderEpoch
	// lostEnd is the end of the partition's earlier losses.
	lostEnd kafka.Offset
}

// String returns TOPIC-PARTITION.
func (p *RepairPartition) String() string { return fmt.Sprintf("%s-%d", p.Topic, p.ID.Partition) }

// Describe returns the partitions of a topic, in order.
func (c *RepairClient) Describe(t *task.Task, topic string) ([]RepairPartition, error) {
	q := kmsg.NewPtrMetadataRequest()
	q.Topics = []kmsg.MetadataRequestTopic{{Topic: &topic}}
	ancestry.Request(q)
	r, err := send[*kmsg.MetadataResponse](t, c, kafka.NoBroker, q)
	if err != nil {
		return nil, err
	}
	if len(r.Topics) != 1 {
		return nil, errIncompleteResponse
	}
	report, err := ancestry.Read(r, []string{topic})
	if err = errors.Join(err, codeError(r.Topics[0].ErrorCode, nil)); err != nil {
		return nil, fmt.Errorf("describe topic %s: %w", topic, err)
	}
	running := map[int32]bool{}
	for _, b := range r.Brokers {
		running[b.NodeID] = true
	}
	var all []RepairPartition
	for i, found := range r.Topics[0].Partitions {
		if int(found.Partition) != i {
			return nil, errIncompleteResponse
		}
		p := RepairPartition{Topic: topic, Client: c, leader: kafka.BrokerID(found.Leader),
			epoch: kafka.LeaderEpoch(found.LeaderEpoch),
			ID:    kafka.TopicPartition{Topic: r.Topics[0].TopicID, Partition: kafka.Partition(i)}}
		for _, id := range found.Replicas {
			if running[id] {
				p.Running = append(p.Running, kafka.BrokerID(id))
			} else {
				p.Down = append(p.Down, kafka.BrokerID(id))
			}
		}
		for _, loss := range report.Topics[0].Losses {
			if loss.Partition == found.Partition {
				p.lostEnd = max(p.lostEnd, kafka.Offset(loss.End))
			}
		}
		all = append(all, p)
	}
	return all, nil
}

// offset sends ListOffsets to the leader.
func (p *RepairPartition) offset(t *task.Task, at kafka.Timestamp) (kafka.Offset, error) {
	if p.leader == kafka.NoBroker {
		return 0, kafka.ErrLeaderNotAvailable
	}
	part := kmsg.NewListOffsetsRequestTopicPartition()
	part.Partition = int32(p.ID.Partition)
	part.Timestamp = int64(at)
	q := kmsg.NewPtrListOffsetsRequest()
	q.Topics = []kmsg.ListOffsetsRequestTopic{{Topic: p.Topic,
		Partitions: []kmsg.ListOffsetsRequestTopicPartition{part}}}
	r, err := send[*kmsg.ListOffsetsResponse](t, p.Client, p.leader, q)
	if err != nil {
		return 0, err
	}
	if len(r.Topics) != 1 || len(r.Topics[0].Partitions) != 1 {
		return 0, errIncompleteResponse
	}
	result := r.Topics[0].Partitions[0]
	return kafka.Offset(result.Offset), codeError(result.ErrorCode, nil)
}

// isOffline reports whether an error of offset means that no replica can serve the partition.
func isOffline(err error) bool {
	return errors.Is(err, kafka.ErrLeaderNotAvailable) || errors.Is(err, kafka.ErrKafkaStorageError)
}

// accept has the controller record a loss.
func (p *RepairPartition) accept(t *task.Task, loss ancestry.Loss) error {
	loss.Partition = int32(p.ID.Partition)
	a := remote.Acceptance{Topic: remote.ID(p.ID.Topic),
		Losses: []remote.AcceptedLoss{{Loss: loss, LeaderEpoch: p.epoch}}}
	for deadline := t.Now().Plus(retryTimeout); ; t.Sleep(retryPause) {
		r, err := send[*kmsg.ElectLeadersResponse](t, p.Client, kafka.NoBroker, a.Request(p.Topic))
		retriable := err != nil
		if err == nil {
			err = acceptanceError(r)
			retriable = errors.Is(err, kafka.ErrRequestTimedOut) || errors.Is(err, kafka.ErrNotController)
		}
		if !retriable || t.Now() >= deadline {
			return err
		}
	}
}

func acceptanceError(r *kmsg.ElectLeadersResponse) error {
	switch code := kafka.ErrorCode(r.ErrorCode); {
	case code != kafka.None:
		return code
	case len(r.Topics) != 1 || len(r.Topics[0].Partitions) != 1:
		return errIncompleteResponse
	}
	result := r.Topics[0].Partitions[0]
	return codeError(result.ErrorCode, result.ErrorMessage)
}
