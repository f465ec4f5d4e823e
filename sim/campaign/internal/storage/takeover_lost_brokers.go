package storage

import (
	"fmt"
	"slices"

	"github.com/twmb/franz-go/pkg/kmsg"

	"odradek/core/batch"
	"odradek/core/kafka"
	"odradek/core/metadata/record"
	"odradek/core/task"
	"odradek/sim/campaign/internal/harness"
	"odradek/sim/campaign/internal/shape"
	"odradek/sim/chance"
	"odradek/sim/client"
)

// The directory may come from a Kafka cluster whose brokers all stopped at once, so the metadata
// still lists the other brokers as live leaders, although they never return. The node starts alone,
// and leads the partitions whose ISR contains it. An operator recovers the other partitions by
// reassigning them, electing leaders and unregistering the lost brokers. The run takes these steps
// after the faults have ended, when each outcome is predictable.

// One takeover in lostBrokersOneIn has other brokers.
const lostBrokersOneIn = 2

// lostBrokers is the expected metadata of the other brokers and of shape.LostBrokersTopic.
type lostBrokers struct {
	self kafka.BrokerID
	// others lists the lost brokers that are still registered.
	others     []kafka.BrokerID
	partitions []*replicatedPartition
}

type replicatedPartition struct {
	replicas, isr []kafka.BrokerID
	leader        kafka.BrokerID
	// adding and removing describe an unfinished reassignment.
	adding, removing []kafka.BrokerID
}

// drawLostBrokers chooses the replica assignments.
func drawLostBrokers(draw *chance.Stream, self kafka.BrokerID) *lostBrokers {
	const a, b = kafka.BrokerID(78), kafka.BrokerID(79)
	type ids = []kafka.BrokerID
	return &lostBrokers{self: self, others: ids{a, b}, partitions: []*replicatedPartition{
		{replicas: ids{self, a, b}, isr: ids{self, a, b}, leader: self},
		{replicas: ids{a, self, b}, isr: ids{a, self}, leader: a},
		{replicas: ids{a, self}, isr: ids{a}, leader: a},
		{replicas: ids{b, a}, isr: ids{b, a}, leader: b},
		{replicas: ids{self, b, a}, isr: ids{self, b}, leader: self, adding: ids{a}, removing: ids{b}},
	}}
}

func (s *lostBrokers) topicID() kafka.TopicID { return kafka.TopicID{210} }

// records returns the metadata records that create this state.
func (s *lostBrokers) records() []record.Record {
	var all []record.Record
	for _, id := range s.others {
		all = append(all, &record.RegisterBrokerRecord{BrokerID: id, BrokerEpoch: 9, Fenced: true,
			Endpoints: []record.Endpoint{{Name: "PLAINTEXT", Host: "gone", Port: uint16(id)}},
			Features:  []record.Feature{{Name: "metadata.version", Min: 7, Max: 29}},
			LogDirs:   []record.UUID{{byte(id)}}},
			&record.BrokerRegistrationChangeRecord{BrokerID: id, BrokerEpoch: 9, Fenced: record.Clear})
	}
	all = append(all, &record.TopicRecord{Name: shape.LostBrokersTopic, TopicID: s.topicID()})
	for i, p := range s.partitions {
		all = append(all, &record.PartitionRecord{PartitionID: kafka.Partition(i), TopicID: s.topicID(),
			Replicas: p.replicas, ISR: p.isr, Leader: p.leader, AddingReplicas: p.adding,
			RemovingReplicas: p.removing, Directories: make([]record.UUID, len(p.replicas))})
	}
	return all
}

// modelStartup models the startup of a lone node: it leads the partitions whose ISR contains it,
// and the rest have no leader.
func (s *lostBrokers) modelStartup() {
	for _, p := range s.partitions {
		p.leader = kafka.NoBroker
		if slices.Contains(p.isr, s.self) {
			p.leader, p.isr = s.self, []kafka.BrokerID{s.self}
		}
	}
}

// content returns the only record of a partition.
func (s *lostBrokers) content(partition int) client.Content {
	return client.Content{Value: fmt.Append(nil, shape.LostBrokersTopic, "-", partition)}
}

// write writes this broker's logs to the disk.
func (s *lostBrokers) write(n *harness.Node) {
	for i, p := range s.partitions {
		if !slices.Contains(p.replicas, s.self) {
			continue
		}
		b := batch.NewBuilder()
		b.Append(n.Wall(), nil, s.content(i).Value)
		dir := fmt.Sprint(shape.LostBrokersTopic, "-", i)
		n.Disk().Put(dir+"/00000000000000000000.log", b.At(0, 0).Build())
		n.Disk().Put(dir+"/partition.metadata",
			fmt.Appendf(nil, "version: 0\ntopic_id: %s\n", s.topicID()))
	}
}

// changesPerScan is how many changes recoverLostBrokers makes each time that the run reads back all
// data.
const changesPerScan = 4

// recoverLostBrokers performs random operator actions (unregistering a lost broker, electing a
// leader, reassigning a partition) and compares each result with the model.
func (r *reader) recoverLostBrokers(t *task.Task, op *chance.Stream) {
	s := r.shared.taken.lost
	if s == nil {
		return
	}
	r.checkPartitions(t, op)
	r.electAllPreferred(t)
	for range changesPerScan {
		i := int(op.Below(uint64(len(s.partitions))))
		var got, want kafka.ErrorCode
		var what string
		switch kind := op.Below(8); {
		case kind < 1:
			id := 78 + kafka.BrokerID(op.Below(2))
			what, want = fmt.Sprint("unregistering broker ", id), s.unregister(id)
			got = r.unregister(t, id)
		case kind < 4:
			unclean := op.OneIn(2)
			what, want = fmt.Sprint("an election, unclean: ", unclean), s.elect(i, unclean)
			got = r.electLeader(t, op, i, unclean)
		default:
			to, mayShrink := s.drawReplicas(op, i), !op.OneIn(4)
			what, want = fmt.Sprint("reassignment to ", to), s.assign(i, to, mayShrink)
			got = r.reassign(t, i, to, mayShrink)
		}
		if got != want && r.Run.World.Failure() == nil {
			r.Fail("%s-%d: %s returned %v, want %v", shape.LostBrokersTopic, i, what, got,
				want)
		}
	}
	r.checkPartitions(t, op)
}

// drawReplicas chooses an assignment; nil cancels a reassignment.
func (s *lostBrokers) drawReplicas(op *chance.Stream, i int) []kafka.BrokerID {
	now := s.partitions[i].replicas
	switch op.Below(8) {
	case 0:
		return nil
	case 1:
		return slices.Clone(now)
	case 2:
		return []kafka.BrokerID{s.self, 78}
	case 3:
		return []kafka.BrokerID{78, s.self}
	case 4:
		return []kafka.BrokerID{79}
	}
	return []kafka.BrokerID{s.self}
}

// unregister models unregistering a broker and returns the expected result.
func (s *lostBrokers) unregister(id kafka.BrokerID) kafka.ErrorCode {
	at := slices.Index(s.others, id)
	if at < 0 {
		return kafka.ErrBrokerIDNotRegistered
	}
	s.others = slices.Delete(s.others, at, at+1)
	for _, p := range s.partitions {
		if at := slices.Index(p.isr, id); at >= 0 && len(p.isr) > 1 {
			p.isr = slices.Delete(slices.Clone(p.isr), at, at+1)
		}
	}
	return kafka.None
}

// elect models an election and returns the expected result.
func (s *lostBrokers) elect(i int, unclean bool) kafka.ErrorCode {
	p := s.partitions[i]
	switch {
	case unclean && p.leader != kafka.NoBroker, !unclean && p.leader == p.replicas[0]:
		return kafka.ErrElectionNotNeeded
	case !unclean:
		return kafka.ErrPreferredLeaderNotAvailable
	case !slices.Contains(p.replicas, s.self):
		return kafka.ErrEligibleLeadersNotAvailable
	}
	p.leader, p.isr = s.self, []kafka.BrokerID{s.self}
	return kafka.None
}

// assign models a reassignment and returns the expected result. A reassignment that would need
// replication is rejected.
func (s *lostBrokers) assign(i int, to []kafka.BrokerID, mayShrink bool) kafka.ErrorCode {
	p := s.partitions[i]
	is := func(list []kafka.BrokerID) func(kafka.BrokerID) bool {
		return func(id kafka.BrokerID) bool { return slices.Contains(list, id) }
	}
	isNot := func(list []kafka.BrokerID) func(kafka.BrokerID) bool {
		return func(id kafka.BrokerID) bool { return !slices.Contains(list, id) }
	}
	if to == nil {
		if len(p.adding)+len(p.removing) == 0 {
			return kafka.ErrNoReassignmentInProgress
		}
		p.replicas = slices.DeleteFunc(slices.Clone(p.replicas), is(p.adding))
		p.adding, p.removing = nil, nil
		return kafka.None
	}
	switch {
	case slices.ContainsFunc(to, isNot(append(slices.Clone(s.others), s.self))):
		return kafka.ErrInvalidReplicaAssignment
	case len(to) != len(p.replicas)-len(p.removing) && !mayShrink:
		return kafka.ErrInvalidReplicationFactor
	case slices.Equal(to, p.replicas):
		return kafka.None
	case slices.ContainsFunc(to, isNot(p.replicas)), p.leader != s.self, !slices.Contains(to, s.self):
		return kafka.ErrInvalidReplicaAssignment
	}
	p.replicas, p.adding, p.removing = to, nil, nil
	return kafka.None
}

func (r *reader) unregister(t *task.Task, id kafka.BrokerID) kafka.ErrorCode {
	q := kmsg.NewPtrUnregisterBrokerRequest()
	q.BrokerID = int32(id)
	if _, response := r.Call(t, q); response != nil {
		return kafka.ErrorCode(response.(*kmsg.UnregisterBrokerResponse).ErrorCode)
	}
	return kafka.ErrUnknownServerError
}

func (r *reader) electLeader(t *task.Task, op *chance.Stream, i int, unclean bool) kafka.ErrorCode {
	q := kmsg.NewPtrElectLeadersRequest()
	q.SetVersion(harness.DrawVersion(op, 1, 2))
	q.TimeoutMillis = harness.AdminTimeoutMillis
	if unclean {
		q.ElectionType = 1
	}
	q.Topics = []kmsg.ElectLeadersRequestTopic{{Topic: shape.LostBrokersTopic,
		Partitions: []int32{int32(i)}}}
	if _, response := r.Call(t, q); response != nil {
		return kafka.ErrorCode(response.(*kmsg.ElectLeadersResponse).Topics[0].Partitions[0].ErrorCode)
	}
	return kafka.ErrUnknownServerError
}

// electAllPreferred requests a preferred leader election for all partitions. The response must
// report PREFERRED_LEADER_NOT_AVAILABLE for exactly the partitions whose leader is not the
// preferred replica.
func (r *reader) electAllPreferred(t *task.Task) {
	var want, got []int32
	for i, p := range r.shared.taken.lost.partitions {
		if p.leader != p.replicas[0] {
			want = append(want, int32(i))
		}
	}
	q := kmsg.NewPtrElectLeadersRequest()
	q.SetVersion(2)
	q.TimeoutMillis = harness.AdminTimeoutMillis
	reply, ok := harness.Request(t, r.Client.Any(t), q)
	if !ok {
		return
	}
	for _, topic := range reply.Topics {
		for _, p := range topic.Partitions {
			if topic.Topic == shape.LostBrokersTopic &&
				kafka.ErrorCode(p.ErrorCode) == kafka.ErrPreferredLeaderNotAvailable {
				got = append(got, p.Partition)
			}
		}
	}
	if !slices.Equal(got, want) {
		r.Fail("%s: partitions %v lack their preferred leaders, and %v are named",
			shape.LostBrokersTopic, want, got)
	}
}

func (r *reader) reassign(t *task.Task, i int, to []kafka.BrokerID,
	mayShrink bool) kafka.ErrorCode {
	q := kmsg.NewPtrAlterPartitionAssignmentsRequest()
	q.SetVersion(1)
	q.TimeoutMillis, q.AllowReplicationFactorChange = harness.AdminTimeoutMillis, mayShrink
	p := kmsg.NewAlterPartitionAssignmentsRequestTopicPartition()
	p.Partition = int32(i)
	for _, id := range to {
		p.Replicas = append(p.Replicas, int32(id))
	}
	q.Topics = []kmsg.AlterPartitionAssignmentsRequestTopic{{Topic: shape.LostBrokersTopic,
		Partitions: []kmsg.AlterPartitionAssignmentsRequestTopicPartition{p, p}}}
	_, response := r.Call(t, q)
	if response == nil {
		return kafka.ErrUnknownServerError
	}
	reply := response.(*kmsg.AlterPartitionAssignmentsResponse).Topics[0].Partitions
	code, again := kafka.ErrorCode(reply[0].ErrorCode), kafka.ErrorCode(reply[1].ErrorCode)
	if again != code && (code != kafka.None || again != kafka.ErrInvalidRequest) {
		r.Fail("%s-%d: a duplicate entry returned %v and %v", shape.LostBrokersTopic, i,
			code, again)
	}
	return code
}

// checkPartitions compares the partitions' metadata with the model and reads them.
func (r *reader) checkPartitions(t *task.Task, op *chance.Stream) {
	s := r.shared.taken.lost
	q := kmsg.NewPtrMetadataRequest()
	q.SetVersion(9)
	q.Topics = []kmsg.MetadataRequestTopic{{Topic: kmsg.StringPtr(shape.LostBrokersTopic)}}
	reply, ok := harness.Request(t, r.Client.Any(t), q)
	if !ok {
		return
	}
	for _, reported := range reply.Topics[0].Partitions {
		i := int(reported.Partition)
		p := s.partitions[i]
		if kafka.BrokerID(reported.Leader) != p.leader || !sameIDs(reported.Replicas, p.replicas) ||
			!sameIDs(reported.ISR, p.isr) {
			r.Fail("%s-%d is reported as %+v, want %+v", shape.LostBrokersTopic, i, reported, *p)
			return
		}
		if p.leader != s.self {
			continue
		}
		id := kafka.TopicPartition{Topic: s.topicID(), Partition: kafka.Partition(i)}
		_, part := r.fetchLog(t, op, shape.LostBrokersTopic, id, 0)
		if part == nil {
			continue
		}
		got, err := r.Run.Reader.ReadAll(part.RecordBatches)
		if content := s.content(i); err != nil || part.ErrorCode != 0 || len(got.Records) != 1 ||
			got.Records[0].Hash != content.Hash() {
			r.Fail("%s-%d: its record is not read: %v, %v", shape.LostBrokersTopic, i,
				kafka.ErrorCode(part.ErrorCode), err)
		}
	}
}

// sameIDs reports whether the broker IDs in a response equal the expected ones.
func sameIDs(reported []int32, want []kafka.BrokerID) bool {
	return slices.EqualFunc(reported, want, func(a int32, b kafka.BrokerID) bool {
		return kafka.BrokerID(a) == b
	})
}
