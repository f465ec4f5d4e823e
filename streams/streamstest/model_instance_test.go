package streamstest_test

import (
	"bytes"
	"io"
	"io/fs"
	"log/slog"
	"strconv"

	"odradek/core/env"
	"odradek/core/task"
	"odradek/sim"
	simgateway "odradek/sim/gateway"
	"odradek/streams/internal/engine"
	"odradek/streams/internal/graph"
	"odradek/streams/state"
)

// instance is a machine that runs the application.
type instance struct {
	node    *sim.Node
	gateway *simgateway.Gateway // nil unless the engine runs
	dir     *stateDir
}

// stateDir is an instance's state directory.
type stateDir struct {
	id        string
	inventory []engine.LocalStore
	files     map[string][]byte
}

func (r *run) newStateDir() *stateDir {
	r.stateDirs++
	return &stateDir{id: "dir-" + strconv.Itoa(r.stateDirs), files: map[string][]byte{}}
}

func (d *stateDir) Open(name string) (io.ReadCloser, error) {
	data, found := d.files[name]
	if !found {
		return nil, fs.ErrNotExist
	}
	return io.NopCloser(bytes.NewReader(data)), nil
}

func (d *stateDir) Replace(name string, write func(io.Writer) error) error {
	var data bytes.Buffer
	err := write(&data)
	if err == nil {
		d.files[name] = data.Bytes()
	}
	return err
}

func (d *stateDir) Remove(name string) error {
	delete(d.files, name)
	return nil
}

// start starts the instances that are down.
func (r *run) start() {
	for _, in := range r.instances {
		if in.node != nil {
			in.node.Start()
			continue
		}
		in.node = r.World.AddClient("instance-"+in.dir.id, func(w *env.World) {
			w.Loop.Spawn("main", func(t *task.Task) {
				in.gateway = simgateway.New(t, r.Options(w, in.node.Name()))
				if err := r.main(in); err != nil && r.stopped == nil {
					r.stopped = err
				}
				in.gateway = nil
				in.node.Doom(false)
			})
		})
	}
	r.await("the instances have not started", func() bool {
		return r.stopped != nil || r.countRunning() == len(r.instances)
	})
}

// main is what streams.Run does with the zero Config.
func (r *run) main(in *instance) error {
	noInput := func(string) []modelRecord { return nil }
	g, err := graph.Of(newApplication(r.seed, r.code, noInput).Topology).BuildForCluster()
	if err != nil {
		return err
	}
	dir := in.dir
	c := engine.Config{Graph: g, Gateway: in.gateway, InstanceID: dir.id,
		Backend: state.Memory{Files: dir}, Inventory: dir.inventory,
		SaveInventory: func(stores []engine.LocalStore) { dir.inventory = stores }}
	if handler := in.node.Logger(); handler != nil {
		c.Logger = slog.New(handler)
	}
	e, err := engine.New(c)
	if err != nil {
		return err
	}
	return e.Run()
}

func (r *run) countRunning() (running int) {
	for _, in := range r.instances {
		if in.gateway != nil {
			running++
		}
	}
	return running
}

// stop shuts all instances down.
func (r *run) stop() {
	for _, in := range r.instances {
		if g := in.gateway; g != nil {
			in.node.Spawn(0, "SIGTERM", func(*task.Task, *env.World) { g.Stop() })
		}
	}
	r.await("an instance has not exited", func() bool { return r.countRunning() == 0 })
	r.Wait(millis(1))
}

func (in *instance) kill() {
	if in.gateway != nil {
		in.gateway = nil
		in.node.Kill()
	}
}
