package clients

import (
	"time"

	"github.com/twmb/franz-go/pkg/kmsg"

	"odradek/core/kafka"
	"odradek/core/task"
	"odradek/jepsen/check"
	"odradek/sim/campaign/internal/harness"
	"odradek/sim/chance"
	"odradek/sim/client"
)

// An append must wake a waiting fetch, without help from another event or the fetch's timeout. Busy
// clients would hide a missed wake-up, so this is checked last, on idle brokers.
const (
	// longPollWait is the fetch's maximum wait. The Fetch response must arrive within wokenWithin of
	// the Produce response.
	longPollWait = 5 * time.Second
	wokenWithin  = 10 * time.Millisecond
	// waitsMax limits the attempts; the network may delay any single response.
	waitsMax = 3
)

// CheckLongPoll checks that an append wakes a waiting fetch promptly.
func (s *Scanner) CheckLongPoll() {
	r := s.Run
	if r.World.Failure() != nil || r.Cluster.FailsToStart() || r.Shape.BitRot {
		return
	}
	s.Inspect("the long poll completes", harness.StepTimeout, s.waitForRecords)
}

// waitForRecords checks that a waiting fetch completes in time.
func (s *Scanner) waitForRecords(t *task.Task) {
	s.awaitCluster(t)
	target := s.Run.Ledger.Permanent()
	if target == nil {
		return
	}
	k, late := &Cursor{Topic: target}, time.Duration(0)
	end := ListOffset(s.Actor, t, k, kafka.LatestTimestamp, 1)
	if end == nil {
		return
	}
	k.Offset = kafka.Offset(end.Offset)
	for range waitsMax {
		var responded bool
		if late, responded = s.waitForRecord(t, k); !responded {
			return // the broker has exited, or the failure is already reported
		}
		if late <= wokenWithin {
			s.World.Trace.Sometimes(harness.WokenByRecord, true)
			return
		}
	}
	s.Fail("%s-0: a long poll returned a record %v after its acknowledgement", target.Name,
		late)
}

// waitForRecord starts a fetch at the end of a partition and produces a record with another client.
// It returns the delay between the acknowledgement and the Fetch response.
func (s *Scanner) waitForRecord(t *task.Task, k *Cursor) (late time.Duration, responded bool) {
	conn := s.Client.Leader(t, k.Topic.Partition(0))
	if conn == nil {
		return 0, false
	}
	request := NewFetch(k)
	request.MinBytes = 1
	request.MaxWaitMillis = int32(longPollWait.Milliseconds())
	waiting, reader := conn.Send(request, true), s.Client
	defer reader.Close()
	t.Sleep(harness.PollInterval)
	s.Client = s.NewClient()
	if !s.writeOne(t, k) {
		return 0, false
	}
	written := t.Now()
	response, ok := conn.Await(t, waiting, 0).(*kmsg.FetchResponse)
	if !ok {
		return 0, false
	}
	part := FetchResult(response, k)
	return t.Now().Since(written), part != nil && part.ErrorCode == 0
}

// writeOne writes a record and advances the cursor past it. The write is not recorded in the
// history, because no scan follows that would read it.
func (s *Scanner) writeOne(t *task.Task, k *Cursor) bool {
	b := s.BuildBatch(client.Shape{Records: 1, ValueBytes: 20, Keys: true, Few: k.Topic.Compacted})
	request := harness.NewProduce(check.AcksAll)
	request.Add(k.Topic, 0, b)
	op := chance.New(uint64(s.rounds), "write one")
	_, response := s.CallLeader(t, k.Topic.Partition(0), request.Finish(&op))
	reply, ok := response.(*kmsg.ProduceResponse)
	if !ok {
		return false
	}
	part := harness.ProduceResult(reply, k.Topic, 0)
	if part == nil || part.ErrorCode != 0 {
		return false
	}
	k.Offset = kafka.Offset(part.BaseOffset) + 1
	return true
}
