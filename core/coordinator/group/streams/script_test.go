package streams_test

import (
	"cmp"
	"fmt"
	"strconv"
	"strings"
	"testing"
	"time"

	"github.com/twmb/franz-go/pkg/kmsg"

	"odradek/core/coordinator/group/streams/internal/topology"
	"odradek/core/kafka"
	"odradek/dev/testkit/script"
)

// TestScripts runs the scripts in testdata. Each comment starts a scenario with a new coordinator.
func TestScripts(t *testing.T) {
	script.Run(t, "testdata/*.txt", script.Indented(), func(t *testing.T, commands script.Commands) {
		var s scenario
		for c := range commands {
			if len(c.Comments) > 0 {
				s = scenario{world: newWorld(t), clients: map[string]*client{}}
			}
			s.run(c)
		}
	})
}

type scenario struct {
	*world
	clients map[string]*client
}

func (s *scenario) run(c *script.Command) {
	seconds := func() time.Duration { return time.Duration(c.Int(0)) * time.Second }
	switch c.Name {
	case "topic":
		s.setTopic(c.Arg(0), int32(c.Int(1)))
	case "topology":
		s.topology.Subtopologies = parseTopology(c.Rest()...)
	case "standbys":
		s.settings.StandbyReplicas = c.Int(0)
	case "required-tags":
		s.settings.RackAwareTags = c.Arg(0)
	case "max-size":
		s.settings.MaxSize = c.Int(0)
	case "initial-delay":
		s.settings.InitialRebalanceDelay = seconds()
	case "interval":
		s.settings.AssignmentInterval = seconds()
	case "wait":
		s.wait(seconds())
		s.write(s.machine.CleanUp(s.now))
	case "create":
		s.createMissing()
	case "failover":
		s.failOver(s.log.Len(), true)
	case "beat":
		s.beat(c)
	case "commit", "txn-commit": // MEMBER EPOCH TOPIC PARTITION
		c.Printf("%v", s.commit(strings.Trim(c.Arg(0), "-"), int32(c.Int(1)), c.Arg(2),
			int32(c.Int(3)), c.Name != "commit"))
	case "describe":
		printGroup(c, s.describe())
	case "push": // MEMBER PROCESSOR
		c.Printf("%v", s.push("g", c.Arg(0), c.Arg(1)))
	case "description":
		c.Printf("%s", s.description("g"))
	case "list":
		r := s.call(&kmsg.ListGroupsRequest{StatesFilter: c.Rest()}).(*kmsg.ListGroupsResponse)
		for _, g := range r.Groups {
			c.Printf("%s %s", g.GroupType, g.GroupState)
		}
	case "stored":
		for r := range s.machine.Stored() {
			c.Printf("%T", r)
		}
	default:
		c.Printf("%v", kafka.ErrorCode(s.otherAPI(c)))
	}
}

func printGroup(c *script.Command, d kmsg.StreamsGroupDescribeResponseGroup) {
	c.Printf("%s, epoch %d, assignment epoch %d", d.State, d.Epoch, d.AssignmentEpoch)
	for _, m := range d.Members {
		c.Printf("%s: epoch %d, target %s", m.MemberID, m.MemberEpoch,
			formatTasks(m.TargetAssignment.ActiveTasks, m.TargetAssignment.StandbyTasks))
		for _, o := range m.TaskOffsets {
			c.Printf("%s: %s_%d at offset %d", m.MemberID, o.SubtopologyID, o.Partition, o.Offset)
		}
	}
}

func (s *scenario) otherAPI(c *script.Command) int16 {
	switch c.Name {
	case "delete":
		r := s.call(&kmsg.DeleteGroupsRequest{Groups: []string{"g"}})
		return r.(*kmsg.DeleteGroupsResponse).Groups[0].ErrorCode
	case "classic-join":
		r := s.call(&kmsg.JoinGroupRequest{Version: 5, Group: "g", SessionTimeoutMillis: 6000,
			ProtocolType: "consumer", Protocols: []kmsg.JoinGroupRequestProtocol{{Name: "range"}}})
		return r.(*kmsg.JoinGroupResponse).ErrorCode
	case "consumer-join":
		r := s.call(&kmsg.ConsumerGroupHeartbeatRequest{Version: 1, Group: "g", MemberID: "m",
			SubscribedTopicNames: []string{"in"}, Topics: []kmsg.ConsumerGroupHeartbeatRequestTopic{}})
		return r.(*kmsg.ConsumerGroupHeartbeatResponse).ErrorCode
	case "share-join":
		r := s.call(&kmsg.ShareGroupHeartbeatRequest{Version: 1, GroupID: "g", MemberID: "m",
			SubscribedTopicNames: []string{"in"}})
		return r.(*kmsg.ShareGroupHeartbeatResponse).ErrorCode
	}
	c.Fatalf("unknown command")
	return 0
}

// beat sends a heartbeat. The client first switches to its assigned tasks, unless the command has
// "busy". It then processes the response, unless the command has "lost".
func (s *scenario) beat(c *script.Command) {
	id := c.Arg(0)
	member := cmp.Or(s.clients[id], &client{id: id})
	s.clients[id] = member
	if !c.Has("busy") {
		member.owned = member.assigned
	}
	q := s.request(member)
	applyOptions(q, c)
	written := s.log.Len()
	r := s.call(q).(*kmsg.StreamsGroupHeartbeatResponse)
	if !c.Has("lost") {
		member.receive(r)
	}
	if r.ErrorCode != 0 {
		c.Printf("%v: %s", kafka.ErrorCode(r.ErrorCode), *r.ErrorMessage)
		if s.log.Len() > written {
			s.t.Errorf("a rejected heartbeat wrote records: %s", *r.ErrorMessage)
		}
		return
	}
	if r.ActiveTasks == nil {
		c.Printf("epoch %d", r.MemberEpoch)
	} else {
		c.Printf("epoch %d, %s", r.MemberEpoch, formatTasks(r.ActiveTasks, r.StandbyTasks))
	}
	if r.TopologyDescriptionRequired {
		c.Printf("description required")
	}
	for _, status := range r.Status {
		c.Printf("status %d: %s", status.StatusCode, status.StatusDetail)
	}
	for _, topic := range s.missing {
		c.Printf("needs %s with %d partitions", topic.Topic, topic.NumPartitions)
	}
	for _, e := range r.PartitionsByUserEndpoint {
		for _, p := range e.ActivePartitions {
			c.Printf("%s serves %s %v", e.UserEndpoint.Host, p.Topic, p.Partitions)
		}
	}
}

func applyOptions(q *heartbeat, c *script.Command) {
	if c.Has("leave") {
		q.MemberEpoch, q.Topology = -1, nil
	}
	if c.Has("v1") {
		q.Version = 1
	}
	if c.Has("shutdown") {
		q.ShutdownApplication = true
	}
	for name, value := range c.Options() {
		switch name {
		case "epoch":
			q.MemberEpoch, q.Topology = int32(c.ParseInt(value)), nil
		case "topology-epoch":
			q.Topology.Epoch = int32(c.ParseInt(value))
		case "host":
			q.UserEndpoint = &kmsg.StreamsGroupHeartbeatRequestUserEndpoint{Host: value}
		case "instance":
			q.InstanceID = &value
		case "tag":
			q.ClientTags = append(q.ClientTags, kmsg.StreamsGroupHeartbeatRequestClientTag{Key: value})
		case "state": // PARTITION:OFFSET in subtopology 0
			partition, offset, _ := strings.Cut(value, ":")
			q.TaskOffsets = append(q.TaskOffsets, kmsg.TaskOffset{SubtopologyID: "0",
				Partition: int32(c.ParseInt(partition)), Offset: int64(c.ParseInt(offset))})
		case "owns":
			id, partition, _ := strings.Cut(value, "_")
			q.ActiveTasks = topology.TaskSet{{Subtopology: id,
				Partition: int32(c.ParseInt(partition))}}.Wire()
		default:
			c.Fatalf("unknown option %s", name)
		}
	}
}

func formatTasks(active, standby []kmsg.TaskIDs) string {
	names := func(list []kmsg.TaskIDs) (names []string) {
		for _, id := range topology.TasksFromWire(list) {
			names = append(names, fmt.Sprintf("%s_%d", id.Subtopology, id.Partition))
		}
		return names
	}
	return strings.TrimSuffix(fmt.Sprint("active ", names(active), " standby ", names(standby)),
		" standby []")
}

// parseTopology parses one subtopology per word. A word is a comma-separated list of:
//
//	NAME                 a source topic
//	>NAME                a repartition sink topic
//	<NAME[:PARTITIONS]   a repartition source topic
//	+NAME                a changelog topic
//	=                    copartitions the input topics listed so far
func parseTopology(words ...string) (list []topology.Subtopology) {
	for i, word := range words {
		s := topology.Subtopology{SubtopologyID: strconv.Itoa(i)}
		var join kmsg.StreamsGroupHeartbeatRequestTopologySubtopologyCopartitionGroup
		for part := range strings.SplitSeq(word, ",") {
			name, count, _ := strings.Cut(part[1:], ":")
			partitions, _ := strconv.Atoi(count) // 0 if omitted
			info := kmsg.TopicInfo{Topic: name, NumPartitions: int32(partitions)}
			switch part[0] {
			case '>':
				s.RepartitionSinkTopics = append(s.RepartitionSinkTopics, name)
			case '<':
				join.RepartitionSourceTopics = append(join.RepartitionSourceTopics,
					int16(len(s.RepartitionSourceTopics)))
				s.RepartitionSourceTopics = append(s.RepartitionSourceTopics, info)
			case '+':
				s.StateChangelogTopics = append(s.StateChangelogTopics, info)
			case '=':
				s.CopartitionGroups = append(s.CopartitionGroups, join)
			default:
				join.SourceTopics = append(join.SourceTopics, int16(len(s.SourceTopics)))
				s.SourceTopics = append(s.SourceTopics, part)
			}
		}
		list = append(list, s)
	}
	return list
}
