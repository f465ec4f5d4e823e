package testbed

import (
	"fmt"
	"log/slog"
	"slices"
	"time"

	"odradek/client/gateway"
	"odradek/core/env"
	"odradek/core/task"
	"odradek/sim"
	simgateway "odradek/sim/gateway"
)

// instance is a machine with a supervisor that restarts the program.
type instance struct {
	node    *sim.Node
	wanted  bool     // whether the supervisor should keep the program running
	held    bool     // whether the operator keeps it stopped nevertheless
	version int      // see Process.Version
	process *Process // the most recent process, or nil before the first start
	disk    disk
}

// Process is one execution of Config.Main.
type Process struct {
	// Name identifies the process in reports, such as "instance-2 (process 3)".
	Name string
	// ID simulates a persistent identity stored in the instance's files. It changes when the files are
	// lost.
	ID string
	// Version is the version of the program to run. It is 0 until Bed.Roll or Bed.StartAll changes it.
	Version int
	Gateway gateway.Gateway
	Files   Files
	Logger  *slog.Logger
	// Note is a value that the program can attach to its next commit attempt. It is then moved to
	// Commit.Note.
	Note any

	bed        *Bed
	instance   *instance
	task       *task.Task
	options    simgateway.Options
	threads    int // the number of running threads
	threadExit task.Signal
	client     *simgateway.Gateway
}

func (b *Bed) addInstance(wanted bool) {
	in := &instance{wanted: wanted, disk: disk{files: map[string][]byte{}}}
	b.instances = append(b.instances, in)
	in.node = b.World.AddClient(fmt.Sprint("instance-", len(b.instances)), func(w *env.World) {
		w.Loop.Spawn("main", func(t *task.Task) {
			if in.wanted && !in.held {
				p := b.newProcess(in, t, w)
				if err := b.config.Main(p); err != nil {
					b.fail(RuleExit, p.Name, "%v", err)
				}
			}
			b.exit(in, false)
		})
	})
}

func (b *Bed) newProcess(in *instance, t *task.Task, w *env.World) *Process {
	name := in.node.Name()
	if in.process != nil {
		b.faults.harmDisk(in)
	}
	p := &Process{Name: fmt.Sprintf("%s (process %d)", name, in.node.Incarnations()),
		ID: fmt.Sprintf("%s.%d", name, in.disk.losses), Logger: slog.New(slog.DiscardHandler),
		Version: in.version, bed: b, instance: in, task: t}
	if h := in.node.Logger(); h != nil {
		p.Logger = slog.New(h)
	}
	p.options = b.Options(w, name)
	p.options.PollRecordsMax = []int{0, 1, 5}[b.faults.random.Below(3)]
	p.client = p.newClient(t)
	p.Gateway, p.Files = auditedGateway{p.client, p}, Files{p}
	in.process = p
	return p
}

func (p *Process) newClient(t *task.Task) *simgateway.Gateway {
	o := p.options
	o.Inject = func(at simgateway.Point) bool { return p.bed.faults.atPoint(p, t, at) }
	return simgateway.New(t, o)
}

// exit ends an instance's process and schedules its restart.
func (b *Bed) exit(in *instance, powerLoss bool) {
	in.node.Doom(powerLoss)
	delay := min(time.Millisecond+b.faults.random.Tail(SessionTimeout/4), 2*SessionTimeout)
	b.World.RunAt(b.World.Now().Plus(delay), func() {
		if in.wanted && !in.held {
			in.node.Start()
		}
	})
}

// Alive reports whether the process has neither exited nor crashed.
func (p *Process) Alive() bool {
	return p.instance.process == p && p.instance.node.Up() && !p.instance.node.Doomed()
}

// terminate asks the instance's process to stop.
func (in *instance) terminate() {
	if p := in.process; p != nil && p.Alive() {
		in.node.Spawn(0, "SIGTERM", func(*task.Task, *env.World) { p.client.Stop() })
	}
}

// Stop asks all instances to stop, and reports whether they exit within RecoveryTimeout.
func (b *Bed) Stop() bool {
	for _, in := range b.instances {
		in.wanted = false
		in.terminate()
	}
	return b.Await(func() bool {
		return !slices.ContainsFunc(b.instances, func(in *instance) bool { return in.node.Up() })
	})
}
