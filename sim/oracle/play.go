package oracle

import (
	"errors"
	"fmt"
	"time"

	"odradek/core/env"
	"odradek/core/metadata/config"
	"odradek/core/task"
	scripts "odradek/jepsen/oracle"
	"odradek/sim"
	"odradek/sim/cluster"
	"odradek/sim/invariants"
	"odradek/sim/model"
	"odradek/sim/model/frames"
	"odradek/sim/server"
)

const (
	// bootPoll is the interval at which the client checks whether the broker is serving.
	bootPoll = time.Millisecond
	// runTimeout limits the simulated time for all scripts together. Each script waits only a few
	// seconds.
	runTimeout = time.Hour
)

// Play runs the scripts in order against one fresh broker with the given number of shards, and
// passes each transcript to use. The seed determines all timing and ordering. An error means that a
// script did not finish or that the broker violated a simulator invariant.
func Play(seed uint64, shards int, names []string,
	use func(name, transcript string) error) error {
	settings := config.Sources{FileName: "settings.properties", File: scripts.Settings}
	err := withBroker(sim.Config{Seed: seed}, shards, settings,
		func(t *task.Task, w *env.World, broker env.Address) error {
			return playAll(&transport{task: t, world: w, broker: broker}, names, use)
		})
	if err != nil {
		return fmt.Errorf("seed %d: %w", seed, err)
	}
	return nil
}

// withBroker boots a broker in a new world, and runs do on a client once it is serving.
func withBroker(c sim.Config, shards int, settings config.Sources,
	do func(t *task.Task, w *env.World, broker env.Address) error) error {
	nodes := cluster.New(sim.New(c), invariants.Config{})
	broker, err := nodes.Add(server.Config{ID: 1, Shards: shards, Settings: settings})
	if err != nil {
		return err
	}
	return runClient(nodes, func(t *task.Task, w *env.World) error {
		return do(t, w, broker.Address())
	})
}

// runClient runs do on a client once all nodes serve, and then closes the world.
func runClient(nodes *cluster.Cluster, do func(t *task.Task, w *env.World) error) error {
	world := nodes.World
	var err error
	done := false
	// The name is the client's host, which ACLs with a CIDR range need to be an IP address.
	world.AddClient("198.51.100.1", func(w *env.World) {
		w.Loop.Spawn("ask the broker", func(t *task.Task) {
			for !nodes.AllServe() {
				t.Sleep(bootPoll)
			}
			err = do(t, w)
			done = true
		})
	})
	ended := world.RunWhile(world.Now().Plus(runTimeout), func() bool { return !done })
	report := nodes.Close()
	switch {
	case report.Failure != nil:
		return errors.New(report.String())
	case err != nil:
		return err
	case !ended:
		return fmt.Errorf("the client timed out after %v", runTimeout)
	}
	return nil
}

// PlayJudged is like Play, but checks every response against sim/model.
func PlayJudged(seed uint64, shards int, names []string, wrong func(error)) error {
	return playJudged(seed, shards, names, func(over *frames.Transport) { over.Wrong = wrong })
}

// PlayAltered is like PlayJudged, but also has the judge check mutations of every response.
func PlayAltered(seed uint64, names []string, altered *frames.Altered) error {
	return playJudged(seed, 1, names, func(over *frames.Transport) {
		over.Wrong = func(error) {} // ignore mismatches; PlayJudged checks for them
		over.Before = func(x *model.Exchange) { altered.Alter(over.Check, x) }
	})
}

func playJudged(seed uint64, shards int, names []string, prepare func(*frames.Transport)) error {
	settings := config.Sources{FileName: "settings.properties", File: scripts.Settings}
	return withBroker(sim.Config{Seed: seed}, shards, settings,
		func(t *task.Task, w *env.World, address env.Address) error {
			broker, err := frames.Broker()
			if err != nil {
				return err
			}
			over := &frames.Transport{Transport: &transport{task: t, world: w, broker: address},
				Check: model.NewChecker("", broker), Now: t.Now, Wall: w.Clock.Wall}
			prepare(over)
			for _, name := range names {
				script, err := scripts.Load(name)
				if err != nil {
					return err
				}
				if _, err := frames.Play(script, "", over); err != nil {
					return err
				}
			}
			return nil
		})
}

func playAll(on scripts.Transport, names []string, use func(name, transcript string) error) error {
	for _, name := range names {
		script, err := scripts.Load(name)
		if err != nil {
			return err
		}
		transcript, err := scripts.Run(script, on)
		if err != nil {
			return fmt.Errorf("%w\nafter:\n%s", err, transcript)
		}
		if err := use(name, transcript); err != nil {
			return err
		}
	}
	return nil
}
