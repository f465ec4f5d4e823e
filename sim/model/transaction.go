package model

import (
	"cmp"
	"math"
	"slices"
	"strings"
	"unicode/utf16"

	"odradek/core/kafka"
	"odradek/core/order"
)

// Transaction is a transactional ID with its producer and the state of the current or last
// transaction:
//
//	Empty ----> Ongoing --> PrepareCommit --> CompleteCommit --> Ongoing
//	                    \-> PrepareAbort ---> CompleteAbort ---> Ongoing
//
// In the two Prepare states the outcome is decided. The transaction completes at an unknown time,
// once each partition has a transaction marker. The model completes it when a response shows that
// the broker has done so.
//
// Epoch exhaustion is not modelled, because no client runs that many transactions.
type Transaction struct {
	ID string
	// Producer is the producer ID, or unknownProducer until the client observes it.
	Producer int64
	// Epoch is the producer epoch. LastEpoch is the previous one if the producer requested the bump
	// itself, and otherwise -1.
	Epoch, LastEpoch int16
	// Raised is set if the last commit or abort bumped the epoch.
	Raised        bool
	State         TransactionState
	TimeoutMillis int32
	// Partitions holds the sorted partitions that get a marker, including those of __consumer_offsets.
	Partitions []TopicPartition
	// Last holds the partitions of the last completed transaction. Meanwhile is set if that
	// transaction completed during the current request.
	Last      []TopicPartition
	Meanwhile bool
	// Owed holds the partitions that get their marker during the current request. Some of that
	// request's writes may precede the marker.
	Owed []TopicPartition
	// Committed holds the __consumer_offsets partitions to which the transaction has committed
	// offsets, and which have no marker yet. CommittedEpoch is the producer epoch of those commits.
	Committed      []TopicPartition
	CommittedEpoch int16
	// BegunFrom and BegunUntil bound the broker's clock at the start of the transaction. They are -1
	// if none has started.
	BegunFrom, BegunUntil kafka.Timestamp
	// Until is the earliest monotonic time at which the transaction can time out. A jump of the
	// broker's wall clock can make it time out sooner, so Clock holds the highest wall-clock reading
	// since the transaction began.
	Until kafka.Instant
	Clock kafka.Timestamp
	// UsedWall is a lower bound on the broker's clock when the ID was last used.
	UsedWall kafka.Timestamp
}

// TransactionState is Kafka's name for a transaction state.
type TransactionState string

// The states of a transaction.
const (
	NoTransaction  TransactionState = "Empty"
	Ongoing        TransactionState = "Ongoing"
	PrepareCommit  TransactionState = "PrepareCommit"
	PrepareAbort   TransactionState = "PrepareAbort"
	CompleteCommit TransactionState = "CompleteCommit"
	CompleteAbort  TransactionState = "CompleteAbort"
)

// unknownProducer stands for a producer ID whose InitProducerId response was lost.
const unknownProducer = -2

// TopicPartition names a partition.
type TopicPartition struct {
	Topic     string
	Partition int32
}

// transaction returns the state of a transactional ID, or nil.
func (k *Kafka) transaction(id string) *Transaction {
	for _, t := range k.Transactions {
		if t.ID == id {
			return t
		}
	}
	return nil
}

// prepared reports whether a transaction is decided but not complete. t may be nil.
func (t *Transaction) prepared() bool {
	return t != nil && (t.State == PrepareCommit || t.State == PrepareAbort)
}

// has reports whether the transaction writes to a partition.
func (t *Transaction) has(p TopicPartition) bool { return slices.Contains(t.Partitions, p) }

// begin adds partitions to the transaction, starting one if none is open.
func (t *Transaction) begin(x *Exchange, partitions []TopicPartition) {
	if t.State != Ongoing {
		t.State, t.Partitions, t.Committed = Ongoing, nil, nil
		t.BegunFrom, t.BegunUntil = x.WallFrom, x.WallUntil
		t.Until, t.Clock = after(x.Called, t.TimeoutMillis), x.WallUntil
	}
	for _, p := range partitions {
		if !t.has(p) {
			t.Partitions = append(t.Partitions, p)
		}
	}
	order.Sort(t.Partitions, func(a, b TopicPartition) int {
		return cmp.Or(strings.Compare(a.Topic, b.Topic), cmp.Compare(a.Partition, b.Partition))
	})
	t.UsedWall = x.WallFrom
}

// decide prepares a commit or abort and queues its markers. If raised is set, it bumps the epoch.
func (k *Kafka) decide(x *Exchange, t *Transaction, commit, raised bool) {
	if t.State != Ongoing {
		t.Partitions, t.Committed = nil, nil
		t.BegunFrom, t.BegunUntil = x.WallFrom, x.WallUntil
	}
	t.State, t.UsedWall = PrepareAbort, x.WallFrom
	if commit {
		t.State = PrepareCommit
	}
	if t.Raised = raised; raised {
		t.LastEpoch = t.Epoch
		t.Epoch++
	}
	for _, p := range t.Partitions {
		if at := k.topic(p.Topic).partition(p.Partition); at != nil {
			at.Log.Ending = append(at.Log.Ending, End{Transaction: t.ID, Producer: t.Producer,
				Epoch: t.Epoch, Commit: commit, CoordinatorEpoch: -1, After: x.WallFrom})
		}
	}
}

// fence aborts an open transaction with a bumped epoch that no client receives.
func (k *Kafka) fence(x *Exchange, t *Transaction) {
	k.decide(x, t, false, true)
	t.LastEpoch = -1
}

// complete writes a prepared transaction's markers and completes it.
func (k *Kafka) complete(t *Transaction) {
	for _, p := range t.Partitions {
		k.applyMarker(t, p)
	}
	t.State, t.Partitions, t.Last = ended(t.State == PrepareCommit), nil, t.Partitions
}

// completeMeanwhile completes a transaction during the current request. The __consumer_offsets
// partitions get their markers at once. The other partitions are added to t.Owed and get theirs at
// the end of the request, whose own writes may precede the markers.
func (k *Kafka) completeMeanwhile(t *Transaction) {
	for _, p := range t.Partitions {
		if p.Topic == kafka.ConsumerOffsetsTopic {
			k.applyMarker(t, p)
			continue
		}
		t.Owed = append(t.Owed, p)
	}
	t.State, t.Partitions, t.Last = ended(t.State == PrepareCommit), nil, t.Partitions
}

// markerWritten reports whether an observed Produce error proves that the producer's open
// transaction has ended in a partition. If so, it writes the marker to the model's log. The marker
// may still be above the high watermark.
func (k *Kafka) markerWritten(t *Transaction, p TopicPartition, seen kafka.ErrorCode) bool {
	if t == nil || !(t.prepared() && t.has(p)) && !slices.Contains(t.Owed, p) {
		return false
	}
	switch seen {
	case kafka.ErrInvalidProducerEpoch, kafka.ErrInvalidTxnState, kafka.ErrTransactionAbortable,
		kafka.ErrConcurrentTransactions, kafka.ErrNotEnoughReplicas:
		k.topic(p.Topic).partition(p.Partition).Log.writeMarkerOf(t.ID)
		return true
	}
	return false
}

// applyMarker writes a transaction's marker to one partition and makes it visible.
func (k *Kafka) applyMarker(t *Transaction, p TopicPartition) {
	if at := k.topic(p.Topic).partition(p.Partition); at != nil {
		at.Log.writeMarkerOf(t.ID)
		if one := at.Log.producer(kafka.ProducerID(t.Producer)); one != nil && one.Marker != nil {
			at.Log.HighWatermark = max(at.Log.HighWatermark, one.Marker.Last()+1)
		}
	}
	if !slices.Contains(t.Committed, p) {
		return
	}
	t.Committed = slices.DeleteFunc(t.Committed, func(c TopicPartition) bool { return c == p })
	for _, g := range k.Groups {
		if k.offsetsPartition(g.Name) == p {
			g.endCommits(t.ID, t.State == PrepareCommit)
		}
	}
}

// ended returns the state of a completed transaction.
func ended(commit bool) TransactionState {
	if commit {
		return CompleteCommit
	}
	return CompleteAbort
}

// stillCompleting reports whether a request fails with CONCURRENT_TRANSACTIONS because the last
// transaction is still completing. Any other observed result proves that the transaction has
// completed, so the model completes it. An unanswered request is assumed to fail with that error,
// because the checker also tries applying it after the transaction has completed.
func (k *Kafka) stillCompleting(t *Transaction, responded bool, seen kafka.ErrorCode) bool {
	if !t.prepared() {
		return false
	}
	if !responded || seen == kafka.ErrConcurrentTransactions {
		return true
	}
	k.completeMeanwhile(t)
	return false
}

// offsetsPartition returns a group's partition of __consumer_offsets. Source: Kafka,
// GroupMetadataManager.partitionFor; Java's String.hashCode.
func (k *Kafka) offsetsPartition(group string) TopicPartition {
	hash := int32(0) // overflow is intended
	for _, unit := range utf16.Encode([]rune(group)) {
		hash = 31*hash + int32(unit)
	}
	number := max(int64(hash), -int64(hash)) % k.Setting("offsets.topic.num.partitions")
	if hash == math.MinInt32 {
		number = 0
	}
	return TopicPartition{kafka.ConsumerOffsetsTopic, int32(number)}
}

// isLoading reports whether seen is a coordinator error, such as COORDINATOR_LOAD_IN_PROGRESS, that
// the model accepts. It accepts such errors only until the transactional ID is initialized.
func (k *Kafka) isLoading(id string, seen kafka.ErrorCode) bool {
	return isCoordinatorError(int16(seen)) && k.transaction(id) == nil
}

// legacyFencingCode maps PRODUCER_FENCED to INVALID_PRODUCER_EPOCH for old request versions.
func legacyFencingCode(code kafka.ErrorCode, old bool) kafka.ErrorCode {
	if old && code == kafka.ErrProducerFenced {
		return kafka.ErrInvalidProducerEpoch
	}
	return code
}

// validateProducer checks that a request has the current producer ID and epoch. t may be nil.
func (t *Transaction) validateProducer(producer int64, epoch int16) kafka.ErrorCode {
	switch {
	case t == nil || t.Producer != producer:
		return kafka.ErrInvalidProducerIDMapping
	case t.Epoch != epoch:
		return kafka.ErrProducerFenced
	}
	return kafka.None
}
