package oracle

import (
	"errors"
	"fmt"
	"slices"
	"strconv"
	"strings"

	"odradek/core/kafka"

	"github.com/twmb/franz-go/pkg/kmsg"
)

// barrierName is the name prefix of the topics that runner.barrier creates.
const barrierName = "barrier."

// targetBroker is the ID of the broker that a cluster script connects to.
const targetBroker = 1

// setupConn names the connection for setup requests, which is separate from those under test.
const setupConn = "setup"

// topic runs `topic name partitions=2 key=value ...`: it creates the topic, waits until it is
// usable, and stores its ID in $name. In a cluster, the partitions are on targetBroker unless an
// option such as replicas=1,2,3 is given.
func (r *runner) topic(s statement) error {
	partitions, replicas := int32(1), []int32(nil)
	var configs []kmsg.CreateTopicsRequestTopicConfig
	for _, setting := range strings.Fields(s.path) {
		key, value, ok := strings.Cut(setting, "=")
		if !ok {
			return fmt.Errorf("a topic setting must have the form key=value, not %q", setting)
		}
		if key == "partitions" {
			count, err := strconv.ParseInt(value, 10, 32)
			if err != nil {
				return err
			}
			partitions = int32(count)
			continue
		}
		if key == "replicas" {
			for _, id := range strings.Split(value, ",") {
				one, err := strconv.ParseInt(id, 10, 32)
				if err != nil {
					return err
				}
				replicas = append(replicas, int32(one))
			}
			continue
		}
		config := kmsg.NewCreateTopicsRequestTopicConfig()
		config.Name, config.Value = key, &value
		configs = append(configs, config)
	}
	code, err := r.createTopic(s.name, partitions, replicas, configs)
	if err != nil {
		return err
	}
	r.line("", s.text)
	if code != kafka.None {
		r.line("  ", code.String())
	}
	return nil
}

// barrier waits until the broker has applied all metadata written so far. It creates two topics,
// one after the other, and relies on metadata being applied in log order. Once the first topic is
// served, the broker has at least begun to apply all earlier changes. Once the second is served,
// the broker has finished applying them.
func (r *runner) barrier() error {
	for range 2 {
		r.barriers++
		name := fmt.Sprintf("%s%d", barrierName, r.barriers)
		if _, err := r.createTopic(name, 1, nil, nil); err != nil {
			return err
		}
	}
	return nil
}

func (r *runner) createTopic(name string, partitions int32, replicas []int32,
	configs []kmsg.CreateTopicsRequestTopicConfig) (kafka.ErrorCode, error) {
	create := kmsg.NewPtrCreateTopicsRequest()
	create.SetVersion(7)
	create.TimeoutMillis = LongestWaitMillis
	spec := kmsg.NewCreateTopicsRequestTopic()
	spec.Topic, spec.NumPartitions, spec.ReplicationFactor = r.prefix+name, partitions, 1
	spec.Configs = configs
	if _, isCluster := r.transport.(Cluster); isCluster {
		spec.NumPartitions, spec.ReplicationFactor = -1, -1
		for p := range partitions {
			one := kmsg.NewCreateTopicsRequestTopicReplicaAssignment()
			one.Partition, one.Replicas = p, replicas
			if replicas == nil {
				one.Replicas = []int32{targetBroker}
			}
			spec.ReplicaAssignment = append(spec.ReplicaAssignment, one)
		}
	}
	create.Topics = append(create.Topics, spec)
	response, err := r.setup(create)
	if err != nil {
		return 0, err
	}
	created, ok := response.(*kmsg.CreateTopicsResponse)
	if !ok || len(created.Topics) != 1 {
		return 0, fmt.Errorf("topic %s: no response to CreateTopics", name)
	}
	if code := kafka.ErrorCode(created.Topics[0].ErrorCode); code != kafka.None {
		return code, nil
	}
	r.variables[name] = created.Topics[0].TopicID
	r.normal.nameTopicID(created.Topics[0].TopicID, r.prefix+name)
	for partition := range partitions {
		if err := r.awaitPartition(name, partition); err != nil {
			return 0, err
		}
	}
	return kafka.None, nil
}

// awaitPartition polls with ListOffsets until the partition's leader responds without an error.
func (r *runner) awaitPartition(name string, partition int32) error {
	for range untilLimit {
		request := kmsg.NewPtrListOffsetsRequest()
		request.SetVersion(1)
		request.ReplicaID = -1
		topic := kmsg.NewListOffsetsRequestTopic()
		topic.Topic = r.prefix + name
		one := kmsg.NewListOffsetsRequestTopicPartition()
		one.Partition, one.Timestamp = partition, -1
		topic.Partitions = append(topic.Partitions, one)
		request.Topics = append(request.Topics, topic)
		response, err := r.setup(request)
		if err != nil {
			return err
		}
		found, err := follow(response, "Topics[0].Partitions[0].ErrorCode")
		if err == nil && found.Int() == int64(kafka.None) {
			return nil
		}
		r.transport.Pause(pauseMillis)
	}
	return fmt.Errorf("topic %s is still unavailable after %d attempts", name, untilLimit)
}

// probeGroups is the number of group IDs that awaitGroups probes. Settings gives the offsets topic
// four partitions, and this many IDs are enough to hash to all four.
const probeGroups = 32

// awaitGroups triggers the creation of the offsets topic, and describes nonexistent groups until
// every coordinator responds without an error.
func (r *runner) awaitGroups() error {
	find, describe := kmsg.NewPtrFindCoordinatorRequest(), kmsg.NewPtrDescribeGroupsRequest()
	find.SetVersion(4)
	describe.SetVersion(5)
	for i := range probeGroups {
		describe.Groups = append(describe.Groups, fmt.Sprintf("%sasked.%d", r.prefix, i))
	}
	find.CoordinatorKeys = describe.Groups
	for range untilLimit {
		if _, err := r.setup(find); err != nil {
			return err
		}
		response, err := r.setup(describe)
		if err != nil {
			return err
		}
		described, ok := response.(*kmsg.DescribeGroupsResponse)
		if !ok {
			return errors.New("groups: no response to DescribeGroups")
		}
		if !slices.ContainsFunc(described.Groups,
			func(g kmsg.DescribeGroupsResponseGroup) bool { return g.ErrorCode != 0 }) {
			return nil
		}
		r.transport.Pause(pauseMillis)
	}
	return fmt.Errorf("the coordinators are still unavailable after %d attempts", untilLimit)
}

func (r *runner) setup(request kmsg.Request) (any, error) {
	return r.setupOn(setupConn, request)
}

func (r *runner) setupOn(conn string, request kmsg.Request) (any, error) {
	kept := r.last
	defer func() { r.last = kept }()
	r.correlation++
	name := clientID
	f := &frame{key: request.Key(), version: request.GetVersion(), correlation: r.correlation,
		client: &name, flexible: request.IsFlexible(), tags: []byte{0},
		body: request.AppendTo(nil), replyAs: request.GetVersion(), expectReply: true}
	got, err := r.roundTrip(conn, f)
	if err == nil && got.response == nil {
		err = fmt.Errorf("setup: %s", got.reason)
	}
	return got.response, err
}
