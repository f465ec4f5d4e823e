package streamkill

import (
	"errors"
	"math/rand/v2"
	"os"
	"syscall"
	"time"

	"odradek/jepsen/live"
	"odradek/netio/wait"
)

// fault injects a failure and repairs it, so that all processes are running when it returns.
type fault struct {
	name   string
	inject func(*run, *instance) error
}

func faults() []fault {
	return []fault{
		{"kill", (*run).killInstance},
		{"takeover", (*run).takeOver},
		{"stop", (*run).stopInstance},
		{"pause", (*run).pauseInstance},
		{"lose-state", (*run).loseState},
		{"kill-broker", (*run).killBroker},
		{"pause-broker", (*run).pauseBroker},
		{"kill-all", (*run).killAll},
		{"overlap", (*run).overlap},
	}
}

// Faults returns the names that Test.Faults accepts.
func Faults() (names []string) {
	for _, f := range faults() {
		names = append(names, f.name)
	}
	return names
}

func (r *run) kill(i *instance) {
	i.kill()
	r.result.InstanceKills++
}

func (r *run) killInstance(i *instance) error {
	r.kill(i)
	return i.start()
}

// takeOver leaves a killed instance down until the others have taken over its tasks.
func (r *run) takeOver(i *instance) error {
	r.kill(i)
	return errors.Join(r.catchUp(), i.start())
}

func (r *run) stopInstance(i *instance) error {
	return errors.Join(i.stop(), r.catchUp(), i.start())
}

// pauseInstance pauses an instance to make it a zombie. The instance resumes either just after its
// session has expired, when its transaction may still be open, or after the other instances have
// taken over.
func (r *run) pauseInstance(i *instance) error {
	i.signal(syscall.SIGSTOP)
	defer i.signal(syscall.SIGCONT)
	wait.Sleep(r.ctx, r.SessionTimeout+rand.N(time.Second))
	if rand.N(2) == 0 {
		return nil
	}
	return r.catchUp()
}

func (r *run) loseState(i *instance) error {
	r.kill(i)
	return errors.Join(os.RemoveAll(i.stateDir), i.start())
}

func (r *run) killBroker(*instance) error {
	return r.withoutBrokers(r.oneBroker(), r.awaitFailover)
}

// pauseBroker makes a broker unresponsive, as a power loss does: clients see timeouts instead of
// connection resets.
func (r *run) pauseBroker(*instance) (err error) {
	for _, p := range r.oneBroker() {
		if err = p.Ended(); err == nil {
			err = errors.Join(p.Freeze(), r.awaitFailover(), p.Thaw())
		}
	}
	return errors.Join(err, live.Heal(r.ctx, r.brokers, r.client))
}

// awaitFailover waits for the application to recover, if the cluster can work without one broker.
func (r *run) awaitFailover() error {
	if len(r.brokers) < 3 {
		return nil
	}
	return r.catchUp()
}

// killAll kills all brokers and all instances except survivor, which must survive the outage.
func (r *run) killAll(survivor *instance) error {
	return r.withoutBrokers(r.brokers, func() (err error) {
		for _, i := range r.instances {
			if i != survivor {
				err = errors.Join(err, r.killInstance(i))
			}
		}
		return err
	})
}

// overlap kills instances while a broker fails over and other instances are recovering.
func (r *run) overlap(*instance) error {
	return r.withoutBrokers(r.oneBroker(), func() (err error) {
		for range 4 {
			wait.Sleep(r.ctx, rand.N(time.Second))
			err = errors.Join(err, r.killInstance(r.instances[rand.N(len(r.instances))]))
		}
		return err
	})
}

func (r *run) oneBroker() []*live.Process {
	if len(r.brokers) == 0 {
		return nil
	}
	return r.brokers[rand.N(len(r.brokers)):][:1]
}

// withoutBrokers kills brokers and runs a callback while they are down. It then restarts them and
// waits until they have rejoined the ISRs.
func (r *run) withoutBrokers(victims []*live.Process, during func() error) error {
	for _, p := range victims {
		if err := p.Ended(); err != nil {
			return err
		}
		p.Kill()
		r.result.BrokerKills++
	}
	if err := during(); err != nil {
		return err
	}
	return live.Heal(r.ctx, r.brokers, r.client)
}
