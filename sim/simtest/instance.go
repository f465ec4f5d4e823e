package simtest

import (
	"context"
	"fmt"
	"net"
	"sync/atomic"

	"odradek/sim/apprun"
	"odradek/sim/apprun/bridge"
)

// App is the main function of an application. Each call is one process: it creates its own clients
// and state, and runs until ctx is cancelled by a clean shutdown or a crash. When it returns, with
// or without an error, it is restarted. A panic fails the run, unless the process has crashed.
//
// Go cannot kill or suspend a goroutine. A crash therefore disconnects the process forever, and the
// next one may start while it is still running. A pause stops only its traffic.
type App func(ctx context.Context, in *Instance) error

// Instance is one process of an application, on its own simulated machine. Its methods are safe for
// concurrent use.
type Instance struct {
	cluster *Cluster
	process *bridge.Process
	killed  atomic.Bool
}

// Name returns a name such as "app-1". It stays the same across restarts, so it can serve as a
// transactional ID or a group instance ID.
func (in *Instance) Name() string { return in.process.Name }

// Addrs returns the brokers' addresses. Only the dialers of this package can reach them.
func (in *Instance) Addrs() []string { return in.cluster.Addrs() }

// DialContext connects this process to a broker. After a crash, it always fails.
func (in *Instance) DialContext(ctx context.Context, network, address string) (net.Conn, error) {
	return dial(ctx, in.process, network, address)
}

// Dial is like [Instance.DialContext] without a context.
func (in *Instance) Dial(network, address string) (net.Conn, error) {
	return in.DialContext(context.Background(), network, address)
}

// Annotate adds a note to the instance's lane of the timeline, unless the process has crashed.
func (in *Instance) Annotate(format string, args ...any) {
	in.process.Annotate(fmt.Sprintf(format, args...))
}

// Crashed reports whether the process has been killed, or has otherwise ceased to exist. A fake
// database should then ignore its writes. It is false during a clean shutdown.
func (in *Instance) Crashed() bool { return in.killed.Load() || !in.process.Alive() }

// supervised describes an application whose processes are goroutines.
func (c *Cluster) supervised(name string, instances int, app App) apprun.App {
	launch := func(_ int, process *bridge.Process) (apprun.Program, error) {
		ctx, cancel := context.WithCancel(context.Background())
		p := &program{instance: &Instance{cluster: c, process: process}, cancel: cancel}
		go guard(process.Name, func() error { return app(ctx, p.instance) }, p.exit)
		return p, nil
	}
	return apprun.App{Name: name, Instances: instances, Launch: launch}
}

// program is a call of an App.
type program struct {
	instance *Instance
	cancel   context.CancelFunc
	result   atomic.Pointer[error]
}

func (p *program) exit(err error) {
	if isAbrupt(err) && !p.instance.Crashed() {
		p.instance.cluster.end(err)
	}
	p.result.Store(&err)
	p.cancel()
}

// Kill implements apprun.Program.
func (p *program) Kill() {
	p.instance.killed.Store(true)
	p.cancel()
}

// Terminate implements apprun.Program.
func (p *program) Terminate() { p.cancel() }

// Pause implements apprun.Program. A goroutine cannot be suspended.
func (p *program) Pause(bool) {}

// Exited implements apprun.Program.
func (p *program) Exited() (bool, error) {
	if result := p.result.Load(); result != nil {
		return true, *result
	}
	return p.instance.killed.Load(), nil
}
