package apprun

import (
	"fmt"
	"regexp"
	"slices"

	"odradek/sim/apprun/bridge"
)

// InstancesMax limits the instances of one application.
const InstancesMax = 32

// Program controls one running process. Its methods must not wait.
type Program interface {
	// Kill ends the process at once, even if it is paused.
	Kill()
	// Terminate asks the process to shut down.
	Terminate()
	// Pause suspends or resumes the process.
	Pause(paused bool)
	// Exited reports whether the process has ended, and with which error. It is called on every tick,
	// and must return true soon after Kill. The first line of the error should be a summary.
	Exited() (bool, error)
}

// Launcher starts a process of the instance with the given number, from 1. The program's
// connections must belong to p. A Launcher is called with the lock held, and must not wait.
type Launcher func(number int, p *bridge.Process) (Program, error)

// App describes an application.
type App struct {
	// Name is the prefix of the instances' names, as in "app-1".
	Name      string
	Instances int
	Launch    Launcher
	// Finite is set for a program that ends by itself, such as a test suite. It is restarted only
	// after a fault.
	Finite bool
}

// Supervisor runs the instances of the applications under test, and restarts them as a service
// manager would. A Launcher decides what a process is: a command or a goroutine. The methods of a
// Supervisor and of its instances require the cluster's lock.
type Supervisor struct {
	Instances []*Instance
	// OnEnd, if set, is called when a process has ended.
	OnEnd   func(*bridge.Process)
	cluster *bridge.Cluster
}

// newSupervisor returns a supervisor without instances.
func newSupervisor(c *bridge.Cluster) *Supervisor {
	s := &Supervisor{cluster: c}
	c.Observe(bridge.Observer{Tick: func() {
		for _, i := range s.Instances {
			i.tick()
		}
	}})
	return s
}

// Start launches the instances of an application. Their numbers continue after those of any
// earlier application with the same name.
func (s *Supervisor) Start(app App) ([]*Instance, error) {
	if app.Instances < 1 || app.Instances > InstancesMax {
		return nil, fmt.Errorf("an application has 1 to %d instances, not %d", InstancesMax,
			app.Instances)
	}
	valid := regexp.MustCompile(`^[A-Za-z][A-Za-z0-9_-]{0,39}$`)
	if !valid.MatchString(app.Name) || app.Name == "broker" {
		return nil, fmt.Errorf(`invalid application name %.80q: use a letter and up to 39 more letters, `+
			`digits, "-" or "_", other than "broker"`, app.Name)
	}
	var started []*Instance
	for number := 1; len(started) < app.Instances; number++ {
		name := fmt.Sprint(app.Name, "-", number)
		if s.Instance(name) != nil {
			continue
		}
		i := &Instance{Name: name, supervisor: s, app: app, number: number}
		s.Instances = append(s.Instances, i)
		started = append(started, i)
		if err := i.launch(); err != nil {
			return nil, fmt.Errorf("%s cannot start: %w", name, err)
		}
	}
	return started, nil
}

// Instance returns the instance with the given name, or nil.
func (s *Supervisor) Instance(name string) *Instance {
	at := slices.IndexFunc(s.Instances, func(i *Instance) bool { return i.Name == name })
	if at < 0 {
		return nil
	}
	return s.Instances[at]
}

// Close kills every program. It does not change the world, which may have failed.
func (s *Supervisor) Close() {
	for _, i := range s.Instances {
		i.Finished = true
		if i.program != nil {
			i.program.Kill()
			i.program = nil
		}
	}
}
