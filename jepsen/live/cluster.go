package live

import (
	"context"
	"errors"
	"fmt"
	"math/rand/v2"
	"path/filepath"
	"slices"
	"sync"
	"time"

	"github.com/twmb/franz-go/pkg/kgo"

	"odradek/netio/loopback"
)

// cluster holds the broker processes of a run.
type cluster struct {
	processes []*Process
	// relays is nil unless network partitions are enabled.
	relays *relays
	// pace is how long a client waits between two bursts of records, or between two transactions.
	pace time.Duration
	// foreign is set if the brokers are not Odradek.
	foreign bool
}

// newCluster configures a cluster whose brokers store their data under dir, without starting it.
func newCluster(nodes int, binary, dir string, settings []string) (*cluster, error) {
	c := &cluster{}
	var members []Member
	for i := range nodes {
		m := Member{ID: i + 1}
		for _, address := range []*string{&m.Clients, &m.Peers} {
			var err error
			if *address, err = loopback.FreeAddress(); err != nil {
				return nil, err
			}
		}
		members = append(members, m)
		c.processes = append(c.processes, &Process{Binary: binary, Settings: settings,
			Dir: filepath.Join(dir, fmt.Sprint("broker-", m.ID))})
	}
	for i, p := range c.processes {
		p.Self = members[i]
		if nodes > 1 {
			p.Cluster = members
		}
	}
	return c, nil
}

// StartCluster starts a cluster and returns when every broker responds. The caller must close the
// returned processes, even if there is an error.
func StartCluster(ctx context.Context, binary, dir string, nodes int,
	settings []string) ([]*Process, error) {
	c, err := newCluster(nodes, binary, dir, settings)
	if err != nil {
		return nil, err
	}
	return c.processes, c.start(ctx)
}

// Heal restarts the killed brokers of a cluster from StartCluster, and waits until all ISRs are
// full. admin is a client of that cluster.
func Heal(ctx context.Context, processes []*Process, admin *kgo.Client) error {
	c := &cluster{processes: processes}
	if err := c.start(ctx); err != nil {
		return err
	}
	return c.awaitFullISR(ctx, admin)
}

// relay routes all connections to the brokers through TCP proxies (relays), which can simulate
// network partitions. Call it before start.
func (c *cluster) relay() (err error) {
	if err := checkOwners(); err != nil {
		return err
	}
	c.relays = newRelays()
	for i, p := range c.processes {
		m := &p.Self
		if m.toClients, err = c.relays.add(m.ID, m.Clients); err != nil {
			return err
		}
		if m.toPeers, err = c.relays.add(m.ID, m.Peers); err != nil {
			return err
		}
		p.Cluster[i] = *m // all processes share this slice
	}
	return nil
}

// replicated reports whether leadership can move to another broker.
func (c *cluster) replicated() bool { return len(c.processes) > 1 }

// pids maps node IDs to process IDs.
func (c *cluster) pids() map[int][]int {
	pids := map[int][]int{}
	for _, p := range c.processes {
		pids[p.Self.ID] = []int{p.PID()}
		if p.session != nil {
			pids[p.Self.ID] = p.session.PIDs()
		}
	}
	return pids
}

// start launches the brokers that are not running, and returns when all respond.
func (c *cluster) start(ctx context.Context) error {
	for _, p := range c.processes {
		if p.child == nil {
			if err := p.Launch(); err != nil {
				return err
			}
		}
	}
	for _, p := range c.processes {
		if err := p.Await(ctx); err != nil {
			return err
		}
	}
	return nil
}

// restart kills all brokers simultaneously and starts them again.
func (c *cluster) restart(ctx context.Context) error {
	kill(c.processes)
	return c.start(ctx)
}

// kill kills the brokers simultaneously.
func kill(all []*Process) {
	var group sync.WaitGroup
	for _, p := range all {
		group.Go(p.Kill)
	}
	group.Wait()
}

// bootstrap returns the client addresses of the brokers.
func (c *cluster) bootstrap() target {
	var all []string
	for _, p := range c.processes {
		all = append(all, p.Self.Clients)
	}
	t := target{seeds: all, pace: c.pace, kafka: c.foreign, foreign: c.foreign}
	if c.foreign {
		t.options = foreignOptions()
	}
	return t
}

// chooseVictims returns one random broker, or occasionally several or all.
func (c *cluster) chooseVictims(random *rand.Rand) []*Process {
	count := 1
	if random.IntN(severalOneIn) == 0 {
		count += random.IntN(len(c.processes))
	}
	all := slices.Clone(c.processes)
	random.Shuffle(len(all), func(i, j int) { all[i], all[j] = all[j], all[i] })
	return all[:count]
}

// exitError returns an error if a broker has exited unexpectedly.
func (c *cluster) exitError() error {
	var all []error
	for _, p := range c.processes {
		all = append(all, p.Ended())
	}
	return errors.Join(all...)
}

// close kills all brokers.
func (c *cluster) close() error {
	var all []error
	for _, p := range c.processes {
		all = append(all, p.Close())
	}
	if c.relays != nil {
		all = append(all, c.relays.close())
	}
	return errors.Join(all...)
}
