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
	"odradek/sim/model"
	"odradek/sim/model/frames"
	"odradek/sim/server"
)

const (
	// bootPoll is how often the client looks whether the broker serves.
	bootPoll = time.Millisecond
	// patience is how long all scripts may take, in simulated time: each waits for
	// seconds at most, here and there.
	patience = time.Hour
)

// Play plays scripts, one after the other, against one fresh broker of some shards,
// and hands each transcript to use. The seed decides how fast everything is and in
// which order things happen. An error means that a
// script could not be played to its end, or that the broker broke the world's own
// rules.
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

// withBroker boots a broker in a world of its own, and has a client do something as soon as it
// serves.
func withBroker(c sim.Config, shards int, settings config.Sources,
	do func(t *task.Task, w *env.World, broker env.Address) error) error {
	world := sim.New(c)
	broker, err := server.Add(world, server.Config{ID: 1, Shards: shards, Settings: settings})
	if err != nil {
		return err
	}
	return ask(world, broker.Serves, func(t *task.Task, w *env.World) error {
		return do(t, w, broker.Address())
	})
}

// ask has a client do something in a world as soon as its brokers serve.
func ask(world *sim.World, serve func() bool, do func(t *task.Task, w *env.World) error) error {
	var err error
	done := false
	world.AddClient("client", func(w *env.World) {
		w.Loop.Spawn("ask the broker", func(t *task.Task) {
			for !serve() {
				t.Sleep(bootPoll)
			}
			err = do(t, w)
			done = true
		})
	})
	ended := world.RunWhile(world.Now().Plus(patience), func() bool { return !done })
	report := world.Close()
	switch {
	case report.Failure != nil:
		return errors.New(report.String())
	case err != nil:
		return err
	case !ended:
		return fmt.Errorf("the client timed out after %v", patience)
	}
	return nil
}

// PlayJudged plays scripts as Play does, and has sim/model judge every answer.
func PlayJudged(seed uint64, shards int, names []string, wrong func(error)) error {
	return playJudged(seed, shards, names, func(over *frames.Transport) { over.Wrong = wrong })
}

// PlayAltered plays scripts as PlayJudged does, and has the judge look at every answer with some
// field changed as well.
func PlayAltered(seed uint64, names []string, altered *frames.Altered) error {
	return playJudged(seed, 1, names, func(over *frames.Transport) {
		over.Wrong = func(error) {} // PlayJudged is for that
		over.Before = func(x *model.Exchange) { altered.Alter(over.Judge, x) }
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
				Judge: model.NewJudge("", broker), Now: t.Now, Wall: w.Clock.Wall}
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
