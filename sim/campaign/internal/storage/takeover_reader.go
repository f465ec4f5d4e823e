package storage

import (
	"slices"

	"github.com/twmb/franz-go/pkg/kmsg"

	"odradek/core/kafka"
	"odradek/core/task"
	"odradek/sim/campaign/internal/clients"
	"odradek/sim/campaign/internal/harness"
	"odradek/sim/chance"
)

// reader is the client of the logs that Kafka has left. It reads them, and ends their transactions
// as kafka-transactions.sh abort does.
type reader struct {
	*harness.Actor
	shared *Takeover
}

func (r *reader) Finish(t *task.Task) {
	if k := r.shared.taken; k != nil && k.groups != nil {
		for _, g := range k.groups.all {
			r.awaitAssignment(t, g)
		}
	}
}

// Step sends one query about a log, or ends a transaction.
func (r *reader) Step(t *task.Task, op *chance.Stream) {
	if r.shared.taken == nil {
		return
	}
	if groups := op.Fork("groups"); r.shared.taken.groups != nil && groups.OneIn(2) {
		r.stepGroups(t, &groups)
		return
	}
	logs := r.shared.taken.logs
	l := logs[op.Below(uint64(len(logs)))]
	switch kind := op.Below(16); {
	case kind < 8:
		r.readLog(t, op, l, l.start+kafka.Offset(op.Below(uint64(l.end-l.start+1))))
	case kind < 10:
		r.endTransaction(t, op, l)
	case kind < 12:
		r.checkProducers(t, l)
	case kind < 13:
		r.checkEpochEnd(t, op, l)
	default:
		r.queryOffline(t, op)
	}
}

// fetchLog fetches one partition. It returns nil if the response is lost.
func (r *reader) fetchLog(t *task.Task, op *chance.Stream, name string, id kafka.TopicPartition,
	offset kafka.Offset) (*kmsg.FetchRequest, *kmsg.FetchResponseTopicPartition) {
	request := kmsg.NewPtrFetchRequest()
	request.SetVersion(harness.DrawVersion(op, clients.FetchVersionMin, clients.FetchVersionMax))
	request.MaxBytes, request.MaxWaitMillis, request.SessionEpoch = 50<<20, int32(op.Below(50)), -1
	request.IsolationLevel = int8(op.Below(2))
	k := &clients.Cursor{Topic: &harness.Topic{Name: name, ID: id.Topic},
		Partition: int32(id.Partition), Offset: offset}
	clients.AddFetch(request, k, clients.DrawPartitionBytes(op))
	reply, ok := harness.Request(t, r.Client.Leader(t, id), request)
	if !ok {
		return request, nil
	}
	part := clients.FetchResult(reply, k)
	if part == nil {
		r.Fail("the Fetch response omits %s-%d", name, id.Partition)
	}
	return request, part
}

// readLog fetches once from an offset and returns the next offset.
func (r *reader) readLog(t *task.Task, op *chance.Stream, l *kafkaLog,
	offset kafka.Offset) (next kafka.Offset) {
	request, part := r.fetchLog(t, op, l.topic, l.id, offset)
	if part == nil {
		return offset
	}
	if r.hasError(l, kafka.ErrorCode(part.ErrorCode), request) {
		return offset
	}
	got, err := r.Run.Reader.ReadAll(part.RecordBatches)
	if err != nil {
		r.Fail("%s-%d: cannot decode the fetched records: %v", l.topic, l.id.Partition, err)
		return offset
	}
	view := fetchResult{log: l, from: offset, next: got.Next(offset), batches: got.Batches,
		records: got.Records, committed: request.IsolationLevel == 1, part: part,
		healthy: r.Run.HealthySince > 0}
	if problem := view.check(); problem != "" {
		r.Fail("%s-%d, read from offset %d on: %s", l.topic, l.id.Partition, offset, problem)
	}
	return view.next
}

// hasError reports whether code is an error. It fails the run unless the error is a storage or
// leadership error and the faults have not yet ended.
func (r *reader) hasError(l *kafkaLog, code kafka.ErrorCode, request kmsg.Request) bool {
	switch code {
	case kafka.None:
		return false
	case kafka.ErrKafkaStorageError, kafka.ErrNotLeaderOrFollower, kafka.ErrLeaderNotAvailable:
		if r.Run.HealthySince == 0 {
			return true
		}
	}
	r.Fail("%s-%d: %s returned %v", l.topic, l.id.Partition,
		kmsg.NameForKey(request.Key()), code)
	return true
}

// readAllLogs reads all logs after healing, at both isolation levels.
func (r *reader) readAllLogs(t *task.Task, op *chance.Stream) {
	if r.shared.taken == nil {
		return
	}
	for _, l := range r.shared.taken.logs {
		r.checkOpenWarning(l)
		for offset := l.start; offset < l.end; {
			next := r.readLog(t, op, l, offset)
			if next == offset {
				break // no progress: the read is at the last stable offset, or has already failed the run
			}
			offset = next
		}
	}
	r.queryOffline(t, op)
	r.checkGroups(t, op)
	r.recoverLostBrokers(t, op)
}

// checkOpenWarning checks that the broker warns of open transactions, which block consumers.
func (r *reader) checkOpenWarning(l *kafkaLog) {
	if slices.ContainsFunc(l.transactions, func(x *transaction) bool { return x.state == isOpen }) &&
		!r.Run.Cluster.Brokers[0].HasNotice("topic "+l.topic+" has open transactions") {
		r.Fail("%s-%d has an open transaction, but no warning was logged", l.topic, l.id.Partition)
	}
}

// endTransaction ends an open transaction with its planned outcome, by sending WriteTxnMarkers. If
// the response is lost, a later call sends the marker again. Half of the producers bump their epoch
// per transaction (KIP-890).
func (r *reader) endTransaction(t *task.Task, op *chance.Stream, l *kafkaLog) {
	for _, x := range l.transactions {
		if x.state == hasEnded || op.OneIn(3) {
			continue
		}
		marker := kmsg.NewWriteTxnMarkersRequestMarker()
		marker.ProducerID, marker.ProducerEpoch = int64(x.producer), int16(x.epoch)
		marker.Committed, marker.CoordinatorEpoch = x.commits, 1
		topic := kmsg.NewWriteTxnMarkersRequestMarkerTopic()
		topic.Topic, topic.Partitions = l.topic, []int32{int32(l.id.Partition)}
		marker.Topics = append(marker.Topics, topic)
		request := kmsg.NewPtrWriteTxnMarkersRequest()
		request.SetVersion(harness.DrawVersion(op, 1, 2))
		if x.producer%2 == 0 {
			request.SetVersion(2)
			marker.TransactionVersion = 2
			marker.ProducerEpoch++
		}
		request.Markers = append(request.Markers, marker)
		x.state = mayHaveEnded
		reply, ok := harness.Request(t, r.Client.Leader(t, l.id), request)
		if !ok {
			return
		}
		code := kafka.ErrorCode(reply.Markers[0].Topics[0].Partitions[0].ErrorCode)
		if !r.hasError(l, code, request) {
			x.state, x.endedByClient = hasEnded, true
			r.World.Trace.Sometimes(harness.TransactionEnded, true)
		}
		return
	}
}

// checkProducers checks that DescribeProducers lists each open transaction.
func (r *reader) checkProducers(t *task.Task, l *kafkaLog) {
	request := kmsg.NewPtrDescribeProducersRequest()
	topic := kmsg.NewDescribeProducersRequestTopic()
	topic.Topic, topic.Partitions = l.topic, []int32{int32(l.id.Partition)}
	request.Topics = append(request.Topics, topic)
	reply, ok := harness.Request(t, r.Client.Leader(t, l.id), request)
	if !ok {
		return
	}
	part := &reply.Topics[0].Partitions[0]
	if r.hasError(l, kafka.ErrorCode(part.ErrorCode), request) {
		return
	}
	began := map[int64]int64{}
	for _, p := range part.ActiveProducers {
		began[p.ProducerID] = p.CurrentTxnStartOffset
	}
	for _, x := range l.transactions {
		if at, shown := began[int64(x.producer)]; x.state == isOpen && (!shown ||
			at != int64(x.first)) {
			r.Fail("%s-%d: producer %d has a transaction from offset %d on, and is shown with %d",
				l.topic, l.id.Partition, x.producer, x.first, at)
		}
	}
}

// checkEpochEnd checks that a leader epoch ends where the next begins.
func (r *reader) checkEpochEnd(t *task.Task, op *chance.Stream, l *kafkaLog) {
	epoch := int(op.Below(uint64(len(l.epochs))))
	if epoch+1 == len(l.epochs) || l.epochs[epoch+1] <= l.start {
		return
	}
	request := kmsg.NewPtrOffsetForLeaderEpochRequest()
	request.SetVersion(harness.DrawVersion(op, 2, 4))
	request.ReplicaID = -1
	topic := kmsg.NewOffsetForLeaderEpochRequestTopic()
	topic.Topic = l.topic
	one := kmsg.NewOffsetForLeaderEpochRequestTopicPartition()
	one.Partition, one.CurrentLeaderEpoch, one.LeaderEpoch = int32(l.id.Partition), -1, int32(epoch)
	topic.Partitions = append(topic.Partitions, one)
	request.Topics = append(request.Topics, topic)
	reply, ok := harness.Request(t, r.Client.Leader(t, l.id), request)
	if !ok {
		return
	}
	part := &reply.Topics[0].Partitions[0]
	if !r.hasError(l, kafka.ErrorCode(part.ErrorCode), request) &&
		kafka.Offset(part.EndOffset) != l.epochs[epoch+1] {
		r.Fail("%s-%d: leader epoch %d ended at offset %d, but the broker reports %d", l.topic,
			l.id.Partition, epoch, l.epochs[epoch+1], part.EndOffset)
	}
}

// queryOffline checks that an unusable log stays offline.
func (r *reader) queryOffline(t *task.Task, op *chance.Stream) {
	all := r.shared.taken.offline
	l := all[op.Below(uint64(len(all)))]
	_, part := r.fetchLog(t, op, offlineTopic, l.id, 0)
	if part != nil && part.ErrorCode == 0 {
		r.Fail("%s is served, though %s", l.dir(), l.reason)
	}
}
