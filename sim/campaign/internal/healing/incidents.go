package healing

import (
	"fmt"
	"slices"
	"time"

	"odradek/core/kafka"
	"odradek/core/task"
	"odradek/sim"
	"odradek/sim/campaign/internal/harness"
	"odradek/sim/campaign/internal/shape"
	"odradek/sim/campaign/internal/storage"
	"odradek/sim/chance"
	"odradek/sim/disk"
	"odradek/sim/fault"
)

// forever is the length of a permanent outage.
const forever = time.Hour

// incidents changes the cluster's hardware. It is an actor, so that shrinking can drop its steps.
type incidents struct {
	*Workload
	// late lists the brokers that have yet to join, away the nodes in an outage, and lost those of
	// them whose outage is permanent.
	late, away, lost []*harness.Node
	broken           []*disk.Disk
	steps            int
}

func (w *Workload) newIncidents(a *harness.Actor) harness.Role {
	a.ThinkTime = 200 * time.Millisecond
	w.incidents = &incidents{Workload: w, late: w.run.Cluster.Brokers[w.run.Shape.Healer.Founders:]}
	for _, n := range w.incidents.late {
		n.HoldDown()
	}
	return w.incidents
}

// begin leaves little space on many disks in some runs.
func (in *incidents) begin(draw *chance.Stream) {
	if !draw.OneIn(3) {
		return
	}
	for _, n := range in.run.Cluster.Brokers {
		for _, dir := range logDirs(n) {
			if draw.OneIn(2) {
				occupy(n, dir.Disk, share(dir.Disk, 70+int64(draw.Below(16))))
			}
		}
	}
}

// Finish implements harness.Role.
func (*incidents) Finish(*task.Task) {}

// Step implements harness.Role.
func (in *incidents) Step(_ *task.Task, op *chance.Stream) {
	in.after(0, func() {
		in.steps++
		switch {
		case in.steps == 1, op.OneIn(24):
			in.giveWork(op)
		case op.OneIn(12):
			in.join()
		case op.OneIn(24):
			in.interrupt(op)
		case op.OneIn(5):
			in.disturbMove(op)
		}
	})
}

// after calls do between the nodes' turns, unless the incidents have ended by then.
func (in *incidents) after(d time.Duration, do func()) {
	in.run.World.RunAt(in.run.World.Now().Plus(d), func() {
		if in.active {
			do()
		}
	})
}

// giveWork causes something that the healer must repair.
func (in *incidents) giveWork(op *chance.Stream) {
	brokers := in.run.Cluster.Brokers
	settings := in.run.Shape.Healer
	n := oneOf(op, brokers[:len(brokers)-len(in.late)])
	d := oneOf(op, logDirs(n)).Disk
	lasts := oneOf(op, []time.Duration{forever, forever, settings.Delay + upTo(op, 3*time.Second)})
	switch {
	case op.OneIn(3):
		in.overfill(n, d, op)
	case d != n.Disk() && op.OneIn(4):
		in.run.WithFaults(d.Stall, fault.DiskStall)
		in.after(lasts, d.Resume)
	case in.maySacrifice(n, d):
		in.broken = append(in.broken, d)
		in.breakDisk(d)
	case len(settings.Racks) > 0 && op.OneIn(4):
		for _, other := range brokers {
			if settings.Racks[other.ID] == settings.Racks[n.ID] {
				in.takeDown(other, lasts, op)
			}
		}
	default:
		in.takeDown(n, lasts, op)
	}
}

// maySacrifice reports whether a disk may fail permanently. A node exits without a log directory,
// and with flush.policy=background the disk's dirty pages may be the last copy of a record.
func (in *incidents) maySacrifice(n *harness.Node, d *disk.Disk) bool {
	hasOther := slices.ContainsFunc(n.LogDirs, func(dir sim.LogDir) bool {
		return dir.Disk != d && !slices.Contains(in.broken, dir.Disk)
	})
	return hasOther && d != n.Disk() && !in.run.Shape.Durability.BackgroundFlush
}

// interrupt causes an outage that the healer must wait out.
func (in *incidents) interrupt(op *chance.Stream) {
	delay := in.run.Shape.Healer.Delay
	if !op.OneIn(4) {
		in.takeDown(oneOf(op, in.run.Cluster.All), upTo(op, delay), op)
		return
	}
	brokers := in.run.Cluster.Brokers
	lasts := delay + upTo(op, delay)
	for _, n := range brokers[len(brokers)/2:] {
		in.takeDown(n, lasts, op)
	}
}

// disturbMove hits a node on which one of the healer's moves depends.
func (in *incidents) disturbMove(op *chance.Stream) {
	img := in.checker.log.Image
	moves := runningMoves(img)
	if len(moves) == 0 {
		return
	}
	m := oneOf(op, moves)
	cluster := in.run.Cluster
	target := cluster.Node(m.Target)
	switch op.Below(6) {
	case 0:
		in.takeDown(target, oneOf(op, []time.Duration{forever, upTo(op, time.Second)}), op)
	case 1:
		in.overfill(target, oneOf(op, logDirs(target)).Disk, op)
	case 2:
		in.bringBack(cluster.Node(m.Source))
	case 3:
		in.takeDown(cluster.Node(img.Partition(m.Partition).Leader), upTo(op, time.Second), op)
	default:
		in.takeDown(in.run.QuorumLeader(), upTo(op, time.Second), op)
	}
}

// takeDown begins an outage of a node, which may be nil. Only one voter is lost permanently.
func (in *incidents) takeDown(n *harness.Node, lasts time.Duration, op *chance.Stream) {
	how := oneOf(op, []shape.Shutdown{shape.CleanShutdown, shape.Kill, shape.PowerLoss})
	isAbsent := n == nil || slices.Contains(in.late, n) || slices.Contains(in.away, n)
	if isAbsent || !in.run.Shape.Allows(how.Fault()) {
		return
	}
	losesQuorum := n.IsController() && !in.canSpareVoter()
	if lasts == forever && (losesQuorum || len(in.lost) >= in.run.Shape.Nodes/2) {
		lasts = time.Second
	}
	in.away = append(in.away, n)
	if lasts == forever {
		in.lost = append(in.lost, n)
		n.Note("is lost", "")
	} else {
		n.Note("stays down", "for "+lasts.String())
		in.after(lasts, func() { in.bringBack(n) })
	}
	n.HoldDown()
	storage.Restart(n, how)
}

// canSpareVoter reports whether no voter is lost, and all know that they have joined the quorum.
func (in *incidents) canSpareVoter() bool {
	voters := in.run.Shape.Roles.Voters
	mayBeJoining := func(id kafka.BrokerID) bool {
		q := in.run.Cluster.Node(id).Quorum()
		return q == nil || len(q.Voters()) < len(voters)
	}
	if in.run.Shape.DynamicQuorum && slices.ContainsFunc(voters, mayBeJoining) {
		return false
	}
	return !slices.ContainsFunc(in.lost, (*harness.Node).IsController)
}

func (in *incidents) bringBack(n *harness.Node) {
	isNode := func(other *harness.Node) bool { return other == n }
	in.away = slices.DeleteFunc(in.away, isNode)
	in.lost = slices.DeleteFunc(in.lost, isNode)
	n.ComeBack()
}

func (in *incidents) join() {
	if len(in.late) > 0 {
		in.late[0].Note("joins the cluster", "")
		in.late[0].ComeBack()
		in.late = in.late[1:]
	}
}

func (in *incidents) breakDisk(d *disk.Disk) {
	in.run.WithFaults(func() { d.Break(false) },
		fault.DiskSyncError, fault.DiskWriteError, fault.DiskReadError)
}

// end leaves only the permanent losses. It follows World.Calm, which repairs all disks.
func (in *incidents) end() {
	for _, d := range in.broken {
		in.breakDisk(d)
	}
	for _, n := range slices.Clone(in.away) {
		if !slices.Contains(in.lost, n) {
			in.bringBack(n)
		}
	}
}

// undo starts all nodes, and frees the space that other programs have taken.
func (in *incidents) undo() {
	for len(in.late) > 0 {
		in.join()
	}
	for _, n := range in.run.Cluster.All {
		for _, d := range n.Disks() {
			d.Occupy(0)
		}
		in.bringBack(n)
	}
}

// overfill takes a disk above the high watermark, usually by less than its replicas could free.
func (in *incidents) overfill(n *harness.Node, d *disk.Disk, op *chance.Stream) {
	held := in.checker.heldBytes(n.ID, d)
	occupy(n, d, share(d, highPercent)+int64(op.Below(uint64(held/2+ballastBatchBytes))))
}

func occupy(n *harness.Node, d *disk.Disk, bytes int64) {
	d.Occupy(bytes)
	percent := bytes / share(d, 1)
	n.Note("disk usage", fmt.Sprintf("of disk %d is now %d%%", slices.Index(n.Disks(), d), percent))
}
