package broker

import (
	"errors"
	"fmt"
	"slices"
	"time"

	"odradek/broker/peer"
	"odradek/core/batch"
	"odradek/core/env"
	"odradek/core/journal"
	"odradek/core/kafka"
	"odradek/core/log"
	"odradek/core/metadata/config"
	"odradek/core/metadata/image"
	"odradek/core/task"
	"odradek/replica"

	"github.com/twmb/franz-go/pkg/kmsg"
)

// A shard follows the leaders of its partitions: for each broker that leads some of them there is a
// task that fetches what is new, appends it, waits until it is on disk, and asks for more. So a
// Fetch tells the leader what is safe here, and nothing has to be added to Kafka's protocol.
//
//	leader  append ----------------> flushed ---------------- highWatermark, acknowledged
//	              \                                          /
//	follower       Fetch's answer -> append -> flushed -> next Fetch

const (
	// followVersion is the newest Fetch, with topic ids.
	followVersion = 18
	// followBytesMax is how much one answer has, but for its first batch.
	followBytesMax = 10 << 20
	// followPatience is how much longer than it may wait an answer may take.
	followPatience = 2 * time.Second
	// followPause is how long a leader is left alone that did not answer, or says that it does not
	// lead.
	followPause = 20 * time.Millisecond
)

// fetcher follows one broker, for the partitions of a shard.
type fetcher struct {
	shard  *Shard
	leader kafka.BrokerID
	// peer asks the leader, where its registration says that it is.
	peer         *peer.Peer
	registration *image.Broker
	// followed are the partitions that the broker led, in order, after so many moves of the shard's.
	followed []*partition
	moves    int
	// session is kept as long as the connection.
	session followSession
	// asking is set while a fetch is under way: one that waits is broken off when there is another
	// partition to ask for.
	asking bool
}

// followLeaders sees to it that every partition that this shard follows is fetched.
func (s *Shard) followLeaders() {
	if s.node.Cluster == nil || s.stopping {
		return
	}
	for _, host := range s.inOrder() {
		if host.Role() != replica.Follower || host.followed == host.Epoch() {
			continue
		}
		host.followed = host.Epoch()
		at := slices.IndexFunc(s.fetchers, func(f *fetcher) bool { return f.leader == host.Leader() })
		if at >= 0 {
			if f := s.fetchers[at]; f.asking {
				f.peer.Close()
			}
			continue
		}
		f := &fetcher{shard: s, leader: host.Leader()}
		s.fetchers = append(s.fetchers, f)
		s.world.Loop.Spawn(fmt.Sprint("follow broker ", f.leader), f.run)
	}
}

// run fetches as long as there is something to follow.
func (f *fetcher) run(t *task.Task) {
	s := f.shard
	for !s.stopping {
		followed := f.partitions()
		if len(followed) == 0 {
			break
		}
		if !onDisk(t, followed) {
			f.followed = nil // a log that has failed is never on disk
			continue
		}
		if !f.connect() {
			t.Sleep(followPause)
			continue
		}
		asked := f.asks(followed)
		if len(asked) == 0 {
			t.Sleep(followPause)
			continue
		}
		f.peer.Recycle()
		f.asking = true
		response, err := f.peer.Ask(t, f.request(asked), t.Now().Plus(
			kafka.Milliseconds(s.node.Cluster.FetchWaitMs)+followPatience))
		f.asking = false
		answer, _ := response.(*kmsg.FetchResponse)
		if err != nil {
			answer = nil
		}
		if !f.session.answered(answer) || !f.take(t, answer) {
			t.Sleep(followPause)
		}
	}
	if f.peer != nil {
		f.peer.Close()
	}
	s.fetchers = slices.DeleteFunc(s.fetchers, func(other *fetcher) bool { return other == f })
	s.followLeaders() // who has come meanwhile
}

// partitions are those that the broker leads, in order.
func (f *fetcher) partitions() []*partition {
	if moves := f.shard.hostOrder.moves; f.followed == nil || f.moves != moves {
		f.followed, f.moves = nil, moves
		for _, host := range f.shard.inOrder() {
			if host.Role() == replica.Follower && host.Leader() == f.leader && host.Log.Failed() == nil {
				f.followed = append(f.followed, host)
			}
		}
	}
	return f.followed
}

// asks are what to ask about partitions now: not of those that have to wait, nor of those whose
// logs have failed.
func (f *fetcher) asks(followed []*partition) []followAsked {
	asked := make([]followAsked, 0, len(followed))
	for _, host := range followed {
		switch {
		case host.Log.Failed() != nil:
			f.followed = nil
		case !host.isHeldBack():
			asked = append(asked, host.asks())
		}
	}
	return asked
}

// onDisk waits until all that the logs have is on disk, as a Fetch tells the leader. What this
// broker appended as a leader may not be, nor what it took of an answer that it then gave up. It
// reports false if it had to wait: others may have to be followed now.
func onDisk(t *task.Task, followed []*partition) bool {
	waited := false
	for _, host := range followed {
		if end := host.Log.LogEndOffset(); host.Log.FlushedEndOffset() < end {
			waited = true
			// The log's failure is told to whoever reads it.
			_ = host.Log.AwaitFlushed(t, end, kafka.Never)
		}
	}
	return !waited
}

// connect finds where the broker is now. It reports false if the metadata do not say.
func (f *fetcher) connect() bool {
	b := f.shard.image.Broker(f.leader)
	if b == nil {
		return false
	}
	if f.peer != nil && b == f.registration {
		return true
	}
	at, ok := b.Endpoint(f.shard.node.Cluster.Brokers)
	if !ok {
		return false
	}
	f.registration = b
	address := env.Address(config.JoinHostPort(at.Host, at.Port))
	if f.peer == nil || f.peer.Address() != address {
		if f.peer != nil {
			f.peer.Close()
		}
		f.peer = f.shard.newBrokerPeer(address, fmt.Sprintf("broker-%d-fetcher", f.shard.node.NodeID))
		f.session = followSession{}
	}
	return true
}

// request asks for what is behind the end of each log.
func (f *fetcher) request(asked []followAsked) *kmsg.FetchRequest {
	s := f.shard
	q := kmsg.NewPtrFetchRequest()
	q.Version = followVersion
	q.ReplicaState.ID, q.ReplicaState.Epoch = int32(s.node.NodeID), int64(s.brokerEpoch())
	q.MaxWaitMillis, q.MinBytes = int32(s.node.Cluster.FetchWaitMs), 1
	q.MaxBytes = followBytesMax
	f.session.ask(q, asked)
	return q
}

// take takes in an answer, and waits until what came is on disk. It reports false if the leader is
// to be left alone for a moment.
func (f *fetcher) take(t *task.Task, answer *kmsg.FetchResponse) bool {
	s, fine := f.shard, true
	var grown []fetched
	for i := range answer.Topics {
		topic := &answer.Topics[i]
		for j := range topic.Partitions {
			p := &topic.Partitions[j]
			id := kafka.TopicPartition{Topic: topic.TopicID, Partition: kafka.Partition(p.Partition)}
			host, from := s.hosts[id], f.session.of(id)
			if from == nil {
				continue
			}
			if host == nil {
				from.passOver()
				continue
			}
			one := fetched{f, host, from, p}
			if err := one.take(t); errors.Is(err, errLeaderBusy) {
				fine = false
			} else if err != nil {
				s.followFailed(host, err)
			} else if len(p.RecordBatches) > 0 {
				grown = append(grown, one)
			} else if p.DivergingEpoch.Epoch < 0 {
				// Else the log was cut, and may still part from the leader's: that knows no epochs from
				// before its beginning.
				host.Followed(kafka.Offset(p.HighWatermark))
			}
		}
	}
	for _, one := range grown {
		onDisk(t, []*partition{one.host})
		if one.holds() {
			one.host.Followed(kafka.Offset(one.answer.HighWatermark))
		} else {
			one.asked.passOver()
		}
	}
	return fine
}

// followFailed decides what an error of a follower's log means: as that of a leader's, but for a
// log that was closed or removed meanwhile.
func (s *Shard) followFailed(host *partition, err error) {
	if !host.retired && !errors.Is(err, log.ErrClosed) {
		s.diskFailed(fmt.Errorf("follow %s-%d: %w", host.Topic, host.Partition.Partition, err))
	}
}

// errLeaderBusy: the leader does not serve the partition now.
var errLeaderBusy = errors.New("the leader does not serve the partition")

// fetched is what a leader has answered about one partition.
type fetched struct {
	fetcher *fetcher
	host    *partition
	asked   *followAsked
	answer  *kmsg.FetchResponseTopicPartition
}

// holds reports whether the answer is still about this log: it ends where it did, and the leader is
// the same (KAFKA-18991).
func (f *fetched) holds() bool {
	h := f.host
	return !h.retired && h.Role() == replica.Follower && h.Epoch() == f.asked.leaderEpoch
}

func (f *fetched) take(t *task.Task) error {
	h := f.host
	if !f.holds() || h.lacks() != f.asked.offset {
		f.asked.passOver()
		return nil
	}
	switch code := kafka.ErrorCode(f.answer.ErrorCode); {
	case code == kafka.ErrOffsetOutOfRange:
		return f.restart(t)
	case code != kafka.None:
		return errLeaderBusy
	case f.answer.DivergingEpoch.Epoch >= 0:
		f.asked.passOver() // where the leader's log begins, for one
		return f.truncate(t)
	}
	h.takesIn(int64(len(f.answer.RecordBatches)))
	if err := f.append(t); err != nil || !f.holds() {
		f.asked.passOver()
		return err
	}
	if start := kafka.Offset(f.answer.LogStartOffset); start > h.Log.LogStartOffset() {
		err := h.Log.DeleteRecords(min(start, h.Log.LogEndOffset()))
		h.LogCut()
		return err
	}
	return nil
}

// append appends the leader's batches as they are. One of a later epoch than was asked about is of
// another leader, and what comes before it may have been cut off there (KAFKA-18723).
func (f *fetched) append(t *task.Task) error {
	h, s := f.host, f.fetcher.shard
	for rest := f.answer.RecordBatches; len(rest) > 0; {
		b, more, err := batch.Next(rest)
		if errors.Is(err, batch.ErrShort) {
			return nil // the last one did not fit
		}
		if err == nil {
			err = b.Check()
		}
		if err != nil {
			return errLeaderBusy // damaged on its way: it is fetched again
		}
		if b.LeaderEpoch() > f.asked.leaderEpoch {
			return nil
		}
		end, start := h.Log.LogEndOffset(), kafka.Offset(f.answer.LogStartOffset)
		if b.BaseOffset() < end && max(start, h.Log.LogStartOffset()) >= end {
			// This log ends within the batch, and has nothing that the leader has. It begins anew.
			return f.beginAt(t, b.BaseOffset(), max(start, b.BaseOffset()))
		}
		for err = journal.ErrCongested; errors.Is(err, journal.ErrCongested); {
			if err = s.journal.AwaitReady(t, len(b), kafka.Never); err != nil {
				return err
			}
			if !f.holds() {
				return nil
			}
			err = h.Log.AppendFetched(b)
		}
		if errors.Is(err, env.ErrNoSpace) {
			return errLeaderBusy // there may be room later
		}
		if err != nil {
			return err
		}
		rest = more
	}
	return nil
}

// Events that simulations wait for.
const (
	// Appends: a leader has appended a producer's batch, from one offset to another.
	Appends = "append"
	// EndsTransaction: a leader has appended an end marker to a partition, at an offset.
	EndsTransaction = "transaction ends"
	// LogIsCut: a follower has cut off what its leader does not have. With it come the partition, and
	// where the log ends now.
	LogIsCut = "log is cut"
)

// truncate cuts off what the leader does not have: from where its epoch ends, or where that of this
// log does, whichever comes first. Source: KIP-101, KIP-279.
func (f *fetched) truncate(t *task.Task) error {
	h := f.host
	theirs := kafka.LeaderEpoch(f.answer.DivergingEpoch.Epoch)
	to := min(kafka.Offset(f.answer.DivergingEpoch.EndOffset), h.Log.LogEndOffset())
	if _, end := h.Log.EndOffsetForEpoch(theirs); end != kafka.NoOffset {
		to = min(to, end)
	}
	if to < h.Log.LogStartOffset() {
		return f.beginAt(t, to, to) // what was deleted here is not what the leader has there
	}
	defer h.beginCut()()
	if err := h.Log.Truncate(t, to); err != nil {
		return err
	}
	h.LogCut()
	f.fetcher.shard.world.Trace.Event(LogIsCut, h.Topic, int64(h.Partition.Partition), int64(to))
	return nil
}
