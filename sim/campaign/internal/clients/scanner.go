package clients

import (
	"time"

	"github.com/twmb/franz-go/pkg/kmsg"

	"odradek/core/batch"
	"odradek/core/kafka"
	"odradek/core/metadata/config"
	"odradek/core/task"
	"odradek/jepsen/check"
	"odradek/sim/campaign/internal/harness"
	"odradek/sim/chance"
	"odradek/sim/client"
)

// Scanner reads all partitions after the faults have ended.
type Scanner struct {
	*harness.Actor
	rounds int
	// before and after run on the scanner's task, before and after each scan reads the topics.
	before, after ScanStep
}

// ScanStep is an additional part of a scan. It sends its requests using the scanner's actor, a.
type ScanStep func(t *task.Task, op *chance.Stream, a *harness.Actor)

// NewScanner adds the scanner to a run. Each scan calls before, reads all topics and calls after.
func NewScanner(r *harness.Run, before, after ScanStep) *Scanner {
	return &Scanner{Actor: r.AddInspector("scanner"), before: before, after: after}
}

// Scan reads every partition once and records the result in the history.
func (s *Scanner) Scan() { s.Inspect("everything was read once", harness.StepTimeout, s.scan) }

func (s *Scanner) scan(t *task.Task) {
	s.rounds++
	op := chance.New(uint64(s.rounds), "scan")
	s.awaitCluster(t)
	CheckTopics(s.Actor, t, &op)
	s.before(t, &op, s.Actor)
	for _, one := range s.Run.Ledger.Topics {
		if !one.ID.IsZero() {
			s.scanTopic(t, &op, one)
		}
	}
	s.after(t, &op, s.Actor)
}

// awaitCluster waits until the cluster is reachable.
func (s *Scanner) awaitCluster(t *task.Task) {
	for s.Client.Any(t) == nil {
		continue
	}
}

func (s *Scanner) scanTopic(t *task.Task, op *chance.Stream, target *harness.Topic) {
	if target.DeleteSent != check.Never && !s.topicExists(t, target) {
		for partition := range target.PartitionsMax {
			h := s.Run.Recorder.Of(target)
			h.Gone = append(h.Gone, target.Partition(partition))
		}
		return
	}
	for partition := range target.Partitions {
		k := &Cursor{Topic: target, Partition: partition}
		for tries := 0; !s.scanPartition(t, op, k); tries++ {
			if tries == ScanRetries {
				s.Fail("%s-%d: the log start offset keeps advancing", target.Name, partition)
				return
			}
			t.Sleep(harness.PollInterval)
		}
	}
	if !target.Temporary {
		CheckTopicConfigs(s.Actor, t, op, target)
	}
}

// ScanRetries limits the rescans after the log start offset has moved.
const ScanRetries = 20

// topicExists reports whether a topic that may have been deleted still exists.
func (s *Scanner) topicExists(t *task.Task, target *harness.Topic) bool {
	request := kmsg.NewPtrMetadataRequest()
	request.SetVersion(12)
	one := kmsg.NewMetadataRequestTopic()
	one.TopicID = target.ID
	request.Topics = append(request.Topics, one)
	reply, ok := harness.Request(t, s.Client.Any(t), request)
	return ok && len(reply.Topics) == 1 && reply.Topics[0].ErrorCode == 0
}

// scanPartition reads a whole partition. It returns false if the scan must be retried, for example
// because the log start offset moved.
func (s *Scanner) scanPartition(t *task.Task, op *chance.Stream, k *Cursor) bool {
	called := s.Run.Recorder.Stamp()
	start := ListOffset(s.Actor, t, k, kafka.EarliestTimestamp, 1)
	end := ListOffset(s.Actor, t, k, kafka.LatestTimestamp, 1)
	if start == nil || end == nil {
		s.markUnreadable(k)
		return true
	}
	scan := check.Scan{Operation: s.Run.Recorder.Operation(s.Process, called),
		Partition: k.Topic.Partition(k.Partition),
		LogStart:  kafka.Offset(start.Offset), End: kafka.Offset(end.Offset)}
	isChecked := s.Run.Idled && s.Run.Shape.IsShort(config.RetentionCheckMs)
	if isChecked && k.Topic.RetainsNothing() && scan.LogStart < scan.End {
		s.FailOnLoss("%s-%d: it has retention.bytes=0, and still begins at %d and ends at %d",
			k.Topic.Name, k.Partition, scan.LogStart, scan.End)
	}
	k.Offset = scan.LogStart
	if k.Topic.Compacted {
		scan.Batches = []check.Batch{}
	}
	var all []client.Read
	for progressed := t.Now(); k.Offset < scan.End; {
		call, response := s.CallLeader(t, scan.Partition, scanFetch(op, k))
		reply, ok := response.(*kmsg.FetchResponse)
		if !ok {
			return true // the failure is already reported
		}
		part := FetchResult(reply, k)
		switch {
		case part != nil && kafka.ErrorCode(part.ErrorCode) == kafka.ErrOffsetOutOfRange:
			return !k.Topic.Retention
		case part == nil || part.ErrorCode != 0:
			checkStorageError(s.Actor, k.Topic, k.Partition, call)
			s.markUnreadable(k)
			return true
		}
		got, valid := DecodeRecords(s.Actor, k.Topic, k.Partition, part.RecordBatches)
		some := got.Records
		if valid && len(got.Batches) == 0 && s.awaitsDownload(t, k, progressed) {
			continue
		}
		if valid && len(got.Batches) == 0 && k.Topic.Retention {
			return false // the requested records are being deleted
		}
		if s.Run.Shape.Nodes > 1 && valid && kafka.Offset(part.HighWatermark) <= k.Offset {
			return false // a new leader's high watermark is still stale
		}
		if !valid || len(got.Batches) == 0 {
			s.handleEmpty(k, valid)
			return true
		}
		if k.Topic.Compacted {
			scan.Batches = append(scan.Batches, batchHeaders(got.Batches, k.Offset, scan.End)...)
		}
		for len(some) > 0 && some[0].Offset < k.Offset {
			some = some[1:] // the first batch may start before the fetch offset
		}
		all = append(all, some...)
		k.Offset, progressed = got.Next(k.Offset), t.Now()
	}
	for len(all) > 0 && all[len(all)-1].Offset >= scan.End {
		all = all[:len(all)-1] // appended during the scan, by an abandoned Produce request
	}
	scan.Records, scan.Outcome = harness.Records(all), check.OK
	scan.Return = check.Event(s.Run.Recorder.Stamp())
	h := s.Run.Recorder.Of(k.Topic)
	h.Scans = append(h.Scans, scan)
	s.checkTimes(t, op, k, all, scan.LogStart)
	return true
}

// scanFetch returns a fetch at a cursor that does not wait for records.
func scanFetch(op *chance.Stream, k *Cursor) *kmsg.FetchRequest {
	request := NewFetch(k)
	request.SetVersion(harness.DrawVersion(op, fetchWithID, FetchVersionMax))
	request.MaxBytes = 50 << 20
	return request
}

// DownloadMax bounds the download of a segment without faults, even under a quota.
const DownloadMax = 15 * time.Second

// awaitsDownload pauses and returns true if a download may explain an empty fetch.
func (s *Scanner) awaitsDownload(t *task.Task, k *Cursor, since kafka.Instant) bool {
	if t.Now().Since(since) > DownloadMax || !s.Run.MayBeRemote(k.Topic.Name, k.Partition, k.Offset) {
		return false
	}
	t.Sleep(time.Millisecond)
	return true
}

// handleEmpty handles an unexpectedly empty fetch.
func (s *Scanner) handleEmpty(k *Cursor, valid bool) {
	if valid {
		s.FailOnLoss("%s-%d: no records at offset %d, below the end offset", k.Topic.Name,
			k.Partition, k.Offset)
	}
	s.markUnreadable(k)
}

// markUnreadable records that a partition is unreadable, which only bit rot justifies.
func (s *Scanner) markUnreadable(k *Cursor) {
	h := s.Run.Recorder.Of(k.Topic)
	h.Gone = append(h.Gone, k.Topic.Partition(k.Partition))
}

// checkTimes checks ListOffsets for some timestamps of the scanned records.
func (s *Scanner) checkTimes(t *task.Task, op *chance.Stream, k *Cursor, all []client.Read,
	start kafka.Offset) {
	if len(all) == 0 || k.Topic.Retention || k.Topic.Temporary || k.Topic.Compacted {
		return // the records may have been deleted since
	}
	for range 2 {
		at := all[op.Below(uint64(len(all)))].Timestamp
		want := kafka.NoOffset
		for i := range all {
			if all[i].Timestamp >= at {
				want = all[i].Offset
				break
			}
		}
		got := ListOffset(s.Actor, t, k, at, harness.DrawVersion(op, 1, 11))
		if got != nil && kafka.Offset(got.Offset) != want && start == 0 {
			s.FailOnLoss("%s-%d: the first offset at or after timestamp %d is %d, but ListOffsets "+
				"returned %d",
				k.Topic.Name, k.Partition, at, want, got.Offset)
		}
	}
}

// batchHeaders converts the batches that end in [from, end) to the history's format.
func batchHeaders(batches []batch.Batch, from, end kafka.Offset) (all []check.Batch) {
	for _, b := range batches {
		if b.LastOffset() >= from && b.LastOffset() < end {
			all = append(all, check.Batch{Base: b.BaseOffset(), Last: b.LastOffset(),
				ProducerID: b.ProducerID(), Control: b.IsControl(), Transactional: b.IsTransactional()})
		}
	}
	return all
}
