package simulation

import (
	"encoding/json"
	"io"
	"slices"
	"time"

	"odradek/client/gateway"
	"odradek/sim/chance"
	"odradek/sim/testbed"
	"odradek/streams/internal/engine"
	"odradek/streams/internal/graph"
	"odradek/streams/internal/store"
	"odradek/streams/internal/task"
	"odradek/streams/internal/topics"
	"odradek/streams/state"
)

const inventoryFile = "inventory"

// process is a simulated process. It runs an engine and implements engine.Observer for it.
type process struct {
	*testbed.Process
	engine.NoObserver
	run     *run
	graph   *graph.Graph
	engine  *engine.Engine
	err     error   // the error that Engine.Run returned
	opened  bool    // whether a task has started
	pending []event // not yet attached to a commit
	// globals[i] lists the updates that produce the current contents of the store graph.Globals[i].
	globals [][]store.Record
}

// transaction is what a process attaches to a commit.
type transaction struct {
	topics *topics.Set
	tasks  []engine.TaskID
	events []event
}

// event is a task's start or one of its steps.
type event struct {
	task    engine.TaskID
	start   *start // nil for a step
	step    task.Step
	globals [][]store.Record // the global stores' updates that the step saw
}

// start is the state that a task restored.
type start struct {
	offsets []gateway.Offset
	stores  map[string]contents
	topics  *topics.Set
}

// main is the program of each simulated process.
func (r *run) main(host *testbed.Process) error {
	g, err := r.Versions[host.Version].Build()
	if err != nil {
		return err
	}
	p := &process{Process: host, run: r, graph: g, globals: make([][]store.Record, len(g.Globals))}
	p.engine, err = engine.New(engine.Config{
		Graph: g, Gateway: host.Gateway, InstanceID: host.ID, Logger: host.Logger, Observer: p,
		Backend:   state.Memory{Files: host.Files, SnapshotBytes: r.snapshotBytes},
		Inventory: p.loadInventory(), SaveInventory: p.saveInventory,
		Policy: r.Policy, Standbys: r.standbys, CommitInterval: r.commitInterval,
		TakeoverLagMax: r.takeoverLagMax, ReorderBytes: r.reorderBytes,
		SessionTimeout: testbed.SessionTimeout, ProcessingTimeout: 2 * testbed.SessionTimeout,
		TransactionTimeout: testbed.TransactionTimeout, MaintenanceInterval: r.maintenanceInterval(),
	})
	if err != nil {
		return err
	}
	r.processes = append(r.processes, p)
	r.onStart(p)
	if p.err = p.engine.Run(); r.mayStop(p) {
		return nil
	}
	return p.err
}

// maintenanceInterval is long if the engines must notice a change without their periodic check.
func (r *run) maintenanceInterval() time.Duration {
	if r.incident.Followers > 0 {
		return time.Minute
	}
	return 2 * time.Second
}

func (p *process) loadInventory() (stores []engine.LocalStore) {
	if f, err := p.Files.Open(inventoryFile); err != nil || json.NewDecoder(f).Decode(&stores) != nil {
		return nil
	}
	return stores
}

func (p *process) saveInventory(stores []engine.LocalStore) {
	write := func(w io.Writer) error { return json.NewEncoder(w).Encode(stores) }
	_ = p.Files.Replace(inventoryFile, write) // the inventory is only a hint
}

// Opened implements engine.Observer.
func (p *process) Opened(id engine.TaskID, offsets []gateway.Offset) {
	s := &start{offsets: slices.Clone(offsets), stores: map[string]contents{},
		topics: p.engine.Topics()}
	p.opened = true
	p.run.onOpened(p, id)
	for _, o := range offsets {
		l := p.run.logOf(s.topics, o.TopicPartition)
		if first, known := p.run.firstOffsets[l]; !known || o.Offset < first {
			p.run.firstOffsets[l] = o.Offset
		}
	}
	specs := p.graph.Subtopologies[id.Subtopology].Stores
	for local, partition := range p.engine.Stores {
		if partition == id.Partition && slices.Contains(specs, local.Spec) {
			s.stores[local.Spec.Name] = contentsOf(local.Committed())
		}
	}
	p.pending = slices.DeleteFunc(p.pending, func(e event) bool { return e.task == id })
	p.pending = append(p.pending, event{task: id, start: s})
}

// Step implements engine.Observer.
func (p *process) Step(id engine.TaskID, step *task.Step) {
	p.pending = append(p.pending, event{task: id, step: *step, globals: slices.Clone(p.globals)})
	if p.run.incident.Backlog {
		random := chance.New(p.run.Seed, "slowness of "+id.String())
		_ = p.Gateway.Sleep(time.Millisecond << random.Below(7)) // the engine notices a stop itself
	}
}

// Committing implements engine.Observer.
func (p *process) Committing(ids []engine.TaskID) {
	var included, rest []event
	for _, e := range p.pending {
		if slices.Contains(ids, e.task) {
			included = append(included, e)
		} else {
			rest = append(rest, e)
		}
	}
	p.Note, p.pending = &transaction{p.engine.Topics(), slices.Clone(ids), included}, rest
}

// GlobalOpened implements engine.Observer.
func (p *process) GlobalOpened(spec *graph.Store, initial store.Committed) {
	p.GlobalCleared(spec)
	for _, r := range contentsOf(initial) {
		p.GlobalUpdated(spec, []store.Record{{Key: r.Key, Value: r.Value, Time: r.Timestamp}})
	}
}

// GlobalUpdated implements engine.Observer.
func (p *process) GlobalUpdated(spec *graph.Store, records []store.Record) {
	i := slices.Index(p.graph.Globals, spec)
	p.globals[i] = append(p.globals[i], records...)
}

// GlobalCleared implements engine.Observer.
func (p *process) GlobalCleared(spec *graph.Store) {
	p.globals[slices.Index(p.graph.Globals, spec)] = nil
}
