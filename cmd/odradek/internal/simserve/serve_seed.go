package simserve

import (
	"context"
	"errors"
	"fmt"
	"net"
	"net/http"
	"os"
	"time"

	"odradek/cmd/internal/cli"
	"odradek/sim"
	"odradek/sim/apprun"
	"odradek/sim/apprun/bridge"
)

// seedRun is the state of one seed.
type seedRun struct {
	*campaign
	seed uint64
	// control is set for the repetition of a seed without faults.
	control   bool
	run       *apprun.Run
	listeners []*serveListener
	started   []*appInstance
	apiURL    string
	schemas   seedRegistry
	// dir has the files of the commands, or is "" if there are none.
	dir string
	// capture writes to historyFile. Both are nil without --history.
	capture     *apprun.Capture
	historyFile *os.File
	// abort ends the run as inconclusive, because a real port or the history has failed.
	abort context.CancelCauseFunc
}

// outcome is the result of a seed.
type outcome struct {
	*apprun.Result
	wall time.Duration
	// history is nil unless the history is in a temporary file.
	history *os.File
}

// runSeed runs a seed to its end. It returns an error if the cluster cannot start.
func (c *campaign) runSeed(ctx context.Context, seed uint64) (*outcome, error) {
	o, err := c.runOnce(ctx, seed, false)
	if err != nil || !o.NeedsControl() {
		return o, err
	}
	c.out.event(seed, bridge.Event{At: o.Report.Simulated, Kind: bridge.Notice, Who: bridge.Tester,
		Text: "records are missing; repeating the run without faults, to see whether they are filtered"})
	control, err := c.runOnce(ctx, seed, true)
	if err != nil {
		o.discardHistory()
		return nil, err
	}
	o.wall += control.wall
	o.Compare(control.Result)
	if cause := context.Cause(ctx); cause != nil && errors.Is(control.Err, cause) {
		o.Verdict = apprun.Inconclusive
		o.Err = cause
	}
	return o, nil
}

func (c *campaign) runOnce(parent context.Context, seed uint64, control bool) (*outcome, error) {
	began := time.Now()
	ctx, abort := context.WithCancelCause(parent)
	defer abort(nil)
	r := &seedRun{campaign: c, seed: seed, control: control, abort: abort}
	apiListener, err := net.Listen("tcp", c.apiAddress.String())
	if err != nil {
		return nil, &cli.Error{Message: err.Error(), Hint: "choose another port with --api"}
	}
	defer apiListener.Close()
	r.apiURL = "http://" + apiListener.Addr().String()
	defer r.closePorts()
	if err := r.reservePorts(); err != nil {
		return nil, &cli.Error{Message: err.Error(),
			Hint: "choose other ports with --port, or free ones with --port 0"}
	}
	stopRegistry, err := r.serveRegistry()
	if err != nil {
		return nil, err
	}
	defer stopRegistry()
	if err := r.startCluster(); err != nil {
		return nil, err
	}
	if err = r.open(ctx); err != nil {
		abort(err)
		err = apprun.MarkInconclusive(err)
	} else {
		server := r.serveAPI(apiListener)
		err = r.test(ctx)
		server.Close()
	}
	history := r.finishHistory(ctx)
	result := r.run.Close(err)
	r.removeInstances()
	r.adjustVerdict(result, context.Cause(ctx), context.Cause(parent))
	return &outcome{result, time.Since(began), history}, nil
}

func (r *seedRun) reservePorts() error {
	first := r.port
	for index := range 1 + r.instances {
		l := &serveListener{index: index}
		r.listeners = append(r.listeners, l)
		if err := l.reserve(first, r.nodes); err != nil {
			return err
		}
		first = 0
	}
	return nil
}

func (r *seedRun) closePorts() {
	for _, l := range r.listeners {
		l.close()
	}
}

// syncPorts requires the cluster's lock.
func (r *seedRun) syncPorts() {
	for _, l := range r.listeners {
		l.follow(r.run.Cluster, r.abort)
	}
}

func (r *seedRun) startCluster() (err error) {
	config := r.config
	config.Cluster.Seed = r.seed
	config.Control = r.control
	config.OnEvent = func(e bridge.Event) { r.out.event(r.seed, e) }
	for _, l := range r.listeners {
		config.Cluster.Listeners = append(config.Cluster.Listeners, l.addresses())
	}
	if r.run, err = apprun.Start(config); err != nil {
		return r.bootError(err)
	}
	if r.schemas.Registry != nil {
		r.run.Codec = r.schemas.Registry
	}
	r.warnOnce.Do(func() {
		for _, warning := range r.run.Cluster.Warnings {
			fmt.Fprintf(r.console.Err, "warning: %s\n", warning)
		}
	})
	return nil
}

// bootError chooses the exit status for a cluster that has not started.
func (r *seedRun) bootError(err error) error {
	if _, isBug := errors.AsType[*sim.Failure](err); isBug {
		return &cli.StatusError{Status: cli.ExitBrokerBug,
			Err: fmt.Errorf("seed %d: this is a bug in Odradek: %w", r.seed, err)}
	}
	if len(r.settings) > 0 {
		return cli.Usagef("--set: %v", err)
	}
	return err
}

// open creates the topics and then opens the ports, so a client that can connect finds the topics.
func (r *seedRun) open(ctx context.Context) (err error) {
	if err := r.startHistory(); err != nil {
		return err
	}
	c := r.run.Cluster
	for _, t := range r.newTopics {
		var configs []string
		if r.isChecked(t.name) {
			configs = apprun.TopicConfigs
		}
		if err := c.CreateTopic(ctx, t.name, t.partitions, configs...); err != nil {
			return err
		}
	}
	shared := r.listeners[0]
	shared.owner.Store(r.run.Client)
	c.Do(func() {
		c.Observe(bridge.Observer{Tick: r.syncPorts})
		r.syncPorts()
		if err = context.Cause(ctx); err != nil {
			return
		}
		r.out.ready(r.seed, readyFields{shared.bootstrap(), r.apiURL, r.schemas.url})
		if r.instances == 0 {
			err = r.run.Nemesis.Start() // before the API can receive POST /heal
		}
	})
	return err
}

func (r *seedRun) serveAPI(l net.Listener) *http.Server {
	handler := &serveAPI{
		Run:       r.run,
		Seed:      r.seed,
		Addresses: r.listeners[0].addresses(),
		HasFaults: r.config.Faults.Classes != 0 || r.config.Faults.Script != nil,
		SyncPorts: r.syncPorts,
	}
	server := handler.Server()
	go func() {
		if err := server.Serve(l); !errors.Is(err, http.ErrServerClosed) {
			r.abort(fmt.Errorf("serve the HTTP API: %w", err))
		}
	}()
	return server
}

// test returns the argument for apprun.Run.Close.
func (r *seedRun) test(ctx context.Context) error {
	if r.instances == 0 {
		return r.run.Cluster.Wait(ctx, r.time, nil)
	}
	if err := r.createDirs(); err != nil {
		return apprun.MarkInconclusive(err)
	}
	if err := r.runSetup(ctx); err != nil {
		return err
	}
	app := apprun.App{Name: appName, Instances: r.instances, Launch: r.launch}
	switch {
	case r.plan != nil:
		return r.run.Check(ctx, r.plan, app, r.userCheck(ctx))
	case r.timeout == 0:
		return r.run.Watch(ctx, app, r.time)
	}
	return r.watchUntilTimeout(ctx, app)
}

// watchUntilTimeout lets a command that exceeds --timeout shut down without faults.
func (r *seedRun) watchUntilTimeout(ctx context.Context, app apprun.App) error {
	expired := fmt.Errorf("the command has not exited within the --timeout of %v", r.timeout)
	limited, cancel := context.WithTimeoutCause(ctx, r.timeout, expired)
	defer cancel()
	err := r.run.Watch(limited, app, r.time)
	if errors.Is(err, expired) {
		r.hurry()
		_ = r.run.Heal()        // Close reports a cluster that has failed
		_ = r.run.StopApps(ctx) // Close kills any process that remains
	}
	return err
}

// adjustVerdict accounts for what package apprun does not see. cause is why this seed was
// cancelled, and campaignCause is why all seeds were. Both may be nil.
func (r *seedRun) adjustVerdict(result *apprun.Result, cause, campaignCause error) {
	switch {
	case result.Verdict == apprun.BrokerBug:
	case result.Verdict == apprun.Fail && !errors.Is(result.Err, cause): // proved
	case cause != nil && !errors.Is(cause, campaignCause): // aborted
		result.Verdict, result.Err = apprun.Inconclusive, cause
	case cause != nil && r.instances == 0: // the normal end of a server
		result.Verdict, result.Err = apprun.Pass, nil
	case cause != nil && result.Verdict != apprun.Pass && errors.Is(result.Err, cause):
		result.Verdict, result.Err = apprun.Inconclusive, cause
	case result.Verdict == apprun.Inconclusive:
		result.Err = r.explain(result.Err)
	}
}
