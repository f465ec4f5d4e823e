package healer

import (
	"slices"

	"github.com/twmb/franz-go/pkg/kmsg"

	"odradek/controller/ledger"
	"odradek/core/kafka"
	"odradek/core/metadata/image"
	"odradek/core/metadata/record"
	"odradek/core/order"
	"odradek/core/placement"
	"odradek/core/protocol/healing"
	"odradek/core/protocol/healing/healingconfig"
)

// Amend appends to the records of a request's decision what they mean for healing, so that both are
// committed together. img is the basis of the decision. Amend may run on a worker thread.
func Amend(img *image.Image, request kmsg.Request, response kmsg.Response,
	records []record.Record) []record.Record {
	a := amendment{marks: marks{image: img}}
	for _, entry := range records { // first, because a restore replaces a topic under its ID
		a.follow(entry)
	}
	switch q := request.(type) {
	case *kmsg.AlterPartitionAssignmentsRequest:
		a.reassignments(q, response.(*kmsg.AlterPartitionAssignmentsResponse))
	case *kmsg.CreateTopicsRequest:
		manual := map[string]bool{}
		for i := range q.Topics {
			manual[q.Topics[i].Topic] = len(q.Topics[i].ReplicaAssignment) > 0
		}
		a.pinCreated(manual, records)
		a.recordFactors(q, records)
	case *kmsg.CreatePartitionsRequest:
		manual := map[string]bool{}
		for i := range q.Topics {
			manual[q.Topics[i].Topic] = len(q.Topics[i].Assignment) > 0
		}
		a.pinCreated(manual, records)
	}
	return slices.Concat(records, a.added, a.marks.records(), a.debts.records(img))
}

// amendment collects the additions to one decision.
type amendment struct {
	marks
	debts debtEdits
	added []record.Record
}

// follow deletes the state that a record makes obsolete.
func (a *amendment) follow(entry record.Record) {
	switch r := entry.(type) {
	case *record.RemoveTopicRecord:
		a.clear(r.TopicID)
		if ledger.FactorOf(a.image, r.TopicID) != ledger.Unrecorded {
			a.added = append(a.added, ledger.Unrecorded.Put(r.TopicID))
		}
	case *record.BrokerRegistrationChangeRecord:
		if r.Fenced == record.Clear {
			a.endAbsence(ledger.Place{Broker: r.BrokerID})
		}
	case *record.RegisterBrokerRecord:
		for _, place := range restoredDirs(a.image, r) {
			a.endAbsence(place)
		}
	case *record.UnregisterBrokerRecord: // a new node may reuse the ID
		a.endExclusion(healingconfig.ExcludedBrokers, r.BrokerID)
		a.endExclusion(healingconfig.DrainedBrokers, r.BrokerID)
		a.debts.endClaims(r.BrokerID)
	}
}

func (a *amendment) endAbsence(place ledger.Place) {
	if absenceOf(ledger.Absences(a.image), place).Elapsed > 0 {
		a.added = append(a.added, ledger.DeleteAbsence(place))
	}
}

func (a *amendment) endExclusion(setting string, id kafka.BrokerID) {
	list, _ := a.image.Config(image.ClusterResource()).Get(setting)
	excluded := healingconfig.ParseBrokers(list)
	if !slices.Contains(excluded, id) {
		return
	}
	var value *string
	if rest := order.Without(excluded, id); len(rest) > 0 {
		value = new(joinIDs(rest, ","))
	}
	a.added = append(a.added, clusterSetting(setting, value))
}

// pinCreated pins the new partitions of the topics that have a manual assignment.
func (a *amendment) pinCreated(manual map[string]bool, records []record.Record) {
	created := map[kafka.TopicID]string{}
	for _, entry := range records {
		switch r := entry.(type) {
		case *record.TopicRecord:
			created[r.TopicID] = r.Name
		case *record.PartitionRecord:
			name := created[r.TopicID]
			if topic := a.image.TopicByID(r.TopicID); topic != nil {
				name = topic.Name
			}
			if manual[name] {
				a.of(r.TopicID).pinned.Add(r.PartitionID)
			}
		}
	}
}

// reassignments relies on the response having the order of the request.
func (a *amendment) reassignments(q *kmsg.AlterPartitionAssignmentsRequest,
	r *kmsg.AlterPartitionAssignmentsResponse) {
	if r.ErrorCode != 0 {
		return
	}
	if healing.IsUnpin(q) {
		healing.WriteUnpinned(r, a.unpin(q))
	}
	planned := healing.IsPlanned(q)
	for i, requested := range q.Topics {
		for j, p := range requested.Partitions {
			if r.Topics[i].Partitions[j].ErrorCode != 0 {
				continue
			}
			id := kafka.TopicPartition{Topic: a.image.Topic(requested.Topic).ID,
				Partition: kafka.Partition(p.Partition)}
			a.reassigned(id, p.Replicas, planned)
			a.debts.endDebt(id)
			if planned {
				a.noteAdditions(id, p.Replicas)
				a.noteShrinking(id, p.Replicas)
			}
		}
	}
}

// noteAdditions ends the claims of the brokers that a client's plan fills. The plan does not know
// the debts, so returns would give those brokers more than their share.
func (a *amendment) noteAdditions(id kafka.TopicPartition, target []int32) {
	for _, replica := range target {
		if broker := kafka.BrokerID(replica); !slices.Contains(a.image.Partition(id).Replicas, broker) {
			a.debts.endClaims(broker)
		}
	}
}

// reassigned gives a partition to the operator. target is nil for a cancellation.
func (a *amendment) reassigned(id kafka.TopicPartition, target []int32, planned bool) {
	m, owned := ledger.MoveOf(a.image, id)
	if owned {
		a.added = append(a.added, ledger.DeleteMove(id))
	}
	if planned {
		return
	}
	marks := a.of(id.Topic)
	marks.pinned.Add(id.Partition)
	keepsSource := target == nil || slices.Contains(target, int32(m.Source))
	if owned && m.IsRunning(a.image) && keepsSource && a.isReplacement(m) {
		marks.cancelled.Add(id.Partition)
	}
}

// isReplacement reports whether a running move has started as a replacement, or has become one.
func (a *amendment) isReplacement(m ledger.Move) bool {
	source := a.image.Broker(m.Source)
	dir := a.image.Partition(m.Partition).Directory(m.Source)
	isAvailable := source != nil && source.Active() && source.HasOnlineDir(dir)
	return m.Reason == placement.ForReplication || !isAvailable
}

func (a *amendment) unpin(q *kmsg.AlterPartitionAssignmentsRequest) (count int) {
	if len(q.Topics) == 0 {
		for topic := range a.image.Topics() {
			count += a.clear(topic.ID)
		}
	}
	for _, requested := range q.Topics {
		if topic := a.image.Topic(requested.Topic); topic != nil {
			count += a.clear(topic.ID)
		}
	}
	return count
}
