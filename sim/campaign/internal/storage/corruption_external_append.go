package storage

import (
	"errors"
	"fmt"
	"strings"

	"odradek/core/batch"
	"odradek/core/log"
	"odradek/jepsen/check"
	"odradek/sim/campaign/internal/clients"
	"odradek/sim/campaign/internal/harness"
	"odradek/sim/campaign/internal/shape"
	"odradek/sim/client"
)

// A clean shutdown records each log's end offset. If another program then appends to a log,
// recovery would mistake the new records for an incomplete write and truncate them. So the broker
// must refuse to start, and its error must name the stale log states file. Once that file is
// removed, the broker must serve all records, including the new ones.

// logStates is the file in which a clean shutdown records the state of the logs.
const logStates = "odradek.log-states"

// SuitsExternalAppend reports whether the appended record is the only thing that a run must
// explain.
func SuitsExternalAppend(s *shape.Shape) bool {
	return s.Takeover == 0 && s.Groups == nil && s.Workload != shape.Disks
}

// AppendExternally stops the broker, appends a record directly to a segment and scans again.
func AppendExternally(r *harness.Run, scan *clients.Scanner) {
	n := r.Cluster.Brokers[0]
	n.Stop()
	n.AwaitDown()
	if r.World.Failure() != nil || !appendToSegment(r, n, scan.Process) {
		return
	}
	r.Await("the broker rejects an externally modified log", harness.StepTimeout,
		func() bool { return !n.Up() && errors.Is(n.LastWord(), log.ErrForeign) })
	if r.World.Failure() != nil {
		return
	}
	if !strings.Contains(n.LastWord().Error(), "remove "+logStates+" ") {
		n.Fail("the error does not name the file to remove: %v", n.LastWord())
		return
	}
	r.Maintain(func() { n.Disk().RemoveAll(logStates) })
	r.Sometimes(harness.ExternalAppend, true)
	scan.Scan()
}

// appendToSegment appends a record to the first non-empty log without retention and records it as
// acknowledged. It reports false if there is no such log.
func appendToSegment(r *harness.Run, n *harness.Node, process int) bool {
	for _, t := range r.Ledger.Usable() {
		if t.Temporary || t.Retention || t.Compacted || t.DeleteSent != check.Never {
			continue
		}
		for partition := range t.Partitions {
			name, bytes, last := lastBatch(n, fmt.Sprint(t.Name, "-", partition))
			if last == nil {
				continue
			}
			b, contents := r.Builder.Build(client.Origin{Client: uint32(process)},
				client.Shape{Records: 1, ValueBytes: 20, Timestamp: n.Wall()}, client.Anonymous())
			b.SetBaseOffset(last.NextOffset())
			b.SetLeaderEpoch(last.LeaderEpoch())
			n.Disk().Put(name, append(bytes, b...))
			record := r.Recorder.Produce(process, r.Recorder.Stamp(), t, partition, contents)
			record.Sends, record.Outcome, record.Base = 1, check.OK, last.NextOffset()
			record.Return = check.Event(r.Recorder.Stamp())
			return true
		}
	}
	return false
}

// lastBatch returns the name and contents of a log's last segment, and its last batch, which is nil
// if the segment is empty.
func lastBatch(n *harness.Node, dir string) (name string, bytes []byte, last batch.Batch) {
	for _, file := range n.Disk().Names(dir) { // names sort by offset
		if strings.HasSuffix(file, ".log") {
			name = dir + "/" + file
		}
	}
	bytes, _ = n.Disk().Contents(name)
	for rest := bytes; len(rest) > 0; {
		b, more, err := batch.Next(rest)
		if err != nil {
			n.Fail("%s after a clean stop: %v", name, err)
			return name, bytes, nil
		}
		last, rest = b, more
	}
	return name, bytes, last
}
