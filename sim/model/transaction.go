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

// Transaction is a transactional id with the producer that has it, and the state of the producer's
// present or last transaction:
//
//	Empty ----> Ongoing --> PrepareCommit --> CompleteCommit --> Ongoing
//	                    \-> PrepareAbort ---> CompleteAbort ---> Ongoing
//
// A prepared one is decided: each of its partitions gets an end marker, at a time that nobody is
// told, and then it is complete. The model has that happen when an answer shows it.
//
// No client of the model begins so many transactions that the epochs of a producer id are used up.
type Transaction struct {
	ID string
	// Producer is the producer id, unknownProducer as long as the client has not been told.
	Producer int64
	// Epoch is the producer's. LastEpoch is the one before if the producer itself asked for this
	// one, and else -1.
	Epoch, LastEpoch int16
	// Raised is set if the last end has raised the epoch.
	Raised        bool
	State         TransactionState
	TimeoutMillis int32
	// Partitions are those that get an end marker, in order. Those of __consumer_offsets are among
	// them.
	Partitions []TopicPartition
	// Last are those of the last transaction, once that is complete. Meanwhile is set while a request
	// is answered during which it came to that.
	Last      []TopicPartition
	Meanwhile bool
	// Owed are partitions that get their end marker while a request is answered: some of what that
	// writes may be before the marker.
	Owed []TopicPartition
	// Committed are the partitions of __consumer_offsets where it has committed offsets, under
	// CommittedEpoch, and where its end is not told yet.
	Committed      []TopicPartition
	CommittedEpoch int16
	// BegunFrom and BegunUntil are what the broker's clock may have said when it began, -1 if none
	// has.
	BegunFrom, BegunUntil kafka.Timestamp
	// Until is the first moment at which its time may be over. It may be so earlier if the broker's
	// clock has jumped: Clock is the latest that it has said since the transaction began.
	Until kafka.Instant
	Clock kafka.Timestamp
	// UsedWall is the least that the broker's clock can have said when the id was used last.
	UsedWall kafka.Timestamp
}

// TransactionState is a state of a transaction, by Kafka's name.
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

// unknownProducer stands for a producer id that was given to somebody who had no answer.
const unknownProducer = -2

// TopicPartition names a partition.
type TopicPartition struct {
	Topic     string
	Partition int32
}

// transaction finds a transactional id; nil if nobody has it.
func (k *Kafka) transaction(id string) *Transaction {
	for _, t := range k.Transactions {
		if t.ID == id {
			return t
		}
	}
	return nil
}

// prepared reports whether it is decided what becomes of a transaction, and it is not complete.
func (t *Transaction) prepared() bool {
	return t != nil && (t.State == PrepareCommit || t.State == PrepareAbort)
}

// has reports whether the transaction writes to a partition.
func (t *Transaction) has(p TopicPartition) bool { return slices.Contains(t.Partitions, p) }

// begin begins a transaction, if none is open, and has it write to more partitions.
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

// decide says what becomes of a transaction. With raised its end has an epoch of its own.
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

// fence aborts an open transaction under an epoch that no client is told.
func (k *Kafka) fence(x *Exchange, t *Transaction) {
	k.decide(x, t, false, true)
	t.LastEpoch = -1
}

// complete takes in that all partitions of a transaction have been told of its end.
func (k *Kafka) complete(t *Transaction) {
	for _, p := range t.Partitions {
		k.told(t, p)
	}
	t.State, t.Partitions, t.Last = ended(t.State == PrepareCommit), nil, t.Partitions
}

// completeMeanwhile takes in that a transaction is complete when a request is answered. What the
// request itself writes to other partitions may have come there before the end marker.
func (k *Kafka) completeMeanwhile(t *Transaction) {
	for _, p := range t.Partitions {
		if p.Topic == kafka.ConsumerOffsetsTopic {
			k.told(t, p)
			continue
		}
		t.Owed = append(t.Owed, p)
	}
	t.State, t.Partitions, t.Last = ended(t.State == PrepareCommit), nil, t.Partitions
}

// isEnded reports whether an answer says that a partition, where the producer has written within
// its transaction, has the end marker by now. The high watermark need not have passed it.
func (k *Kafka) isEnded(t *Transaction, p TopicPartition, seen kafka.ErrorCode) bool {
	if t == nil || !(t.prepared() && t.has(p)) && !slices.Contains(t.Owed, p) {
		return false
	}
	switch seen {
	case kafka.ErrInvalidProducerEpoch, kafka.ErrInvalidTxnState, kafka.ErrTransactionAbortable,
		kafka.ErrConcurrentTransactions, kafka.ErrNotEnoughReplicas:
		k.topic(p.Topic).partition(p.Partition).Log.writeEnd(t.ID)
		return true
	}
	return false
}

// told takes in that one partition of a transaction has its end marker.
func (k *Kafka) told(t *Transaction, p TopicPartition) {
	if at := k.topic(p.Topic).partition(p.Partition); at != nil {
		at.Log.writeEnd(t.ID)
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

// ended is the state of a transaction that is complete.
func ended(commit bool) TransactionState {
	if commit {
		return CompleteCommit
	}
	return CompleteAbort
}

// awaits reports whether a request is refused as the last transaction is not complete yet. Who
// waits long enough is not: so any other answer shows that it is. Without an answer the request may
// be done later as well.
func (k *Kafka) awaits(t *Transaction, answered bool, seen kafka.ErrorCode) bool {
	if !t.prepared() {
		return false
	}
	if !answered || seen == kafka.ErrConcurrentTransactions {
		return true
	}
	k.completeMeanwhile(t)
	return false
}

// offsetsPartition is the partition of __consumer_offsets that has a group. Source: Kafka,
// GroupMetadataManager.partitionFor; Java's String.hashCode.
func (k *Kafka) offsetsPartition(group string) TopicPartition {
	hash := int32(0) // which wraps
	for _, unit := range utf16.Encode([]rune(group)) {
		hash = 31*hash + int32(unit)
	}
	number := max(int64(hash), -int64(hash)) % k.Setting("offsets.topic.num.partitions")
	if hash == math.MinInt32 {
		number = 0
	}
	return TopicPartition{kafka.ConsumerOffsetsTopic, int32(number)}
}

// isLoading reports whether an answer says that the coordinator of an id is not there yet. That is
// right as long as nobody has the id.
func (k *Kafka) isLoading(id string, seen kafka.ErrorCode) bool {
	return isElsewhere(int16(seen)) && k.transaction(id) == nil
}

// beforeFencing is a code as clients know it that are older than PRODUCER_FENCED.
func beforeFencing(code kafka.ErrorCode, old bool) kafka.ErrorCode {
	if old && code == kafka.ErrProducerFenced {
		return kafka.ErrInvalidProducerEpoch
	}
	return code
}

// refuses says what a request is refused with that is not the present producer's.
func (t *Transaction) refuses(producer int64, epoch int16) kafka.ErrorCode {
	switch {
	case t == nil || t.Producer != producer:
		return kafka.ErrInvalidProducerIDMapping
	case t.Epoch != epoch:
		return kafka.ErrProducerFenced
	}
	return kafka.None
}
