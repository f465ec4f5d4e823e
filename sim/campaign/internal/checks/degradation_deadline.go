package checks

import (
	"path"
	"slices"
	"time"

	"github.com/twmb/franz-go/pkg/kmsg"

	"odradek/core/kafka"
	"odradek/core/task"
	"odradek/sim/campaign/internal/harness"
	"odradek/sim/client"
	"odradek/sim/internal/disturbance"
)

const (
	// replicationTimePerByte extends the deadline of a Produce that queues behind a burst. It
	// corresponds to 5 MB/s.
	replicationTimePerByte = 200 * time.Nanosecond
	// timePerSegment bounds the round trip in which a follower fetches and flushes one segment.
	timePerSegment = 5 * time.Millisecond
	// With journal files of tinyJournalBytes, a few batches fill the journal.
	tinyJournalBytes = 64 << 10
	// timePerRoleChange bounds the work to create or open a replica.
	timePerRoleChange = 5 * time.Millisecond
	// workPerPartition bounds the passes of a Fetch over its partitions; see task.Task.Pace.
	workPerPartition = 8
	// timePerTurn is the highest sim.Config.TurnCost that a seed chooses.
	timePerTurn = 31 * time.Microsecond
	// failedAuthenticationDelay is connection.failed.authentication.delay.ms.
	failedAuthenticationDelay = 100 * time.Millisecond
	// initialDelayMax is the default of group.initial.rebalance.delay.ms, which runs only lower.
	initialDelayMax = 3 * time.Second
)

// deadlines computes how long a healthy broker may take to respond.
type deadlines struct {
	run         *harness.Run
	wideFetches wideFetches
	// cleanerPauses holds the time in which a compaction has kept descriptors; see watchCleaner.
	cleanerPauses *disturbance.Ledger
	// produced lists a cluster's Produce requests in the order of their responses.
	produced []producedBytes
	// rolls lists the segments that the nodes of a cluster or a tiered run have created, oldest first.
	rolls []roll
	// movedAt is when a replica last switched to another log directory.
	movedAt kafka.Instant
	// journalWaitedAt is when an append last finished waiting for space in a journal.
	journalWaitedAt kafka.Instant
	// loops has the latest loop of each shard. That of an ended process has no tasks.
	loops map[shardID]*task.Loop
	// roleChanges lists when a replica became a leader or a follower.
	roleChanges []kafka.Instant
	// rebalances holds the longest rebalance timeout that a member of each group has sent, in ms.
	rebalances map[string]int32
}

// producedBytes is the size of a Produce request and the time of its response.
type producedBytes struct {
	at    kafka.Instant
	bytes int
}

// roll is the creation of a segment.
type roll struct {
	at      kafka.Instant
	replica replicaDir
}

type shardID struct{ node, index int }

type replicaDir struct {
	node *harness.Node
	dir  string
}

// due returns the time allowed for a request that has now taken the given time.
//
// Rule T-ResponseDue: A request gets more time for work that precedes it: concurrent
// writes, new segments, a tiny or full journal, a move between log directories, role changes, wide
// fetches and a throttled compaction that holds the last descriptors. One that may need remote
// records also gets the timeout for reading them.
func (d *deadlines) due(request kmsg.Request, took time.Duration) time.Duration {
	due := harness.LatencyMax + d.run.RemoteWait(request)
	if d.run.Shape.Journal.FileBytes <= tinyJournalBytes || d.journalWasFull(took) {
		due += harness.LatencyMax // a full journal waits for a checkpoint, which syncs every new segment
	}
	due += d.syncingSegments(took)
	due += d.metadataWork(took)
	due += d.behindCleaner(took)
	if d.run.World.Now().Since(d.movedAt) < took {
		due += harness.LatencyMax // a directory switch pauses appends and partition changes
	}
	switch request := request.(type) {
	case *kmsg.FetchRequest:
		due += milliseconds(request.MaxWaitMillis)
		due += yielding(request, d.run.Shape.LowerLimit("work in a time slice", 1, task.SliceWork))
	case *kmsg.ShareFetchRequest:
		due += milliseconds(request.MaxWaitMillis)
	case *kmsg.ProduceRequest:
		due += d.queueing(took) + d.catchingUp(took)
	case *kmsg.JoinGroupRequest:
		due += milliseconds(d.rebalances[request.Group]) + initialDelayMax
	case *kmsg.SyncGroupRequest:
		due += milliseconds(d.rebalances[request.Group])
	}
	return due
}

// journalWasFull reports whether an append has waited for journal space during a request. It may
// still be waiting, if the request has given up on it.
func (d *deadlines) journalWasFull(took time.Duration) bool {
	if d.run.World.Now().Since(d.journalWaitedAt) < took {
		return true
	}
	for _, loop := range d.loops {
		for _, wait := range loop.Waits(0) {
			if wait.Reason == "free space in the journal" {
				return true
			}
		}
	}
	return false
}

// yielding returns the time for the turns that a Fetch needs. A turn has a fixed cost, even if the
// run has lowered the work in a time slice to a single partition.
func yielding(request *kmsg.FetchRequest, sliceWork int) time.Duration {
	work := 0
	for _, topic := range request.Topics {
		work += workPerPartition * len(topic.Partitions)
	}
	return time.Duration(work/sliceWork) * timePerTurn
}

// behindWideFetches returns how long wide fetches have kept an actor waiting for request memory
// during a request.
func (d *deadlines) behindWideFetches(a *harness.Actor, took time.Duration) time.Duration {
	ledger, now := d.run.World.Trace().Disturbances, d.run.World.Now()
	var found disturbance.Entries
	for _, n := range d.run.Cluster.All {
		link := disturbance.Link(a.Node.Index(), n.Index())
		waits := ledger.During(now.Plus(-took), now, disturbance.MemoryWait, link)
		found = append(found, d.wideFetches.during(waits, n.Index())...)
	}
	return found.Duration()
}

// metadataWork returns the time that nodes may have spent on partition changes during a request.
func (d *deadlines) metadataWork(took time.Duration) time.Duration {
	first, _ := slices.BinarySearch(d.roleChanges, d.run.World.Now().Plus(-took))
	return time.Duration(len(d.roleChanges)-first) * timePerRoleChange
}

func milliseconds(ms int32) time.Duration { return time.Duration(max(0, ms)) * time.Millisecond }

// noteSent records the timeouts in a request, for which other members of its group may wait.
func (d *deadlines) noteSent(request kmsg.Request) {
	if join, ok := request.(*kmsg.JoinGroupRequest); ok {
		timeout := join.RebalanceTimeoutMillis
		if join.Version == 0 {
			timeout = join.SessionTimeoutMillis
		}
		d.rebalances[join.Group] = max(d.rebalances[join.Group], timeout)
	}
}

// queueing returns the time that followers may have needed to replicate all data produced during or
// just before a request.
func (d *deadlines) queueing(took time.Duration) (total time.Duration) {
	for _, one := range slices.Backward(d.produced) {
		if d.run.World.Now().Since(one.at) > took+harness.LatencyMax {
			break
		}
		total += time.Duration(one.bytes) * replicationTimePerByte
	}
	return total
}

// watchRolls records the segments that a node creates.
func (d *deadlines) watchRolls(n *harness.Node) {
	if d.run.Shape.Nodes > 1 || d.run.Bucket != nil {
		n.Disk().Descriptors().OnSegmentCreated = func(name string) {
			d.rolls = append(d.rolls, roll{d.run.World.Now(), replicaDir{n, path.Dir(name)}})
		}
	}
}

// catchingUp returns the time that one follower may have needed for the segments that it created
// during a request. A fetch ends with its segment, so a backlog takes a round trip per segment.
func (d *deadlines) catchingUp(took time.Duration) time.Duration {
	if d.run.Shape.Nodes < 2 {
		return 0
	}
	counts, most := map[replicaDir]int{}, 0
	for _, one := range slices.Backward(d.rolls) {
		if d.run.World.Now().Since(one.at) > took {
			break
		}
		counts[one.replica]++
		most = max(most, counts[one.replica])
	}
	return time.Duration(most) * timePerSegment
}

// syncingSegments returns the time that a tiny journal may have stayed full during a request. With
// flush.policy=background it does not slow producers down, so their rolls can outrun a checkpoint,
// which syncs four files for each segment of a tiered log.
func (d *deadlines) syncingSegments(took time.Duration) (total time.Duration) {
	s := d.run.Shape
	if s.Tiering == nil || !s.BackgroundFlush || s.Journal.FileBytes > tinyJournalBytes {
		return 0
	}
	for _, one := range slices.Backward(d.rolls) {
		if d.run.World.Now().Since(one.at) > took {
			break
		}
		total += 4 * timePerSegment
	}
	return total
}

func recordBytes(request *kmsg.ProduceRequest) (bytes int) {
	for _, topic := range request.Topics {
		for _, p := range topic.Partitions {
			bytes += len(p.Records)
		}
	}
	return bytes
}

// checkSteady fails the run for a late response in a steady period; see harness.Run.SteadyFor. In
// such a period, not even the recovery from an earlier fault justifies a delay.
//
// Rule T-ResponseDue: A response takes at most 200 ms longer than the request's wait time. On an
// idle broker, a fetch completes within 50 ms of reaching its minimum bytes or its deadline, and
// not before.
//
// Limit of T-ResponseDue: JoinGroup and SyncGroup are timed only by delay-has-cause, which allows
// them the rebalance timeout.
func (d *deadlines) checkSteady(a *harness.Actor, call *client.Call, _ kmsg.Response,
	took time.Duration) {
	r := d.run
	switch request := call.Request.(type) {
	case *kmsg.ProduceRequest:
		if r.Shape.Nodes > 1 {
			d.produced = append(d.produced, producedBytes{r.World.Now(), recordBytes(request)})
		}
	case *kmsg.JoinGroupRequest, *kmsg.SyncGroupRequest:
		return // these requests wait for other members
	}
	// On a single node, skip a connection that dates from before the faults ended, because it may
	// still be retransmitting.
	sound := call.Conn().Sound() || r.Shape.Nodes > 1
	if took <= harness.LatencyMax || !sound {
		return
	}
	due := d.due(call.Request, took) + d.behindWideFetches(a, took)
	if took > due && r.SteadyFor(took) && !untimedClient.Excuses(r, a.ExpectsDelays) {
		r.Violation("T-ResponseDue", "In a steady period responses arrive on time.", a.Name,
			"%s to broker %d took %v and was due after %v", kmsg.NameForKey(call.Request.Key()),
			call.Conn().Broker(), took, due)
	}
}
