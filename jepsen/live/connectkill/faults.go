package connectkill

import (
	"errors"
	"fmt"
	"math/rand/v2"
	"syscall"

	"odradek/client/connectapi"
	"odradek/jepsen/live"
	"odradek/netio/wait"
)

// fault injects a failure and repairs it, so that all processes are running when it returns.
type fault struct {
	name   string
	inject func(*run) error
}

func faults() []fault {
	return []fault{
		{"kill", (*run).killWorker},
		{"kill-broker", (*run).killBroker},
		{"kill-source", (*run).killSource},
		{"takeover", (*run).takeOver},
		{"kill-target", (*run).killTarget},
		{"pause", (*run).pauseWorker},
		{"kill-all", (*run).killAll},
	}
}

func snapshotFaults() []fault {
	return []fault{
		{"kill the workers during the snapshot", (*run).killAllWorkers},
		{"kill the source during the snapshot", (*run).killSource},
		{"kill a broker and the target during the snapshot", func(r *run) error {
			r.killBrokers(r.brokers[rand.N(brokerCount)])
			return inOrder(r.killTarget, r.healBrokers)
		}},
	}
}

// Faults returns the names that Test.Faults accepts.
func Faults() (names []string) {
	for _, f := range faults() {
		names = append(names, f.name)
	}
	return names
}

func (r *run) killWorkers(victims ...*worker) {
	for _, w := range victims {
		w.kill()
		r.result.WorkerKills++
	}
}

func (r *run) killWorker() error {
	r.killWorkers(r.victim())
	return r.startWorkers()
}

func (r *run) killAllWorkers() error {
	r.killWorkers(r.workers...)
	return r.startWorkers()
}

// takeOver leaves a killed worker down until the others run its tasks.
func (r *run) takeOver() error {
	r.killWorkers(r.victim())
	return inOrder(r.catchUp, r.startWorkers)
}

// pauseWorker pauses a worker until other workers have taken over its tasks and made progress. Its
// old tasks then resume as zombies.
func (r *run) pauseWorker() error {
	p := r.victim().process
	_ = p.Signal(syscall.SIGSTOP) // if the worker has exited, catchUp reports it
	defer p.Signal(syscall.SIGCONT)
	wait.Sleep(r.ctx, sessionTimeout)
	return r.catchUp()
}

func (r *run) killBrokers(victims ...*live.Process) {
	for _, p := range victims {
		p.Kill()
		r.result.BrokerKills++
	}
}

func (r *run) healBrokers() error { return live.Heal(r.ctx, r.brokers, r.client) }

func (r *run) killBroker() error {
	r.killBrokers(r.brokers[rand.N(brokerCount)])
	return inOrder(r.catchUp, r.healBrokers)
}

func (r *run) killSource() error {
	r.source.Kill()
	r.result.DatabaseKills++
	r.stopLoad()
	if err := r.source.Restart(); err != nil {
		return err
	}
	return r.startLoad()
}

func (r *run) killTarget() error {
	r.result.DatabaseKills++
	return r.target.Restart()
}

// killAll kills every process except one worker, which must survive the outage.
func (r *run) killAll() error {
	r.killBrokers(r.brokers...)
	r.killWorkers(r.workers[1:]...)
	r.target.Kill()
	return inOrder(r.killSource, r.killTarget, r.healBrokers, r.startWorkers)
}

// replayHistory resets the offsets of the appending sink and empties its table. The sink must then
// fill the table again.
func (r *run) replayHistory() error {
	if err := errors.Join(r.send((*connectapi.Client).Stop, appendSink),
		r.send((*connectapi.Client).ResetOffsets, appendSink)); err != nil {
		return fmt.Errorf("reset offsets: %w", err)
	}
	if _, err := r.target.Query(r.ctx, database, "TRUNCATE "+historyTable); err != nil {
		return err
	}
	return r.send((*connectapi.Client).Resume, appendSink)
}
