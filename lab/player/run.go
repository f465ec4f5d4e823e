package player

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"runtime/debug"
	"time"

	"odradek/lab/player/clients"
	"odradek/lab/player/observe"
	"odradek/lab/player/stage"
	"odradek/lab/scenario"
	"odradek/sim"
	"odradek/sim/chance"
)

// run is one execution of a file.
type run struct {
	file    *scenario.File
	stage   *stage.Stage
	traffic *stage.Traffic
	faults  *stage.Injector
	clients *clients.Clients
	// flights is nil without Options.Flights.
	flights *stage.Flights

	// faultDraws chooses the random faults.
	faultDraws   chance.Stream
	expectations []Expectation
	// readings has the values of each measure that the scenario names.
	readings map[string][]reading
	// links is the traffic before the final reads.
	links []stage.LinkVolume
	// err is a *scenario.Error once the run cannot continue.
	err error
	// result is set by finish.
	result *Result
}

// startRun boots the cluster and executes the file.
func startRun(ctx context.Context, file *scenario.File, options Options) *run {
	seed := cmp.Or(options.Seed, file.Seed)
	r := &run{file: file, faultDraws: chance.New(seed, "faults"), readings: map[string][]reading{}}
	r.stage = stage.New(ctx, stage.Config{
		Seed:     seed,
		Protocol: file.Scope.Protocol,
		Record:   options.Record,
		Narrate:  options.Narrate,
		Mark:     r.mark,
	})
	r.traffic = stage.NewTraffic(r.stage, seed)
	if options.Flights {
		r.flights = stage.NewFlights(r.traffic)
	}
	r.faults = stage.NewInjector(r.stage, r.traffic)
	r.stop(0, r.guard(r.boot))
	r.execute(file.Defaults)
	r.execute(file.Statements)
	return r
}

func (r *run) boot() error {
	if err := r.stage.Boot(r.file.Scope); err != nil {
		return err
	}
	r.clients = clients.New(r.stage, r.addClient)
	return nil
}

func (r *run) addClient(name, rack string, boot sim.Boot) *sim.Node {
	m := r.stage.AddClient(name, rack, boot)
	r.faults.UpdateLinks()
	return m.Node
}

func (r *run) mark(stored observe.Stored) observe.Origin {
	return r.clients.Mark(stored)
}

// execute runs statements until one fails.
func (r *run) execute(statements []*scenario.Statement) {
	for _, s := range statements {
		if r.err != nil {
			return
		}
		if s.IsDeclaration() {
			continue
		}
		isFirst := r.stage.Line == 0
		r.stage.Line = s.Line
		if isFirst && len(r.stage.Nodes()) > 1 {
			r.stage.Narrate(stage.KindProcess, r.stage.Observer.Quorum().Leader, "is the active controller")
		}
		if err := r.guard(func() error { return r.step(s) }); err != nil {
			r.stop(s.Line, fmt.Errorf("%.200s: %w", s.Text, err))
		}
	}
}

// stop ends the run if err is its first error.
func (r *run) stop(line int, err error) {
	if err == nil || r.err != nil {
		return
	}
	if failure, ok := errors.AsType[*sim.Failure](err); ok && r.stage.Protocol != nil {
		err = fmt.Errorf("the variant %s has stopped the run, because it broke an assumption "+
			"of the broker: %v\n%s", r.stage.Protocol.Name, err, failure.Detail)
	}
	r.err = &scenario.Error{File: r.file.Name, Line: line, Err: err}
}

// guard turns a panic into a failure of the world, as the simulator does within its events.
func (r *run) guard(fn func() error) (err error) {
	defer func() {
		if cause := recover(); cause != nil {
			r.stage.World.FailWith(&sim.Failure{
				Who: "world", Rule: "no-panic", Reason: fmt.Sprint(cause), Detail: string(debug.Stack()),
			})
		}
		err = cmp.Or(r.stage.Err(), err)
	}()
	return fn()
}

func (r *run) step(s *scenario.Statement) error {
	if s.Fault != nil {
		return r.faults.Inject(s)
	}
	switch s.Name {
	case "do", "repeat": // the parser has unrolled the lines
	case "random-faults":
		return r.randomFaults(s)
	case "latency", "bandwidth", "packet-loss", "disk":
		return r.setSpeed(s)
	case "heal":
		return r.heal(s)
	case "hold", "drop", "watch":
		return r.traffic.AddRule(s)
	case "release":
		return r.traffic.Release(s)
	case "step":
		return r.stepMessage(s)
	case "wait":
		return r.wait(s)
	case "expect":
		r.expect(s)
	case "show":
		r.show(s)
	case "say":
		r.stage.Narrate(stage.KindSay, "#", s.Get("text"))
	case "let":
		return r.let(s)
	case "reassign":
		if p := r.stage.Protocol; p != nil && (p.Commit != nil || p.Elect != nil) {
			r.stage.Note("during a reassignment, the variant's rules count the old and the new replicas " +
				"as one set, so two quorums may not overlap")
		}
		return r.clients.Do(s)
	default:
		return r.clients.Do(s)
	}
	return nil
}

func (r *run) setSpeed(s *scenario.Statement) error {
	r.stage.Narrate(stage.KindSpeed, "world", s.Text)
	if s.Name != "disk" {
		return r.traffic.SetLinks(s)
	}
	selected, err := r.stage.Select(s.List("on")...)
	if err != nil {
		return err
	}
	for _, m := range r.stage.List(selected) {
		if s.Has("writeback") {
			m.Disk().WriteBackAfter(s.Duration("writeback")) // 0 for "never"
		}
		if s.Has("sync") {
			m.Disk().FixLatency(s.Duration("sync"))
		}
		if s.Duration("sync") >= time.Second {
			m.DiskSlowed()
		}
	}
	return nil
}

func (r *run) heal(s *scenario.Statement) error {
	if s.Has("target") || s.Has("between") {
		return r.faults.Heal(s)
	}
	r.faults.HealAll()
	r.traffic.Heal()
	return nil
}

func (r *run) stepMessage(s *scenario.Statement) error {
	err := r.traffic.Step(s)
	if errors.Is(err, stage.ErrNoMessage) {
		return r.timeOut(s, Expectation{Expected: "a matching message", Actual: "none"})
	}
	return err
}

func (r *run) let(s *scenario.Statement) error {
	name, err := r.stage.Resolve(s.Get("target"))
	if err != nil {
		return err
	}
	r.stage.Let(s.Get("name"), name)
	r.stage.Narrate(stage.KindSay, "let", s.Get("name")+" = "+name)
	return nil
}
