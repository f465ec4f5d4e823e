package group_test

import (
	"encoding/binary"
	"slices"
	"strings"

	"github.com/twmb/franz-go/pkg/kmsg"

	"odradek/dev/testkit/script"
)

// parse parses a request:
//
//	join GROUP [v=] [member=] [instance=] [session=] [rebalance=] [type=]
//	     [protocols=range:t+u,sticky:t] [owns=t/0+t/1]
//	sync GROUP [v=] member= generation= [instance=] [type=] [protocol=] [assign=a1:words,b1:words]
//	     [owns=a1:t/0+t/1,b1:t/2]
//	heartbeat GROUP [v=] member= generation= [instance=]
//	leave GROUP [v=] members=a1,b1/instance,/instance
//	commit GROUP [v=] [member=] [generation=] [instance=] [retention=] offsets=t/0:5,t/1:6:metadata
//	fetch GROUP [v=] [topics=t/0,t/1] [member=] [epoch=]
//	describe GROUP,GROUP [v=] [operations]
//	list [v=] [states=] [types=]
//	delete GROUP,GROUP [v=]
//	offset-delete GROUP topics=t/0
//	beat GROUP [v=] member= [epoch=] [names=t+u] [regex=] [owned=t/0,t/1] [instance=]
//	     [rebalance=] [assignor=]
//	describe-consumer GROUP,GROUP [operations]
//	describe-share GROUP,GROUP
//	describe-streams GROUP,GROUP
//
// The group "unnamed" stands for the empty group ID. Omitted arguments default to the values that a
// current client sends.
func (s *scenario) parse(c *script.Command) kmsg.Request {
	a := args{Command: c, s: s}
	if c.Arg(0) != "list" && c.Arg(1) != "unnamed" {
		a.subject = c.Arg(1)
	}
	read, ok := map[string]func(args) kmsg.Request{
		"join": args.join, "sync": args.sync, "heartbeat": args.heartbeat, "leave": args.leave,
		"commit": args.commit, "fetch": args.fetch, "describe": args.describe, "list": args.list,
		"delete": args.delete, "offset-delete": args.offsetDelete,
		"beat": args.beat, "describe-consumer": args.describeConsumer,
		"describe-share": args.describeShare, "describe-streams": args.describeStreams,
	}[c.Arg(0)]
	if !ok {
		c.Fatalf("unknown request")
	}
	return read(a)
}

// args builds a request from a command.
type args struct {
	*script.Command
	s       *scenario
	subject string
}

func (a args) nullable(name string) *string {
	if value, ok := a.Lookup(name); ok {
		return &value
	}
	return nil
}

func (a args) number(name string, fallback int32) int32 {
	return int32(a.IntOption(name, int(fallback)))
}

func (a args) version(newest int16) int16 { return int16(a.number("v", int32(newest))) }

func (a args) texts(name string) []string {
	text := a.Option(name, "")
	if text == "" {
		return nil
	}
	return strings.Split(text, ",")
}

func (a args) join() kmsg.Request {
	q := kmsg.NewPtrJoinGroupRequest()
	q.Version, q.Group = a.version(9), a.subject
	q.MemberID, q.InstanceID = a.s.ids.real(a.Option("member", "")), a.nullable("instance")
	q.SessionTimeoutMillis = a.number("session", 10000)
	q.RebalanceTimeoutMillis = a.number("rebalance", 60000)
	q.ProtocolType = a.Option("type", "consumer")
	owns := a.Option("owns", "")
	for _, protocol := range strings.Split(a.Option("protocols", "range:t"), ",") {
		name, topics, _ := strings.Cut(protocol, ":")
		if name == "" {
			continue
		}
		p := kmsg.NewJoinGroupRequestProtocol()
		p.Name, p.Metadata = name, withOwned(a.Command, subscription(topics), owns)
		q.Protocols = append(q.Protocols, p)
	}
	return q
}

// subscription encodes a consumer subscription to topics such as t+u. "!x" yields the raw bytes x.
func subscription(topics string) []byte {
	if raw, ok := strings.CutPrefix(topics, "!"); ok {
		return []byte(raw)
	}
	names := strings.FieldsFunc(topics, func(r rune) bool { return r == '+' })
	raw := binary.BigEndian.AppendUint32([]byte{0, 1}, uint32(len(names)))
	for _, name := range names {
		raw = binary.BigEndian.AppendUint16(raw, uint16(len(name)))
		raw = append(raw, name...)
	}
	return append(raw, 0xff, 0xff, 0xff, 0xff, 0, 0, 0, 0)
}

// topicsOf is the inverse of subscription.
func topicsOf(raw []byte) string {
	if len(raw) < 6 || raw[0] != 0 || raw[1] != 1 {
		return "!" + string(raw)
	}
	var names []string
	count := binary.BigEndian.Uint32(raw[2:])
	raw = raw[6:]
	for range count {
		length := binary.BigEndian.Uint16(raw)
		names = append(names, string(raw[2:2+length]))
		raw = raw[2+length:]
	}
	return strings.Join(names, "+")
}

func (a args) sync() kmsg.Request {
	q := kmsg.NewPtrSyncGroupRequest()
	q.Version, q.Group = a.version(5), a.subject
	q.MemberID, q.InstanceID = a.s.ids.real(a.Option("member", "")), a.nullable("instance")
	q.Generation = a.number("generation", -1)
	q.ProtocolType, q.Protocol = a.nullable("type"), a.nullable("protocol")
	if q.Version >= 5 && q.ProtocolType == nil && q.Protocol == nil {
		consumer, ranges := "consumer", "range"
		q.ProtocolType, q.Protocol = &consumer, &ranges
	}
	for _, words := range a.texts("owns") {
		member, held, _ := strings.Cut(words, ":")
		g := kmsg.NewSyncGroupRequestGroupAssignment()
		g.MemberID, g.MemberAssignment = a.s.ids.real(member), assignment(a.Command, held)
		q.GroupAssignment = append(q.GroupAssignment, g)
	}
	for _, words := range a.texts("assign") {
		member, assignment, _ := strings.Cut(words, ":")
		g := kmsg.NewSyncGroupRequestGroupAssignment()
		g.MemberID, g.MemberAssignment = a.s.ids.real(member), []byte(assignment)
		q.GroupAssignment = append(q.GroupAssignment, g)
	}
	return q
}

func (a args) heartbeat() kmsg.Request {
	q := kmsg.NewPtrHeartbeatRequest()
	q.Version, q.Group = a.version(4), a.subject
	q.MemberID, q.InstanceID = a.s.ids.real(a.Option("member", "")), a.nullable("instance")
	q.Generation = a.number("generation", -1)
	return q
}

func (a args) leave() kmsg.Request {
	q := kmsg.NewPtrLeaveGroupRequest()
	q.Version, q.Group = a.version(5), a.subject
	for _, words := range a.texts("members") {
		member, instance, static := strings.Cut(words, "/")
		m := kmsg.NewLeaveGroupRequestMember()
		m.MemberID = a.s.ids.real(member)
		if static {
			m.InstanceID = &instance
		}
		q.MemberID = m.MemberID
		q.Members = append(q.Members, m)
	}
	return q
}

func (a args) commit() kmsg.Request {
	q := kmsg.NewPtrOffsetCommitRequest()
	q.Version, q.Group = a.version(10), a.subject
	q.MemberID, q.InstanceID = a.s.ids.real(a.Option("member", "")), a.nullable("instance")
	q.Generation = a.number("generation", -1)
	q.RetentionTimeMillis = int64(a.number("retention", -1))
	for _, words := range a.texts("offsets") {
		parts := strings.SplitN(words, ":", 3)
		name, partition, _ := strings.Cut(parts[0], "/")
		p := kmsg.NewOffsetCommitRequestTopicPartition()
		p.Partition, p.Offset = int32(a.ParseInt(partition)), int64(a.ParseInt(parts[1]))
		p.LeaderEpoch = 3
		if len(parts) > 2 {
			p.Metadata = &parts[2]
		}
		i := slices.IndexFunc(q.Topics, func(t kmsg.OffsetCommitRequestTopic) bool {
			return t.Topic == name
		})
		if i < 0 {
			topic := kmsg.NewOffsetCommitRequestTopic()
			topic.Topic, topic.TopicID = name, a.id(name)
			i, q.Topics = len(q.Topics), append(q.Topics, topic)
		}
		q.Topics[i].Partitions = append(q.Topics[i].Partitions, p)
	}
	return q
}

// id returns a topic's ID, or an unused ID for an unknown topic.
func (a args) id(name string) [16]byte {
	if id, ok := a.s.topics.TopicID(name); ok {
		return id
	}
	return [16]byte{0: 0xff}
}

func (a args) fetch() kmsg.Request {
	q := kmsg.NewPtrOffsetFetchRequest()
	q.Version, q.Group = a.version(10), a.subject
	q.RequireStable = a.Option("stable", "") == "yes"
	member := a.nullable("member")
	for _, id := range strings.Split(a.subject, ",") {
		group := kmsg.NewOffsetFetchRequestGroup()
		group.Group, group.MemberID = id, member
		q.Groups = append(q.Groups, group)
	}
	for _, words := range a.texts("topics") {
		name, text, _ := strings.Cut(words, "/")
		partition := int32(a.ParseInt(text))
		i := slices.IndexFunc(q.Topics, func(t kmsg.OffsetFetchRequestTopic) bool {
			return t.Topic == name
		})
		if i < 0 {
			topic := kmsg.NewOffsetFetchRequestTopic()
			topic.Topic = name
			i, q.Topics = len(q.Topics), append(q.Topics, topic)
		}
		q.Topics[i].Partitions = append(q.Topics[i].Partitions, partition)
	}
	for i := range q.Groups {
		for _, t := range q.Topics {
			topic := kmsg.NewOffsetFetchRequestGroupTopic()
			topic.Topic, topic.TopicID, topic.Partitions = t.Topic, a.id(t.Topic), t.Partitions
			q.Groups[i].Topics = append(q.Groups[i].Topics, topic)
		}
	}
	return q
}

func (a args) describe() kmsg.Request {
	q := kmsg.NewPtrDescribeGroupsRequest()
	q.Version, q.Groups = a.version(6), strings.Split(a.subject, ",")
	q.IncludeAuthorizedOperations = a.Has("operations")
	return q
}

func (a args) list() kmsg.Request {
	q := kmsg.NewPtrListGroupsRequest()
	q.Version, q.StatesFilter, q.TypesFilter = a.version(5), a.texts("states"), a.texts("types")
	return q
}

func (a args) delete() kmsg.Request {
	q := kmsg.NewPtrDeleteGroupsRequest()
	q.Version, q.Groups = a.version(3), strings.Split(a.subject, ",")
	return q
}

func (a args) offsetDelete() kmsg.Request {
	q := kmsg.NewPtrOffsetDeleteRequest()
	q.Group = a.subject
	for _, words := range a.texts("topics") {
		name, partition, _ := strings.Cut(words, "/")
		topic, p := kmsg.NewOffsetDeleteRequestTopic(), kmsg.NewOffsetDeleteRequestTopicPartition()
		topic.Topic, p.Partition = name, int32(a.ParseInt(partition))
		topic.Partitions = append(topic.Partitions, p)
		q.Topics = append(q.Topics, topic)
	}
	return q
}
