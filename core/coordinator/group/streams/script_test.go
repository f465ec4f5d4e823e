package streams_test

import (
	"cmp"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strconv"
	"strings"
	"testing"
	"time"

	"github.com/twmb/franz-go/pkg/kmsg"

	"odradek/core/assert/golden"
	"odradek/core/coordinator/group/streams/internal/tasks"
	"odradek/core/coordinator/group/streams/internal/topology"
	"odradek/core/kafka"
)

// TestScripts runs the files in testdata. A line is a command, an indented line is its output, and
// a heading (#) starts with a new coordinator.
func TestScripts(t *testing.T) {
	files, err := filepath.Glob("testdata/*.txt")
	if err != nil || len(files) == 0 {
		t.Fatalf("no scripts: %v", err)
	}
	for _, file := range files {
		text, err := os.ReadFile(file)
		if err != nil {
			t.Fatal(err)
		}
		s := &script{}
		for line := range strings.Lines(string(text)) {
			if line[0] == ' ' {
				continue
			}
			s.out.WriteString(line)
			if words := strings.Fields(line); line[0] == '#' {
				s.world, s.clients = newWorld(t), map[string]*client{}
			} else if len(words) > 0 {
				s.run(words[0], words[1:])
			}
		}
		golden.Check(t, file, s.out.String())
	}
}

type script struct {
	*world
	clients map[string]*client
	out     strings.Builder
}

func (s *script) print(format string, arguments ...any) {
	s.out.WriteString("    " + strings.TrimSpace(fmt.Sprintf(format, arguments...)) + "\n")
}

func number(text string) int32 {
	n, _ := strconv.Atoi(text) // an omitted number is 0
	return int32(n)
}

func (s *script) run(command string, args []string) {
	seconds := func() time.Duration { return time.Duration(number(args[0])) * time.Second }
	switch command {
	case "topic":
		s.setTopic(args[0], number(args[1]))
	case "topology":
		s.topology.Subtopologies = parseTopology(args...)
	case "standbys":
		s.settings.StandbyReplicas = int(number(args[0]))
	case "max-size":
		s.settings.MaxSize = int(number(args[0]))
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
		s.failOver(len(s.log), true)
	case "beat":
		s.beat(args[0], args[1:])
	case "commit", "txn-commit": // MEMBER EPOCH TOPIC PARTITION
		s.print("%v", s.commit(strings.Trim(args[0], "-"), number(args[1]), args[2], number(args[3]),
			command != "commit"))
	case "describe":
		d := s.describe()
		s.print("%s, epoch %d, assignment epoch %d", d.State, d.Epoch, d.AssignmentEpoch)
		for _, m := range d.Members {
			s.print("%s: epoch %d, target %s", m.MemberID, m.MemberEpoch,
				formatTasks(m.TargetAssignment.ActiveTasks, m.TargetAssignment.StandbyTasks))
		}
	case "list":
		r := s.call(&kmsg.ListGroupsRequest{StatesFilter: args}).(*kmsg.ListGroupsResponse)
		for _, g := range r.Groups {
			s.print("%s %s", g.GroupType, g.GroupState)
		}
	case "stored":
		for r := range s.machine.Stored() {
			s.print("%T", r)
		}
	default:
		s.print("%v", kafka.ErrorCode(s.otherAPI(command)))
	}
}

func (s *script) otherAPI(command string) int16 {
	switch command {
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
	s.t.Fatalf("unknown command %s", command)
	return 0
}

// beat sends a heartbeat. The client first switches to its assigned tasks unless it is "busy", and
// then processes the response unless that is "lost".
func (s *script) beat(id string, options []string) {
	c := cmp.Or(s.clients[id], &client{id: id})
	s.clients[id] = c
	if !slices.Contains(options, "busy") {
		c.owned = c.assigned
	}
	q := s.request(c)
	for _, option := range options {
		applyOption(q, option)
	}
	written := len(s.log)
	r := s.call(q).(*kmsg.StreamsGroupHeartbeatResponse)
	if !slices.Contains(options, "lost") {
		c.receive(r)
	}
	if r.ErrorCode != 0 {
		s.print("%v: %s", kafka.ErrorCode(r.ErrorCode), *r.ErrorMessage)
		if len(s.log) > written {
			s.t.Errorf("a rejected heartbeat wrote records: %s", *r.ErrorMessage)
		}
		return
	}
	if r.ActiveTasks == nil {
		s.print("epoch %d", r.MemberEpoch)
	} else {
		s.print("epoch %d, %s", r.MemberEpoch, formatTasks(r.ActiveTasks, r.StandbyTasks))
	}
	for _, status := range r.Status {
		s.print("status %d: %s", status.StatusCode, status.StatusDetail)
	}
	for _, topic := range s.missing {
		s.print("needs %s with %d partitions", topic.Topic, topic.NumPartitions)
	}
	for _, e := range r.PartitionsByUserEndpoint {
		for _, p := range e.ActivePartitions {
			s.print("%s serves %s %v", e.UserEndpoint.Host, p.Topic, p.Partitions)
		}
	}
}

func applyOption(q *heartbeat, option string) {
	switch name, value, _ := strings.Cut(option, "="); name {
	case "leave":
		q.MemberEpoch, q.Topology = -1, nil
	case "epoch":
		q.MemberEpoch, q.Topology = number(value), nil
	case "topology-epoch":
		q.Topology.Epoch = number(value)
	case "shutdown":
		q.ShutdownApplication = true
	case "host":
		q.UserEndpoint = &kmsg.StreamsGroupHeartbeatRequestUserEndpoint{Host: value}
	case "instance":
		q.InstanceID = &value
	case "tag":
		q.ClientTags = append(q.ClientTags, kmsg.StreamsGroupHeartbeatRequestClientTag{Key: value})
	case "owns":
		id, partition, _ := strings.Cut(value, "_")
		q.ActiveTasks = tasks.Set{{Subtopology: id, Partition: number(partition)}}.Wire()
	}
}

func formatTasks(active, standby []kmsg.TaskIDs) string {
	names := func(list []kmsg.TaskIDs) (names []string) {
		for _, id := range tasks.FromWire(list) {
			names = append(names, fmt.Sprintf("%s_%d", id.Subtopology, id.Partition))
		}
		return names
	}
	return strings.TrimSuffix(fmt.Sprint("active ", names(active), " standby ", names(standby)),
		" standby []")
}

// parseTopology reads one subtopology per word, as a comma-separated list of: a source topic,
// >repartition sink, <repartition source[:partitions], +changelog, or = to copartition the inputs.
func parseTopology(words ...string) (list []topology.Subtopology) {
	for i, word := range words {
		s := topology.Subtopology{SubtopologyID: strconv.Itoa(i)}
		var join kmsg.StreamsGroupHeartbeatRequestTopologySubtopologyCopartitionGroup
		for part := range strings.SplitSeq(word, ",") {
			name, count, _ := strings.Cut(part[1:], ":")
			info := kmsg.TopicInfo{Topic: name, NumPartitions: number(count)}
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
