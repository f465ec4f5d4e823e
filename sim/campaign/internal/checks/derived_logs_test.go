package checks

import (
	"testing"
	"time"

	"odradek/core/batch"
	"odradek/core/env"
	"odradek/core/kafka"
	"odradek/core/log"
	"odradek/core/metadata/config"
	"odradek/core/task"
	"odradek/dev/testkit/suite"
	"odradek/sim"
	"odradek/sim/campaign/internal/clients"
	"odradek/sim/campaign/internal/harness"
	"odradek/sim/campaign/internal/shape"
	"odradek/sim/fault"
)

// The file system hangs at each call of a checkpoint in turn. If the checkpoint then omits an entry
// of the transaction index, V-Log must accept that, and the log must not lose the entry.
func TestCheckpointOnAHungDisk(t *testing.T) {
	omissions := 0
	for spared := range uint64(16) {
		if hangCheckpoint(t, spared) {
			omissions++
		}
	}
	if omissions == 0 {
		t.Error("no checkpoint has omitted the entry")
	}
}

func hangCheckpoint(t *testing.T, spared uint64) (isOmitted bool) {
	s := shape.Draw(1, shape.Disks)
	s.Shards = 1
	r, err := harness.New(sim.Config{Seed: 1}, s)
	suite.NoError(t, err)
	defer r.Release()
	n := &derivedNode{Node: r.Cluster.Brokers[0]}
	n.LogDirs = []sim.LogDir{n.AddDisk("/data")}
	suite.NoError(t, n.AddFlags(config.Entry{Name: config.MetadataLogDir, Value: "/metadata"},
		config.Entry{Name: config.LogDirs, Value: "/data"}))
	owner := clients.AddTopicOwner(r, "owner", "aborted")
	owner.Do("the topic is created", func(tt *task.Task) { owner.Create(tt, false, 1, n.Node) })
	withLog := func(do func(*task.Task, *log.Log)) {
		r.Await("the log is open", harness.StepTimeout,
			func() bool { return n.Replica("aborted", 0) != nil })
		done := false
		n.Spawn(0, "use the log", func(tt *task.Task, _ *env.World) {
			do(tt, n.Replica("aborted", 0).Log)
			done = true
		})
		r.Await("the task ends", harness.StepTimeout, func() bool { return done })
	}
	expectAborted := func(tt *task.Task, l *log.Log) {
		found, err := l.AbortedTransactions(tt, nil, 0, l.LogEndOffset())
		if err != nil || len(found) != 1 {
			t.Errorf("call %d: aborted transactions %v, error %v", spared, found, err)
		}
	}

	withLog(func(tt *task.Task, l *log.Log) { appendAborted(t, tt, l, n.Wall()) })
	on := n.DiskOf("aborted-0")
	r.WithFaults(func() { on.Hang(0, spared) }, fault.DiskStall)
	withLog(func(_ *task.Task, l *log.Log) { l.RequestCheckpoint() })
	r.World.RunFor(100 * time.Millisecond)
	on.Thaw()
	r.World.RunFor(100 * time.Millisecond)

	l := &watchedLog{Replica: n.Replica("aborted", 0)}
	if !l.files.Read(on, l.Log) {
		t.Fatalf("call %d: the segment is incomplete", spared)
	}
	isOmitted = l.files.CheckAborted(l.Log.SyncedEndOffset()) != nil
	if isOmitted && !n.wasUnwritable(on) {
		t.Errorf("call %d: V-Log does not accept the omission", spared)
	}
	withLog(expectAborted)
	r.WithFaults(func() { r.RestartAll(shape.PowerLoss, nil) }, fault.NodePowerLoss)
	withLog(expectAborted)
	withLog(func(tt *task.Task, l *log.Log) { suite.NoError(t, l.Checkpoint(tt)) })
	suite.NoError(t, l.files.CheckAborted(l.Log.LogEndOffset()))
	if failure := r.World.Close().Failure; failure != nil {
		t.Errorf("call %d: %v", spared, failure)
	}
	return isOmitted
}

// appendAborted appends and flushes a transaction of one record, and its abort marker.
func appendAborted(t *testing.T, tt *task.Task, l *log.Log, now kafka.Timestamp) {
	const producer = 1000
	records := batch.NewBuilder().Transactional().Producer(producer, 0, 0)
	records.Append(now, nil, []byte("aborted"))
	marker := batch.BuildMarker(batch.Abort, batch.TransactionMarker{}, producer, 0, now)
	for _, b := range []batch.Batch{records.Build(), marker} {
		b.SetLeaderEpoch(0)
		b.SetBaseOffset(l.LogEndOffset())
		suite.NoError(t, l.AppendFetched(b))
	}
	suite.NoError(t, l.AwaitFlushed(tt, l.LogEndOffset(), kafka.Never))
}
