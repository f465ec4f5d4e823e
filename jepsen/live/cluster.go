package live

import (
	"context"
	"errors"
	"fmt"
	"math/rand/v2"
	"path/filepath"
	"slices"
	"sync"
)

// cluster is the brokers of a run, each in a process of its own.
type cluster struct {
	processes []*Process
	// relays is nil unless links can be cut.
	relays *relays
}

// newCluster prepares brokers that keep what they have in directories below dir. Several know each
// other, and are one cluster.
func newCluster(nodes int, binary, dir string, settings []string) (*cluster, error) {
	c := &cluster{}
	var members []Member
	for i := range nodes {
		m := Member{ID: i + 1}
		for _, address := range []*string{&m.Clients, &m.Peers} {
			var err error
			if *address, err = freeAddress(); err != nil {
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

// StartCluster starts so many brokers, and returns when they answer. The caller closes the
// processes, also those that come with an error.
func StartCluster(ctx context.Context, binary, dir string, nodes int,
	settings []string) ([]*Process, error) {
	c, err := newCluster(nodes, binary, dir, settings)
	if err != nil {
		return nil, err
	}
	return c.processes, c.start(ctx)
}

// relay has all connections to the brokers go through relays. It is called before their start.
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
		p.Cluster[i] = *m // all have the same list
	}
	return nil
}

// elects reports whether another broker may take over what one has led.
func (c *cluster) elects() bool { return len(c.processes) > 1 }

// start runs all brokers that do not run, and returns when they answer.
func (c *cluster) start(ctx context.Context) error {
	for _, p := range c.processes {
		if p.command == nil {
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

// restart kills all brokers at once, and starts them.
func (c *cluster) restart(ctx context.Context) error {
	kill(c.processes)
	return c.start(ctx)
}

// kill kills brokers at once.
func kill(all []*Process) {
	var group sync.WaitGroup
	for _, p := range all {
		group.Go(p.Kill)
	}
	group.Wait()
}

// bootstrap is what clients know of the cluster: where its brokers listen.
func (c *cluster) bootstrap() []string {
	var all []string
	for _, p := range c.processes {
		all = append(all, p.Self.Clients)
	}
	return all
}

// draw picks one broker, and now and then several or all.
func (c *cluster) draw(random *rand.Rand) []*Process {
	count := 1
	if random.IntN(severalOneIn) == 0 {
		count += random.IntN(len(c.processes))
	}
	all := slices.Clone(c.processes)
	random.Shuffle(len(all), func(i, j int) { all[i], all[j] = all[j], all[i] })
	return all[:count]
}

// ended tells whether a broker ended by itself, and why.
func (c *cluster) ended() error {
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
