package crashimage

import (
	"strings"
	"testing"

	"odradek/controller/raft"
	"odradek/core/batch"
	"odradek/core/kafka"
	"odradek/core/log"
)

// expect requires an error that contains want, or no error if want is empty.
func expect(t *testing.T, err error, want string) {
	t.Helper()
	if (err == nil) != (want == "") || (err != nil && !strings.Contains(err.Error(), want)) {
		t.Errorf("got %v, want %q", err, want)
	}
}

// keyed builds a batch with the record "key=value", or the tombstone "key".
func keyed(offset kafka.Offset, record string) batch.Batch {
	b := batch.NewBuilder().At(offset, 0)
	if key, value, hasValue := strings.Cut(record, "="); hasValue {
		b.Append(1, []byte(key), []byte(value))
	} else {
		b.Append(1, []byte(key), nil)
	}
	return b.Build()
}

func transactional(offset kafka.Offset) batch.Batch {
	b := batch.NewBuilder().At(offset, 0).Transactional().Producer(7, 2, 5)
	b.Append(1, []byte("a"), []byte("in a transaction"))
	return b.Build()
}

func marker(offset kafka.Offset, kind batch.ControlType) batch.Batch {
	b := batch.BuildMarker(kind, batch.TransactionMarker{}, 7, 2, 1)
	b.SetBaseOffset(offset)
	return b
}

func verifyContents(got contents, compactedEnd kafka.Offset, batches ...batch.Batch) error {
	var want []*appended
	for _, b := range batches {
		want = append(want, newAppended(b))
	}
	return got.verify(want, compactedEnd, new(batch.Codecs))
}

func TestRecords(t *testing.T) {
	a1, b1, a2, deleteB := keyed(0, "a=1"), keyed(1, "b=1"), keyed(2, "a=2"), keyed(3, "b")
	verify := func(compactedEnd kafka.Offset, got ...batch.Batch) error {
		return verifyContents(contents{batches: got}, compactedEnd, a1, b1, a2, deleteB)
	}
	expect(t, verify(0, a1, b1, a2, deleteB), "")
	expect(t, verify(0, b1, a2, deleteB), "offset 0 is lost")
	expect(t, verify(0, a1, keyed(1, "b=9"), a2, deleteB), "offset 1 differs")
	expect(t, verify(0, a1, b1, a2, deleteB, keyed(4, "c=1")), "offset 4 was never appended")

	expect(t, verify(4, a2, deleteB), "")
	expect(t, verify(4, a1.Emptied(), a2), "")
	expect(t, verify(3, a2), "offset 3 is lost")
	expect(t, verify(4, a1, deleteB), "offset 2 is lost")
	expect(t, verify(4, b1, a2), "offset 1 has outlived its tombstone")
	expect(t, verify(4, keyed(0, "a=9"), a2), "offset 0 differs")
}

func TestOnlyADeletedRecordMayOutliveItsTombstone(t *testing.T) {
	build := func(withTombstone bool) batch.Batch {
		b := batch.NewBuilder().At(0, 0)
		b.Append(1, []byte("a"), []byte("1"))
		b.Append(1, []byte("b"), []byte("1"))
		if withTombstone {
			b.Append(1, []byte("b"), nil)
			b.Append(1, []byte("c"), nil)
		}
		return b.Build()
	}
	verify := func(start kafka.Offset) error {
		got := contents{start: start, batches: []batch.Batch{build(false)}}
		return verifyContents(got, 4, build(true))
	}
	expect(t, verify(1), "offset 1 has outlived its tombstone")
	expect(t, verify(3), "")
}

func TestTransactions(t *testing.T) {
	index := []log.AbortedTransaction{{ProducerID: 7, FirstOffset: 1, LastOffset: 2}}
	aborts := []batch.Batch{keyed(0, "a=1"), transactional(1), marker(2, batch.Abort)}
	commits := []batch.Batch{keyed(0, "a=1"), transactional(1), marker(2, batch.Commit)}
	expect(t, verifyContents(contents{0, aborts, index}, 0, aborts...), "")
	expect(t, verifyContents(contents{0, commits, nil}, 0, commits...), "")
	expect(t, verifyContents(contents{0, aborts, nil}, 0, aborts...), "reads as committed")
	expect(t, verifyContents(contents{0, commits, index}, 0, commits...), "reads as aborted")

	// Only a committed record supersedes another.
	expect(t, verifyContents(contents{0, commits[1:], nil}, 3, commits...), "")
	expect(t, verifyContents(contents{0, aborts[1:], index}, 3, aborts...), "offset 0 is lost")
}

func TestProducers(t *testing.T) {
	data := newAppended(transactional(3))
	open := log.ProducerSnapshot{ID: 7, Epoch: 2, LastSequence: 5, LastOffset: 3, TransactionStart: 3}
	expect(t, data.verifyProducer(&open), "")
	expect(t, data.verifyProducer(nil), "is unknown")
	expect(t, newAppended(marker(4, batch.Commit)).verifyProducer(&open), "still has the transaction")
	for want, change := range map[string]func(*log.ProducerSnapshot){
		"has epoch 1":               func(p *log.ProducerSnapshot) { p.Epoch-- },
		"has sequence 4":            func(p *log.ProducerSnapshot) { p.LastSequence-- },
		"lost its open transaction": func(p *log.ProducerSnapshot) { p.TransactionStart = -1 },
	} {
		got := open
		change(&got)
		expect(t, data.verifyProducer(&got), want)
	}
}

func TestOffsets(t *testing.T) {
	p := &logGuarantee{log: new(log.Log), writtenEnd: 8}
	verify := func(got recovered) error { return p.verifyOffsets(&got, &got, 5) }
	expect(t, verify(recovered{end: 5}), "")
	expect(t, verify(recovered{end: 8}), "")
	expect(t, verify(recovered{end: 3}), "acknowledged offsets 3 to 4 are lost")
	expect(t, verify(recovered{end: 10}), "truncated offsets 8 to 9 reappear")
	expect(t, verify(recovered{start: 2, localStart: 2, end: 5}), "0 to 1 are lost from the start")
	expect(t, verify(recovered{localStart: 2, end: 5}), "local copy of offsets 0 to 1")
}

func TestVotes(t *testing.T) {
	state := func(epoch kafka.LeaderEpoch, leader kafka.BrokerID, voted raft.Voter) vote {
		return vote{State: raft.State{Epoch: epoch, Leader: leader, Voted: voted}}
	}
	voted := state(3, kafka.NoBroker, raft.Voter{ID: 2})
	following := state(3, 2, raft.NoVoter())
	free := state(3, kafka.NoBroker, raft.NoVoter())
	expect(t, voted.verify(voted), "")
	expect(t, voted.verify(following), "")
	expect(t, voted.verify(state(4, kafka.NoBroker, raft.NoVoter())), "")
	expect(t, voted.verify(free), "the vote for node 2 in epoch 3 is lost")
	expect(t, voted.verify(state(2, 1, raft.NoVoter())), "goes back from 3 to 2")
	expect(t, following.verify(free), "node 2 leads epoch 3")

	lostVote := vote{loss: raft.Loss{Vote: true}}
	lostLog := vote{loss: raft.Loss{Log: raft.Position{Epoch: 1, End: 9}}}
	expect(t, voted.verify(lostVote), "")
	expect(t, lostVote.verify(free), "has lost its vote")
	expect(t, lostLog.verify(free), "metadata log is incomplete")
}
