package storage

import (
	"fmt"
	"strings"
	"time"

	"github.com/twmb/franz-go/pkg/kmsg"

	"odradek/core/kafka"
	"odradek/core/metadata/config"
	"odradek/sim"
	"odradek/sim/campaign/internal/harness"
	"odradek/sim/campaign/internal/shape"
	"odradek/sim/chance"
	"odradek/sim/client"
	"odradek/sim/fault"
)

// The code in disks_*.go is the workload for brokers with several log directories.
//
// During the faults an operator moves replicas, and breaks, adds and reorders disks, and nodes boot
// with empty mount points. A failed directory stays offline until its node restarts, so a
// supervisor restarts such nodes. Afterwards scripted scenarios fail, fill, hang, stall, replace,
// remove and remount one disk at a time.
//
// The workload must never destroy the last copy of a committed record. The run's other checks apply
// unchanged.
//
// disks_checks.go has the rules. See docs/reference/simulation-rules.md.

const (
	// metadataPath is the directory on a node's first disk.
	metadataPath = "/disk-0"
	// logDirsMax bounds the log directories of a node.
	logDirsMax = 4
	// superviseInterval is how often nodes are checked for failed directories.
	superviseInterval = 5 * time.Millisecond
	// offlineTime is the typical delay before a node with a failed directory is restarted during the
	// faults.
	offlineTime = 400 * time.Millisecond
)

// Disks manages the disks of a run. It implements harness.Workload.
type Disks struct {
	harness.NopWorkload
	run *harness.Run
	// draw chooses disk layouts and scenarios. restarts is a separate stream for the supervisor, so
	// that the number of restarts does not affect the choices made with draw.
	draw, restarts chance.Stream
	hangs          chance.Stream
	// restartAt is when each node with a failed directory is restarted.
	restartAt map[*harness.Node]kafka.Instant
	// unmounted maps each node that has an empty MountPoint to its missing disk.
	unmounted map[*harness.Node]sim.LogDir
	// scripted suspends the supervisor while a scenario controls the disks.
	scripted bool
}

// AddDisks gives the brokers their disks and adds the operator, if the run has this workload.
func AddDisks(r *harness.Run) *Disks {
	w := &Disks{run: r, draw: chance.New(r.Shape.Seed, "disks"),
		restarts:  chance.New(r.Shape.Seed, "disk restarts"),
		hangs:     chance.New(r.Shape.Seed, "disk hangs"),
		restartAt: map[*harness.Node]kafka.Instant{}, unmounted: map[*harness.Node]sim.LogDir{}}
	if r.Shape.Workload != shape.Disks {
		return w
	}
	for _, n := range r.Cluster.Brokers {
		AddLogDirs(n, &w.draw)
		if w.draw.OneIn(4) {
			set(n, config.LogDirFailureTimeoutMs, "500")
		}
	}
	r.AddActor("disk-operator", newOperator)
	r.OnResponse(RefreshOnStorageError)
	w.supervise()
	if r.World.Plan().On(fault.DiskStall) {
		w.hangLater()
	}
	return w
}

// AddLogDirs gives a node one or two more disks, before its first start.
func AddLogDirs(n *harness.Node, draw *chance.Stream) {
	dirs := []sim.LogDir{{Path: metadataPath, Disk: n.Disk()}}
	for range 1 + draw.Below(2) {
		dirs = append(dirs, newDisk(n))
	}
	if draw.OneIn(2) { // the first disk holds only the metadata log
		dirs = dirs[1:]
	}
	setLogDirs(n, dirs)
}

// RefreshOnStorageError makes a client look for a new leader, as real clients do.
func RefreshOnStorageError(a *harness.Actor, _ *client.Call, r kmsg.Response, _ time.Duration) {
	if a.Run.Cluster.Any((*harness.Node).HasFailedLogDir) &&
		harness.HasError(r, kafka.ErrKafkaStorageError) {
		a.Client.Refresh()
	}
}

// supervise restarts nodes with failed or unmounted directories: after a while during the faults,
// and immediately once they have ended.
func (w *Disks) supervise() {
	r, now := w.run, w.run.World.Now()
	r.World.RunAt(now.Plus(superviseInterval), w.supervise)
	if w.scripted {
		return
	}
	for _, n := range r.Cluster.Brokers {
		at, scheduled := w.restartAt[n]
		switch {
		case n.MountPoint != nil && (r.Healed || scheduled && at <= now && w.restarts.OneIn(2)):
			delete(w.restartAt, n)
			addDir(n, w.mount(n))
			Restart(n, shape.Kill)
		case !n.Up() || !n.HasFailedLogDir():
			delete(w.restartAt, n)
		case r.Healed:
			Restart(n, shape.Kill)
		case !scheduled:
			w.restartAt[n] = now.Plus(w.restarts.Tail(offlineTime))
		case at <= now:
			delete(w.restartAt, n)
			Restart(n, []shape.Shutdown{shape.Kill, shape.CleanShutdown}[w.restarts.Below(2)])
		}
	}
}

// Restart stops the node's process and does not wait for it to restart.
func Restart(n *harness.Node, how shape.Shutdown) {
	switch r := n.Run; {
	case how != shape.CleanShutdown && r.Shape.Allows(how.Fault()):
		r.WithFaults(func() { n.Restart(how) }, how.Fault())
	case n.WasStopped(n.Incarnations()):
	case r.Shape.Allows(fault.NodeTerminate):
		r.WithFaults(n.Stop, fault.NodeTerminate)
	default:
		r.Maintain(n.Stop) // only a restart brings a failed directory back
	}
}

func newDisk(n *harness.Node) sim.LogDir { return n.AddDisk(fmt.Sprint("/disk-", len(n.Disks()))) }

// setLogDirs configures the directories of the node's next process.
func setLogDirs(n *harness.Node, dirs []sim.LogDir) {
	n.LogDirs = dirs
	set(n, config.MetadataLogDir, metadataPath)
	set(n, config.LogDirs, pathsOf(dirs))
	n.Note(config.LogDirs, pathsOf(dirs))
}

func set(n *harness.Node, name, value string) {
	if err := n.AddFlags(config.Entry{Name: name, Value: value}); err != nil {
		n.Fail("%v", err)
	}
}

func pathsOf(dirs []sim.LogDir) string {
	var paths []string
	for _, d := range dirs {
		paths = append(paths, d.Path)
	}
	return strings.Join(paths, ",")
}
