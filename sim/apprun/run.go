package apprun

import (
	"context"
	"slices"
	"time"

	"odradek/sim/apprun/bridge"
)

// ClientName names the machine of the clients that the supervisor does not run.
const ClientName = "client"

// Config describes a run.
type Config struct {
	Cluster bridge.Config
	Faults  NemesisConfig
	// Control disables all faults, including injected ones; see Result.NeedsControl.
	Control bool
	// OnEvent, if set, is called with the cluster's lock held.
	OnEvent func(bridge.Event)
}

// Run is one seed's cluster, applications and faults. Its methods take the cluster's lock, and
// those of its fields require it; see package bridge.
type Run struct {
	Cluster *bridge.Cluster
	Apps    *Supervisor
	Nemesis *Nemesis
	// Client is the process of the machine ClientName.
	Client *bridge.Process
	// Codec, if it is set before Check, encodes the input and decodes the records of all topics.
	Codec Codec

	control bool
	// These belong to Check. healedAt is the end of its faults, or 0.
	counts   *Counts
	warning  string
	checked  bool
	healedAt time.Duration
}

// Start boots a cluster without faults or applications. The caller must call Close.
func Start(config Config) (*Run, error) {
	c, err := bridge.Start(config.Cluster)
	if err != nil {
		return nil, err
	}
	r := &Run{Cluster: c, control: config.Control}
	if config.Control {
		config.Faults = NemesisConfig{}
	}
	c.Do(func() {
		c.Observe(bridge.Observer{Event: config.OnEvent})
		r.Client = c.StartProcess(ClientName)
		r.Apps = newSupervisor(c)
		r.Nemesis = newNemesis(c, r.Apps, config.Cluster.Seed, config.Faults)
	})
	return r, nil
}

// Do calls fn with the lock held, unless the cluster has stopped.
func (r *Run) Do(fn func() error) (err error) {
	r.Cluster.Do(func() {
		if err = r.Cluster.Err(); err == nil {
			err = fn()
		}
	})
	return err
}

// StartApp launches the instances of an application.
func (r *Run) StartApp(app App) (instances []*Instance, err error) {
	err = r.Do(func() (err error) {
		instances, err = r.Apps.Start(app)
		return err
	})
	return instances, MarkInconclusive(err)
}

// Inject applies a fault, or makes it wait for its time or its request.
func (r *Run) Inject(f Fault) error {
	if r.control {
		return nil
	}
	return r.Do(func() error { return r.Nemesis.Inject(f) })
}

// StartFaults begins the faults of Config.Faults.
func (r *Run) StartFaults() error { return r.Do(r.Nemesis.Start) }

// Heal ends all faults. Brokers and instances then take some time to recover.
func (r *Run) Heal() error {
	return r.Do(func() error {
		r.Nemesis.Heal()
		return nil
	})
}

// StopApps shuts all instances down cleanly, and waits until they have exited.
func (r *Run) StopApps(ctx context.Context) error {
	return r.Cluster.Await(ctx, 0, func() bool {
		for _, i := range r.Apps.Instances {
			i.Finished = true
			i.Terminate()
		}
		return every(r.Apps.Instances, (*Instance).Down)
	})
}

// Quiesce ends all clients and faults, unless the cluster has stopped. Afterwards only the tester
// can reach the brokers. The purpose is shown to the user.
func (r *Run) Quiesce(purpose string) {
	r.Cluster.Do(func() {
		if r.Cluster.Err() != nil {
			return
		}
		r.notify(purpose)
		r.Nemesis.Heal()
		r.Apps.Close()
		r.Cluster.EndProcesses()
	})
}

func (r *Run) notify(text string) {
	r.Cluster.Emit(bridge.Event{Kind: bridge.Notice, Who: bridge.Tester, Text: text})
}

func every(instances []*Instance, holds func(*Instance) bool) bool {
	return !slices.ContainsFunc(instances, func(i *Instance) bool { return !holds(i) })
}
