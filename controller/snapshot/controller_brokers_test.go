package snapshot_test

import (
	"slices"

	"github.com/twmb/franz-go/pkg/kmsg"
	"odradek/controller"
	"odradek/controller/lineage"
	"odradek/core/kafka"
	"odradek/core/metadata/image"
	"odradek/core/metadata/record"
	"odradek/core/protocol/dirstate"
	"odradek/dev/testkit/swarm"
)

const (
	brokerCount = 4
	// twoDisks is the broker with two log directories.
	twoDisks = 4
)

// process is a broker's latest registered process.
type process struct {
	epoch   int64
	disk    byte
	durable bool
	// The session has begun or was renewed between heard and touched.
	heard, touched kafka.Instant
}

// corruption is what happens to a broker's logs in a restart.
type corruption string

const (
	intact    corruption = "intact"
	truncated corruption = "truncated"
	replaced  corruption = "on a new disk"
)

func (w *world) brokerActions() []swarm.Action {
	restart := func(d corruption) func() { return func() { w.restart(w.anyBroker(), d) } }
	return []swarm.Action{
		{Weight: 6, Do: w.heartbeatAll},
		{Weight: 8, Do: w.onPartition(w.produce)},
		{Weight: 16, Do: w.onPartition(w.proposeISR)},
		{Weight: 4, Do: w.deliverDelayed},
		{Weight: 8, Do: w.onPartition(w.reportLogs)},
		{Weight: 3, Do: w.pass},
		{Weight: 4, Do: func() { w.fence(w.anyBroker()) }},
		{Weight: 2, Do: restart(intact)},
		{Weight: 4, Do: restart(truncated), Optional: true},
		{Weight: 2, Do: restart(replaced), Optional: true},
		{Weight: 4, Do: w.reportTrouble, Optional: true},
		{Weight: 2, Do: w.onPartition(w.assignDirectory), Optional: true},
		{Weight: 2, Do: w.onPartition(w.resign), Optional: true},
		{Weight: 2, Do: w.onPartition(w.fork), Optional: true},
		{Weight: 1, Do: w.failOver, Optional: true},
		{Weight: 1, Do: w.allocateProducerIDs, Optional: true},
		{Weight: 1, Do: w.registerController, Optional: true},
	}
}

func (w *world) anyBroker() kafka.BrokerID { return 1 + kafka.BrokerID(w.random.IntN(brokerCount)) }

// onPartition returns an action on a random partition.
func (w *world) onPartition(do func(kafka.TopicPartition, *image.Partition)) func() {
	return func() {
		if topics := slices.Collect(w.live.image.Topics()); len(topics) > 0 {
			topic := oneOf(w, topics...)
			index := kafka.Partition(w.random.IntN(topic.PartitionCount()))
			do(kafka.TopicPartition{Topic: topic.ID, Partition: index}, topic.Partition(index))
		}
	}
}

func directories(id kafka.BrokerID, disk byte) [][16]byte {
	if id == twoDisks {
		return [][16]byte{{byte(id), 0}, {byte(id), 1}}
	}
	return [][16]byte{{byte(id), disk}}
}

// restart takes effect only if the controller accepts the registration.
func (w *world) restart(id kafka.BrokerID, d corruption) {
	b := &w.brokers[id]
	disk := b.disk
	if d == replaced {
		if id == twoDisks || !w.hasDirectories {
			return
		}
		disk++
	}
	w.t.Logf("broker %d restarts %s", id, d)
	q := &kmsg.BrokerRegistrationRequest{BrokerID: int32(id), ClusterID: clusterID,
		IncarnationID: [16]byte{byte(w.next), byte(w.next >> 8)}, LogDirs: directories(id, disk),
		Rack:      new(oneOf(w, "east", "west")),
		Listeners: []kmsg.BrokerRegistrationRequestListener{{Name: "PLAINTEXT", Host: "h", Port: 1}}}
	q.PreviousBrokerEpoch = map[corruption]int64{intact: b.epoch, truncated: 0, replaced: -1}[d]
	features := append(controller.ClusterFeatures(), record.Feature{Name: controller.RecoveryFeature})
	if b.durable {
		features = append(features, record.Feature{Name: controller.DurableFeature})
	}
	if id == twoDisks {
		features = append(features, record.Feature{Name: controller.LogDirsFeature, Max: 1})
	}
	for _, f := range features {
		q.Features = append(q.Features, kmsg.BrokerRegistrationRequestFeature{Name: f.Name,
			MinSupportedVersion: f.Min, MaxSupportedVersion: f.Max})
	}
	b.touched = w.now
	response := w.send(q)
	if !succeeded(response) {
		return
	}
	epoch := response.(*kmsg.BrokerRegistrationResponse).BrokerEpoch
	w.require(epoch > b.epoch, "broker epochs increase")
	b.epoch = epoch
	b.disk = disk
	w.dropReports(id)
	w.corruptLogs(id, d)
}

func (w *world) heartbeat(id kafka.BrokerID, q *kmsg.BrokerHeartbeatRequest) {
	b := &w.brokers[id]
	q.BrokerID = int32(id)
	q.BrokerEpoch = b.epoch
	q.CurrentMetadataOffset = int64(w.next - 1)
	if w.fault(20) {
		q.BrokerEpoch--
		w.require(!succeeded(w.send(q)), "a heartbeat needs the current broker epoch")
		return
	}
	b.heard, b.touched = w.now, w.now
	if r := w.send(q); succeeded(r) {
		w.require(r.(*kmsg.BrokerHeartbeatResponse).IsFenced == w.live.image.Broker(id).Fenced,
			"a heartbeat reports whether the broker is fenced")
	}
}

func (w *world) heartbeatAll() {
	for id := kafka.BrokerID(1); id <= brokerCount; id++ {
		if !w.fault(6) {
			w.t.Logf("broker %d", id)
			w.heartbeat(id, new(kmsg.BrokerHeartbeatRequest))
		}
	}
}

func (w *world) reportTrouble() {
	id := w.anyBroker()
	dirs := directories(id, w.brokers[id].disk)[:1]
	q := oneOf(w, []*kmsg.BrokerHeartbeatRequest{{}, {WantFence: true}, {WantShutdown: true},
		{OfflineLogDirs: dirs}, {CordonedLogDirs: dirs}, {CordonedLogDirs: dirs[:0]}}...)
	if w.fault(3) {
		var report dirstate.Report
		report.Add(dirstate.AllDirs, dirstate.Full)
		report.Add(dirstate.MetadataDir, dirstate.Full)
		report.Write(&q.UnknownTags)
	}
	w.t.Logf("broker %d reports %+v", id, q)
	w.heartbeat(id, q)
	w.act("relieve", controller.View.RelieveFullBrokers)
}

func (w *world) fence(id kafka.BrokerID) {
	w.t.Logf("broker %d is unreachable", id)
	w.act("fence", func(v controller.View) []record.Record { return v.Fence(id) })
}

// pass advances the clock, and does the controller's periodic work.
func (w *world) pass() {
	d := oneOf(w, sessionTimeout/4, sessionTimeout/2, controller.RecoveryTimeout)
	w.t.Logf("%v pass", d)
	w.now = w.now.Plus(d)
	if !w.fault(3) {
		w.heartbeatAll()
	}
	for range brokerCount {
		w.act("fence", func(v controller.View) []record.Record {
			id, expired := v.Sessions.Expired(w.now, v.Image)
			w.require(!expired || w.now.Since(w.brokers[id].heard) >= sessionTimeout,
				"a session lasts until its timeout")
			return v.Fence(id)
		})
	}
	for b := range w.live.image.Brokers() {
		w.require(b.Fenced || w.now.Since(w.brokers[b.ID].touched) < sessionTimeout,
			"a silent broker is fenced")
	}
	w.act("settle", controller.View.SettleEligible)
	w.act("elect", controller.View.ElectUnclean)
	w.act("prefer", controller.View.PreferLeaders)
	w.act("expire tokens", controller.View.RemoveExpiredTokens)
}

// alteration returns a request with the partition's current epochs, and its only entry.
func (w *world) alteration(from kafka.BrokerID, id kafka.TopicPartition) (
	*kmsg.AlterPartitionRequest, *kmsg.AlterPartitionRequestTopicPartition) {
	p := w.live.image.Partition(id)
	entries := []kmsg.AlterPartitionRequestTopicPartition{{Partition: int32(id.Partition),
		LeaderEpoch: int32(p.LeaderEpoch), PartitionEpoch: int32(p.PartitionEpoch)}}
	return &kmsg.AlterPartitionRequest{BrokerID: int32(from), BrokerEpoch: w.brokers[from].epoch,
		Topics: []kmsg.AlterPartitionRequestTopic{{TopicID: id.Topic, Partitions: entries}}}, &entries[0]
}

// proposeISR makes the leader remove a replica, or add one that has caught up.
func (w *world) proposeISR(id kafka.TopicPartition, p *image.Partition) {
	if p.Leader == kafka.NoBroker {
		return
	}
	m := w.partitions[id]
	isr := slices.Clone(p.ISR)
	other := oneOf(w, p.Replicas...)
	if at := slices.Index(isr, other); at < 0 {
		isr = append(isr, other)
		m.ends[other] = m.ends[p.Leader]
		m.joining = append(m.joining, other)
	} else if w.fault(2) && len(isr) > 1 {
		isr = slices.Delete(isr, at, at+1)
	}
	q, entry := w.alteration(p.Leader, id)
	for _, member := range isr {
		entry.NewEpochISR = append(entry.NewEpochISR, kmsg.AlterPartitionRequestTopicPartitionNewEpochISR{
			BrokerID: int32(member), BrokerEpoch: w.brokers[member].epoch})
	}
	switch {
	case w.fault(10): // the leader knows a later controller's decision
		*oneOf(w, &entry.LeaderEpoch, &entry.PartitionEpoch)++
	case w.fault(10): // the leader has not heard of a restart
		entry.NewEpochISR[len(isr)-1].BrokerEpoch--
	default:
		w.delayed = append(w.delayed[max(0, len(w.delayed)-3):], q)
	}
	if !w.fault(5) {
		w.alterISR(q)
	}
}

func (w *world) deliverDelayed() {
	if len(w.delayed) > 0 {
		w.alterISR(oneOf(w, w.delayed...))
	}
}

func (w *world) alterISR(q *kmsg.AlterPartitionRequest) {
	entry := q.Topics[0].Partitions[0]
	id := kafka.TopicPartition{Topic: q.Topics[0].TopicID, Partition: kafka.Partition(entry.Partition)}
	w.t.Logf("broker %d proposes %v for %v", q.BrokerID, entry, id)
	before := w.live.image
	want := w.rejectionOf(q, before.Partition(id))
	response := w.send(q)
	if want != kafka.None {
		w.require(response != nil && slices.Contains(codesOf(response), want) && w.live.image == before,
			"the proposal fails with "+want.Error())
	} else if succeeded(response) {
		got := response.(*kmsg.AlterPartitionResponse).Topics[0].Partitions[0]
		p := w.live.image.Partition(id)
		sameID := func(a int32, b kafka.BrokerID) bool { return a == int32(b) }
		w.require(got.LeaderEpoch == int32(p.LeaderEpoch) && slices.EqualFunc(got.ISR, p.ISR, sameID) &&
			got.PartitionEpoch == int32(p.PartitionEpoch), "the leader learns the partition's new state")
	}
}

// rejectionOf returns the error for a proposal that is based on other metadata than the
// controller's. Source: KIP-497, KIP-841, KIP-903.
func (w *world) rejectionOf(q *kmsg.AlterPartitionRequest, p *image.Partition) kafka.ErrorCode {
	isCurrent := func(id int32, epoch int64) bool {
		return w.live.image.Broker(kafka.BrokerID(id)) != nil && w.brokers[id].epoch == epoch
	}
	entry := q.Topics[0].Partitions[0]
	switch {
	case !isCurrent(q.BrokerID, q.BrokerEpoch):
		return kafka.ErrStaleBrokerEpoch
	case p == nil:
		return kafka.ErrUnknownTopicID
	case entry.LeaderEpoch < int32(p.LeaderEpoch):
		return kafka.ErrFencedLeaderEpoch
	case entry.PartitionEpoch < int32(p.PartitionEpoch):
		return kafka.ErrInvalidUpdateVersion
	case entry.LeaderEpoch != int32(p.LeaderEpoch), entry.PartitionEpoch != int32(p.PartitionEpoch):
		return kafka.ErrNotController
	}
	for _, member := range entry.NewEpochISR {
		if !isCurrent(member.BrokerID, member.BrokerEpoch) ||
			!w.live.image.Broker(kafka.BrokerID(member.BrokerID)).Active() {
			return kafka.ErrIneligibleReplica
		}
	}
	return kafka.None
}

// reportLogs sends the logs of some replicas of a partition without a leader.
func (w *world) reportLogs(id kafka.TopicPartition, p *image.Partition) {
	m := w.partitions[id]
	for _, from := range p.Replicas {
		leaderless := w.live.image.Partition(id).Leader == kafka.NoBroker
		if !leaderless || slices.Contains(slices.Concat(p.ISR, p.ELR), from) || w.fault(4) {
			continue
		}
		report := controller.LogReport{LastEpoch: -1, EpochStart: -1, End: kafka.Offset(m.ends[from])}
		if report.End > 0 {
			report.LastEpoch = m.epochs[report.End-1]
			report.EpochStart = kafka.Offset(slices.Index(m.epochs, report.LastEpoch))
			report.HighWatermark = kafka.Offset(w.random.IntN(m.ends[from] + 1))
		}
		w.t.Logf("broker %d reports %+v for %v", from, report, id)
		q, entry := w.alteration(from, id)
		report.AttachTo(entry)
		m.reported[from] = true
		if w.send(q) == nil {
			clear(m.reported[:])
		}
	}
}

// resign makes a follower announce that it will delete its corrupt log.
func (w *world) resign(id kafka.TopicPartition, p *image.Partition) {
	from := oneOf(w, p.Replicas...)
	if p.Leader == kafka.NoBroker || p.Leader == from {
		return
	}
	w.t.Logf("broker %d resigns from %v", from, id)
	q, entry := w.alteration(from, id)
	entry.LeaderRecoveryState = int8(record.Recovering)
	if succeeded(w.send(q)) {
		w.partitions[id].ends[from] = 0
	}
}

func (w *world) assignDirectory(id kafka.TopicPartition, _ *image.Partition) {
	dir := oneOf(w, append(directories(twoDisks, 0), record.LostDirectory())...)
	w.t.Logf("broker %d has %v in %x", twoDisks, id, dir)
	topic := kmsg.AssignReplicasToDirsRequestDirectoryTopic{TopicID: id.Topic,
		Partitions: []kmsg.AssignReplicasToDirsRequestDirectoryTopicPartition{
			{Partition: int32(id.Partition)}}}
	w.send(&kmsg.AssignReplicasToDirsRequest{BrokerID: twoDisks,
		BrokerEpoch: w.brokers[twoDisks].epoch,
		Directories: []kmsg.AssignReplicasToDirsRequestDirectory{
			{ID: dir, Topics: []kmsg.AssignReplicasToDirsRequestDirectoryTopic{topic}}}})
}

// fork continues a partition from metadata with an outdated ISR.
func (w *world) fork(id kafka.TopicPartition, p *image.Partition) {
	if len(p.Replicas) == 1 || w.live.image.BrokerCount() < brokerCount {
		return
	}
	r := p.Record(id.Topic, int(id.Partition))
	r.ISR = []kafka.BrokerID{oneOf(w, p.Replicas...)}
	r.LeaderEpoch++
	r.PartitionEpoch++
	lineage.DiscardISR(r, w.live.image, nil)
	w.act("fork", func(controller.View) []record.Record { return []record.Record{r} })
}

func (w *world) allocateProducerIDs() {
	id := w.anyBroker()
	r := w.send(&kmsg.AllocateProducerIDsRequest{BrokerID: int32(id),
		BrokerEpoch: w.brokers[id].epoch})
	if succeeded(r) {
		block := r.(*kmsg.AllocateProducerIDsResponse)
		w.require(block.ProducerIDStart >= w.nextProducerID, "no producer ID is allocated twice")
		w.nextProducerID = block.ProducerIDStart + int64(block.ProducerIDLen)
	}
}

func (w *world) registerController() {
	q := &kmsg.ControllerRegistrationRequest{ControllerID: oneOf[int32](w, 2, 5),
		IncarnationID: controller.RandomUUID(w.random)}
	for _, f := range controller.ClusterFeatures() {
		q.Features = append(q.Features, kmsg.ControllerRegistrationRequestFeature{Name: f.Name,
			MinSupportedVersion: f.Min, MaxSupportedVersion: f.Max})
	}
	w.send(oneOf[kmsg.Request](w, q, &kmsg.UnregisterControllerRequest{ControllerID: q.ControllerID}))
}
