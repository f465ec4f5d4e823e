package outputs

import (
	"slices"

	"github.com/twmb/franz-go/pkg/kmsg"

	"odradek/core/batch"
	grouprecord "odradek/core/coordinator/group/record"
	sharerecord "odradek/core/coordinator/sharestate/record"
	txnrecord "odradek/core/coordinator/txn/record"
	"odradek/core/kafka"
	"odradek/core/metadata/image"
	"odradek/core/metadata/record"
	"odradek/core/sharepartition"
)

// row states what a message reveals. The response is nil if the message is a request.
type row func(o *output, q kmsg.Request, r kmsg.Response)

// responses and requests have the rows by API key.
var responses, requests = map[int16]row{}, map[int16]row{}

func onResponse[Q kmsg.Request, R kmsg.Response](check func(*output, Q, R)) {
	var none Q
	responses[none.Key()] = func(o *output, q kmsg.Request, r kmsg.Response) {
		check(o, q.(Q), r.(R))
	}
}

func onRequest[Q kmsg.Request](check func(*output, Q)) {
	var none Q
	requests[none.Key()] = func(o *output, q kmsg.Request, _ kmsg.Response) { check(o, q.(Q)) }
}

func init() {
	onResponse(produce)

	onResponse(offsetCommit)
	onResponse(txnOffsetCommit)
	onResponse(offsetFetch)
	onResponse(offsetDelete)
	onResponse(deleteGroups)
	onResponse(syncGroup)
	onResponse(consumerGroupHeartbeat)
	onResponse(shareGroupHeartbeat)
	onResponse(streamsGroupHeartbeat)

	onResponse(initProducerID)
	onResponse(addPartitionsToTxn)
	onResponse(addOffsetsToTxn)
	onResponse(endTxn)
	onRequest(sendMarkers)
	onResponse(writeTxnMarkers)

	onRequest(sendInitializeShareState)
	onResponse(writeShareState)
	onResponse(shareAcknowledge)
	onResponse(shareFetch)

	onResponse(createTopics)
	onResponse(deleteTopics)
	onResponse(createPartitions)
	onResponse(incrementalAlterConfigs)
	onResponse(alterPartition)
	onResponse(allocateProducerIDs)
	onResponse(brokerRegistration)
	onResponse(brokerHeartbeat)

	onRequest(sendVote)
	onResponse(vote)
	onRequest(sendBeginQuorumEpoch)
}

// revealedByAppend states what a batch reveals about the logs of other state machines.
func revealedByAppend(o *output, b batch.Batch, entries []*entry) {
	if m, kind, ok := batch.ReadEnd(b); ok {
		o.revealsDecision(b.ProducerID(), b.ProducerEpoch(), kind == batch.Commit, m.CoordinatorEpoch)
	}
	if o.to.topic != kafka.TransactionStateTopic && o.to.topic != kafka.ShareGroupStateTopic {
		return
	}
	for _, e := range entries {
		switch r := e.decoded().(type) {
		case *txnrecord.Transaction:
			if v := r.Value; v != nil && isComplete(v.State) {
				reveals(o, func(a *appended) bool { return a.marks(v.ProducerID, v.Epoch) })
			}
		case *sharerecord.Snapshot:
			if r.Value != nil && r.Value.LeaderEpoch == 0 && len(r.Value.Ranges) == 0 {
				o.revealsStateEpoch(r.Key.Group, r.Value.StateEpoch) // it may be an initialization
			}
		}
	}
}

// isOf reports whether a batch belongs to the partition that a response names by name or topic ID.
func (a *appended) isOf(o *output, name string, id kafka.TopicID, partition int32) bool {
	if topic := o.metadata.Topic(name); topic != nil {
		id = topic.ID
	}
	return a.ledger.id == kafka.TopicPartition{Topic: id, Partition: kafka.Partition(partition)}
}

func (a *appended) marks(producer kafka.ProducerID, epoch kafka.ProducerEpoch) bool {
	return a.isMarker && a.producer == producer && a.producerEpoch == epoch
}

func produce(o *output, _ *kmsg.ProduceRequest, r *kmsg.ProduceResponse) {
	for _, t := range r.Topics {
		for _, p := range t.Partitions {
			reveals(o, func(a *appended) bool {
				return a.offset == kafka.Offset(p.BaseOffset) && a.isOf(o, t.Topic, t.TopicID, p.Partition)
			})
		}
	}
}

// Groups.

// revealsOffset takes kafka.NoOffset for a deletion.
func (o *output) revealsOffset(group, name string, id kafka.TopicID, partition int32,
	offset int64) {
	if topic := o.metadata.TopicByID(id); topic != nil {
		name = topic.Name
	}
	reveals(o, func(c *grouprecord.OffsetCommit) bool {
		stored := kafka.NoOffset
		if c.Value != nil {
			stored = c.Value.Offset
		}
		return c.Group == group && c.Topic == name && c.Partition == kafka.Partition(partition) &&
			stored == kafka.Offset(offset)
	})
}

func offsetCommit(o *output, q *kmsg.OffsetCommitRequest, _ *kmsg.OffsetCommitResponse) {
	for _, t := range q.Topics {
		for _, p := range t.Partitions {
			o.revealsOffset(q.Group, t.Topic, t.TopicID, p.Partition, p.Offset)
		}
	}
}

func txnOffsetCommit(o *output, q *kmsg.TxnOffsetCommitRequest, _ *kmsg.TxnOffsetCommitResponse) {
	for _, t := range q.Topics {
		for _, p := range t.Partitions {
			o.revealsOffset(q.Group, t.Topic, kafka.TopicID{}, p.Partition, p.Offset)
		}
	}
}

func offsetFetch(o *output, q *kmsg.OffsetFetchRequest, r *kmsg.OffsetFetchResponse) {
	for _, t := range r.Topics {
		for _, p := range t.Partitions {
			if p.Offset >= 0 {
				o.revealsOffset(q.Group, t.Topic, kafka.TopicID{}, p.Partition, p.Offset)
			}
		}
	}
	for _, g := range r.Groups {
		for _, t := range g.Topics {
			for _, p := range t.Partitions {
				if p.Offset >= 0 {
					o.revealsOffset(g.Group, t.Topic, t.TopicID, p.Partition, p.Offset)
				}
			}
		}
	}
}

func offsetDelete(o *output, q *kmsg.OffsetDeleteRequest, _ *kmsg.OffsetDeleteResponse) {
	for _, t := range q.Topics {
		for _, p := range t.Partitions {
			o.revealsOffset(q.Group, t.Topic, kafka.TopicID{}, p.Partition, int64(kafka.NoOffset))
		}
	}
}

func deleteGroups(o *output, q *kmsg.DeleteGroupsRequest, _ *kmsg.DeleteGroupsResponse) {
	for _, id := range q.Groups {
		reveals(o, func(g *grouprecord.GroupMetadata) bool { return g.Group == id && g.Value == nil })
		reveals(o, func(g *grouprecord.ConsumerGroupMetadata) bool {
			return g.GroupID == id && g.Value == nil
		})
	}
}

func syncGroup(o *output, q *kmsg.SyncGroupRequest, _ *kmsg.SyncGroupResponse) {
	reveals(o, func(g *grouprecord.GroupMetadata) bool {
		return g.Group == q.Group && g.Value != nil &&
			g.Value.Generation == kafka.Generation(q.Generation)
	})
}

// memberIn returns the member of a heartbeat, whose ID the coordinator may have chosen.
func memberIn(requested string, assigned *string) string {
	if assigned != nil {
		return *assigned
	}
	return requested
}

func consumerGroupHeartbeat(o *output, q *kmsg.ConsumerGroupHeartbeatRequest,
	r *kmsg.ConsumerGroupHeartbeatResponse) {
	reveals(o, func(m *grouprecord.ConsumerGroupCurrentMemberAssignment) bool {
		return m.GroupID == q.Group && m.MemberID == memberIn(q.MemberID, r.MemberID) &&
			m.Value != nil && m.Value.MemberEpoch == kafka.MemberEpoch(r.MemberEpoch)
	})
}

func shareGroupHeartbeat(o *output, q *kmsg.ShareGroupHeartbeatRequest,
	r *kmsg.ShareGroupHeartbeatResponse) {
	reveals(o, func(m *grouprecord.ShareGroupCurrentMemberAssignment) bool {
		return m.GroupID == q.GroupID && m.MemberID == q.MemberID &&
			m.Value != nil && m.Value.MemberEpoch == kafka.MemberEpoch(r.MemberEpoch)
	})
}

func streamsGroupHeartbeat(o *output, q *kmsg.StreamsGroupHeartbeatRequest,
	r *kmsg.StreamsGroupHeartbeatResponse) {
	reveals(o, func(m *grouprecord.StreamsGroupCurrentMemberAssignment) bool {
		return m.GroupID == q.Group && m.MemberID == q.MemberID &&
			m.Value != nil && m.Value.MemberEpoch == kafka.MemberEpoch(r.MemberEpoch)
	})
}

// Transactions.

func (o *output) revealsTransaction(id string, matches func(*txnrecord.Value) bool) {
	reveals(o, func(t *txnrecord.Transaction) bool {
		return t.ID == id && t.Value != nil && matches(t.Value)
	})
}

func initProducerID(o *output, q *kmsg.InitProducerIDRequest, r *kmsg.InitProducerIDResponse) {
	producer, epoch := kafka.ProducerID(r.ProducerID), kafka.ProducerEpoch(r.ProducerEpoch)
	o.revealsMetadata(func(img *image.Image) bool { return img.NextProducerID() > producer })
	if q.TransactionalID != nil {
		o.revealsTransaction(*q.TransactionalID, func(v *txnrecord.Value) bool {
			return v.ProducerID == producer && v.Epoch == epoch
		})
	}
}

func addPartitionsToTxn(o *output, q *kmsg.AddPartitionsToTxnRequest,
	_ *kmsg.AddPartitionsToTxnResponse) {
	added := func(id, topic string, partitions []int32) {
		for _, p := range partitions {
			o.revealsTransaction(id, func(v *txnrecord.Value) bool {
				return v.State == txnrecord.Ongoing && slices.Contains(v.Partitions,
					txnrecord.Partition{Topic: topic, Partition: kafka.Partition(p)})
			})
		}
	}
	for _, t := range q.Topics {
		added(q.TransactionalID, t.Topic, t.Partitions)
	}
	for _, one := range q.Transactions {
		for _, t := range one.Topics {
			added(one.TransactionalID, t.Topic, t.Partitions)
		}
	}
}

func addOffsetsToTxn(o *output, q *kmsg.AddOffsetsToTxnRequest, _ *kmsg.AddOffsetsToTxnResponse) {
	o.revealsTransaction(q.TransactionalID, func(v *txnrecord.Value) bool {
		return v.State == txnrecord.Ongoing && slices.ContainsFunc(v.Partitions,
			func(p txnrecord.Partition) bool { return p.Topic == kafka.ConsumerOffsetsTopic })
	})
}

func isComplete(s txnrecord.State) bool {
	return s == txnrecord.CompleteCommit || s == txnrecord.CompleteAbort
}

func isDecided(s txnrecord.State, commit bool) bool {
	if commit {
		return s == txnrecord.PrepareCommit || s == txnrecord.CompleteCommit
	}
	return s == txnrecord.PrepareAbort || s == txnrecord.CompleteAbort
}

func endTxn(o *output, q *kmsg.EndTxnRequest, r *kmsg.EndTxnResponse) {
	o.revealsTransaction(q.TransactionalID, func(v *txnrecord.Value) bool {
		return isDecided(v.State, q.Commit) && (q.Version < 5 || int16(v.Epoch) != q.ProducerEpoch)
	})
}

// revealsDecision is for a marker. It cannot depend on a later coordinator's record.
func (o *output) revealsDecision(producer kafka.ProducerID, epoch kafka.ProducerEpoch, commit bool,
	coordinatorEpoch kafka.LeaderEpoch) {
	o.revealsEntry(func(e *entry) bool {
		t, ok := e.decoded().(*txnrecord.Transaction)
		return ok && t.Value != nil && t.Value.ProducerID == producer && t.Value.Epoch == epoch &&
			isDecided(t.Value.State, commit) && e.epoch <= coordinatorEpoch
	})
}

func sendMarkers(o *output, q *kmsg.WriteTxnMarkersRequest) {
	for _, m := range q.Markers {
		o.revealsDecision(kafka.ProducerID(m.ProducerID), kafka.ProducerEpoch(m.ProducerEpoch),
			m.Committed, kafka.LeaderEpoch(m.CoordinatorEpoch))
	}
}

func writeTxnMarkers(o *output, q *kmsg.WriteTxnMarkersRequest, _ *kmsg.WriteTxnMarkersResponse) {
	for _, m := range q.Markers {
		for _, t := range m.Topics {
			for _, p := range t.Partitions {
				reveals(o, func(a *appended) bool {
					return a.marks(kafka.ProducerID(m.ProducerID), kafka.ProducerEpoch(m.ProducerEpoch)) &&
						a.isOf(o, t.Topic, kafka.TopicID{}, p)
				})
			}
		}
	}
}

// Share partitions.

// revealsStateEpoch is for the creation or reset of share state, which takes the group's epoch.
func (o *output) revealsStateEpoch(group string, epoch int32) {
	reveals(o, func(g *grouprecord.ShareGroupMetadata) bool {
		return g.GroupID == group && g.Value != nil && g.Value.Epoch >= kafka.MemberEpoch(epoch)
	})
}

func sendInitializeShareState(o *output, q *kmsg.InitializeShareGroupStateRequest) {
	for _, t := range q.Topics {
		for _, p := range t.Partitions {
			o.revealsStateEpoch(q.GroupID, p.StateEpoch)
		}
	}
}

func shareKey(group string, topic kafka.TopicID, partition int32) sharerecord.Key {
	return sharerecord.Key{Group: group,
		Partition: kafka.TopicPartition{Topic: topic, Partition: kafka.Partition(partition)}}
}

func writeShareState(o *output, q *kmsg.WriteShareGroupStateRequest,
	r *kmsg.WriteShareGroupStateResponse) {
	if len(r.Topics) == 0 {
		return // as in Kafka, a malformed request gets an empty response
	}
	for _, t := range q.Topics {
		for _, p := range t.Partitions {
			of := shareKey(q.GroupID, t.TopicID, p.Partition)
			if p.StartOffset > 0 {
				o.revealsShareState(of, kafka.Offset(p.StartOffset-1))
			}
			for _, b := range p.StateBatches {
				o.revealsShareState(of, kafka.Offset(b.LastOffset))
			}
		}
	}
}

// revealsAcknowledgement is for the first record of an acknowledged batch. A renewal is not stored,
// and a leader ignores the acknowledgement of a deleted record.
func (o *output) revealsAcknowledgement(of sharerecord.Key, first int64, types []int8) {
	r := replicaOf(o.node, of.Partition)
	if r != nil && kafka.Offset(first) >= r.Log.LogStartOffset() && len(types) > 0 &&
		types[0] != sharepartition.Renew {
		o.revealsShareState(of, kafka.Offset(first))
	}
}

func shareAcknowledge(o *output, q *kmsg.ShareAcknowledgeRequest,
	_ *kmsg.ShareAcknowledgeResponse) {
	for _, t := range q.Topics {
		for _, p := range t.Partitions {
			for _, b := range p.AcknowledgementBatches {
				of := shareKey(*q.GroupID, t.TopicID, p.Partition)
				o.revealsAcknowledgement(of, b.FirstOffset, b.AcknowledgeTypes)
			}
		}
	}
}

func shareFetch(o *output, q *kmsg.ShareFetchRequest, _ *kmsg.ShareFetchResponse) {
	for _, t := range q.Topics {
		for _, p := range t.Partitions {
			for _, b := range p.AcknowledgementBatches {
				of := shareKey(*q.GroupID, t.TopicID, p.Partition)
				o.revealsAcknowledgement(of, b.FirstOffset, b.AcknowledgeTypes)
			}
		}
	}
}

// The controller.

func createTopics(o *output, q *kmsg.CreateTopicsRequest, r *kmsg.CreateTopicsResponse) {
	for _, t := range r.Topics {
		o.revealsMetadata(func(img *image.Image) bool {
			return !q.ValidateOnly && img.Topic(t.Topic) != nil
		})
	}
}

func deleteTopics(o *output, _ *kmsg.DeleteTopicsRequest, r *kmsg.DeleteTopicsResponse) {
	for _, t := range r.Topics {
		o.revealsMetadata(func(img *image.Image) bool {
			return t.Topic != nil && img.Topic(*t.Topic) == nil
		})
	}
}

func createPartitions(o *output, q *kmsg.CreatePartitionsRequest,
	_ *kmsg.CreatePartitionsResponse) {
	for _, t := range q.Topics {
		o.revealsMetadata(func(img *image.Image) bool {
			topic := img.Topic(t.Topic)
			return !q.ValidateOnly && topic != nil && topic.PartitionCount() >= int(t.Count)
		})
	}
}

func incrementalAlterConfigs(o *output, q *kmsg.IncrementalAlterConfigsRequest,
	_ *kmsg.IncrementalAlterConfigsResponse) {
	for _, one := range q.Resources {
		resource := image.Resource{Type: record.ResourceType(one.ResourceType), Name: one.ResourceName}
		for _, c := range one.Configs {
			if q.ValidateOnly || c.Op != kmsg.IncrementalAlterConfigOpSet || c.Value == nil {
				continue
			}
			o.revealsMetadata(func(img *image.Image) bool {
				value, ok := img.Config(resource).Get(c.Name)
				return ok && value == *c.Value
			})
		}
	}
}

func alterPartition(o *output, _ *kmsg.AlterPartitionRequest, r *kmsg.AlterPartitionResponse) {
	for _, t := range r.Topics {
		for _, p := range t.Partitions {
			id := kafka.TopicPartition{Topic: t.TopidID, Partition: kafka.Partition(p.Partition)}
			o.revealsMetadata(func(img *image.Image) bool {
				state := img.Partition(id)
				return state != nil && state.PartitionEpoch >= kafka.PartitionEpoch(p.PartitionEpoch)
			})
		}
	}
}

func allocateProducerIDs(o *output, _ *kmsg.AllocateProducerIDsRequest,
	r *kmsg.AllocateProducerIDsResponse) {
	o.revealsMetadata(func(img *image.Image) bool {
		return img.NextProducerID() > kafka.ProducerID(r.ProducerIDStart)
	})
}

func brokerRegistration(o *output, q *kmsg.BrokerRegistrationRequest,
	r *kmsg.BrokerRegistrationResponse) {
	o.revealsMetadata(func(img *image.Image) bool {
		b := img.Broker(kafka.BrokerID(q.BrokerID))
		return b != nil && b.Epoch == kafka.BrokerEpoch(r.BrokerEpoch)
	})
}

func brokerHeartbeat(o *output, q *kmsg.BrokerHeartbeatRequest, r *kmsg.BrokerHeartbeatResponse) {
	o.revealsMetadata(func(img *image.Image) bool {
		b := img.Broker(kafka.BrokerID(q.BrokerID))
		return b != nil && b.Fenced == r.IsFenced
	})
}

// Elections.

func sendVote(o *output, q *kmsg.VoteRequest) {
	for _, t := range q.Topics {
		for _, p := range t.Partitions {
			if !p.PreVote {
				o.revealsElection(p.CandidateEpoch, p.CandidateID)
			}
		}
	}
}

func vote(o *output, q *kmsg.VoteRequest, r *kmsg.VoteResponse) {
	for _, t := range r.Topics {
		if len(t.Partitions) == 1 && t.Partitions[0].VoteGranted {
			sendVote(o, q)
		}
	}
}

func sendBeginQuorumEpoch(o *output, q *kmsg.BeginQuorumEpochRequest) {
	for _, t := range q.Topics {
		for _, p := range t.Partitions {
			o.revealsElection(p.LeaderEpoch, int32(kafka.NoBroker))
		}
	}
}
