package nodetest

import (
	"context"
	"errors"
	"fmt"
	"log/slog"
	"maps"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"sync"
	"testing"
	"time"

	"odradek/core/metadata/config"
)

// timeout bounds every wait. It allows for a heavily loaded machine.
const timeout = time.Minute

// Cluster is one or more nodes, with IDs from 1. Its methods report errors with t.Fatalf, so call
// them from the goroutine of the test that started it. Addrs, Addr and Dir may be called anywhere.
type Cluster struct {
	t       testing.TB
	members []*member
	network network
	log     logBuffer
}

// Start starts a single node, and returns when it serves clients.
func Start(t testing.TB, opts ...Option) *Cluster {
	t.Helper()
	o := options{nodes: 1, protocol: "PLAINTEXT"}
	for _, option := range opts {
		option(&o)
	}
	if o.nodes < 1 {
		t.Fatalf("nodetest: Nodes(%d): a cluster needs at least one node", o.nodes)
	}
	c, dir := &Cluster{t: t}, tempDir(t)
	t.Cleanup(c.cleanup) // runs before dir is removed
	if o.logger == nil {
		o.logger = slog.New(slog.NewTextHandler(&c.log, &slog.HandlerOptions{Level: slog.LevelDebug}))
	}
	for i := range int32(o.nodes) {
		m, err := newMember(i+1, dir, &c.network, o.logger)
		c.check(err)
		c.members = append(c.members, m)
	}
	store, err := filepath.Abs(filepath.Join(dir, "remote"))
	c.check(err)
	c.configure(&o, store)
	c.start(c.members)
	for _, create := range o.topics {
		create(c)
	}
	return c
}

// tempDir returns a temporary directory that can be an element of the list log.dirs. The name of
// t.TempDir includes that of the test, which may contain a comma.
func tempDir(t testing.TB) string {
	t.Helper()
	if dir := t.TempDir(); !strings.Contains(dir, ",") {
		return dir
	}
	dir, err := os.MkdirTemp("", "nodetest")
	if err != nil {
		t.Fatalf("nodetest: %v", err)
	}
	t.Cleanup(func() {
		if err := os.RemoveAll(dir); err != nil {
			t.Errorf("nodetest: %v", err)
		}
	})
	return dir
}

// StartCluster starts three nodes, and returns when all serve clients.
func StartCluster(t testing.TB, opts ...Option) *Cluster {
	t.Helper()
	return Start(t, append([]Option{Nodes(3)}, opts...)...)
}

// Addrs returns the client address of every node, running or not, in the order of their IDs.
func (c *Cluster) Addrs() (addrs []string) {
	for _, m := range c.members {
		addrs = append(addrs, m.clientAddr)
	}
	return addrs
}

// Addr returns the client address of a node, as host:port. It stays the same across restarts.
func (c *Cluster) Addr(id int32) string {
	c.t.Helper()
	return c.lookup(id)[0].clientAddr
}

// Dir returns the log directory of a node.
func (c *Cluster) Dir(id int32) string {
	c.t.Helper()
	return c.lookup(id)[0].dir
}

// Stop shuts down the given nodes, or all if none is given, as SIGTERM does: each hands over its
// partitions and closes its logs. Nodes that are not running are skipped.
func (c *Cluster) Stop(ids ...int32) {
	c.t.Helper()
	c.check(concurrently(c.lookup(ids...), (*member).stop))
}

// Kill crashes the given nodes, or all if none is given, as kill -9 does: connections close with
// requests in flight, and the next startup runs log recovery. Nodes that are not running are
// skipped.
func (c *Cluster) Kill(ids ...int32) {
	c.t.Helper()
	c.check(concurrently(c.lookup(ids...), (*member).kill))
}

// Restart starts the given nodes, or all if none is given, with their previous addresses and data.
// Nodes that are running are stopped first. It returns when they serve clients. A node can serve
// only if it reaches a majority of the cluster, so after a full outage, restart a majority in one
// call.
func (c *Cluster) Restart(ids ...int32) {
	c.t.Helper()
	c.Stop(ids...)
	c.start(c.lookup(ids...))
}

// Partition separates the given nodes from the others, replacing any earlier partition. Connections
// between the two sides are closed before it returns, and new ones time out. Clients still reach
// all nodes.
//
// A producer thus still reaches a separated leader, which cannot commit its records. By default,
// franz-go waits 10 s before it retries on the new leader. Lower kgo.ProduceRequestTimeout to
// shorten the test.
func (c *Cluster) Partition(id int32, more ...int32) {
	c.t.Helper()
	ids := append([]int32{id}, more...)
	c.lookup(ids...)
	c.network.isolate(ids)
	for _, m := range c.members {
		m.onShards((*shardNetwork).closeBlocked)
	}
}

// Heal ends the network partition. Use WaitForISR to wait until the replicas have caught up.
func (c *Cluster) Heal() { c.network.isolate(nil) }

func (c *Cluster) configure(o *options, store string) {
	c.t.Helper()
	var voters []string
	for _, m := range c.members {
		voters = append(voters, fmt.Sprintf("%d@%s", m.id, m.controllerAddr))
	}
	for _, m := range c.members {
		s := maps.Clone(defaultSettings)
		s[config.NodeID], s[config.LogDirs] = fmt.Sprint(m.id), m.dir
		s[config.Listeners] = o.protocol + "://" + m.clientAddr + ",INTERNAL://" + m.internalAddr
		s[config.ListenerProtocolMap] = o.protocol + ":" + o.protocol +
			",INTERNAL:PLAINTEXT,CONTROLLER:PLAINTEXT"
		s[config.InterBrokerListener] = "INTERNAL"
		if len(c.members) > 1 {
			s[config.Listeners] += ",CONTROLLER://" + m.controllerAddr
			s[config.ControllerListenerNames] = "CONTROLLER"
			s[config.QuorumVoters] = strings.Join(voters, ",")
		}
		s[config.RemoteStorageURL] = "file://" + store
		m.config.Settings = s
	}
	for _, s := range o.settings {
		if slices.Contains(reservedSettings, s.name) {
			c.t.Fatalf("nodetest: %s is set by nodetest; use package node to control it", s.name)
		}
		members := c.members
		if s.node != nil {
			members = c.lookup(*s.node)
		}
		for _, m := range members {
			m.config.Settings[s.name] = s.value
		}
	}
}

// start starts nodes concurrently. If one node fails, start cancels the others, which may be
// waiting for that node.
func (c *Cluster) start(members []*member) {
	c.t.Helper()
	for _, m := range members {
		if c.majoritySide(m, members) == nil {
			c.t.Fatalf("nodetest: node %d cannot start without a majority of the cluster; "+
				"restart more nodes in the same call, or call Heal", m.id)
		}
	}
	ctx, cancel := context.WithTimeout(context.Background(), timeout)
	defer cancel()
	c.check(concurrently(members, func(m *member) error {
		err := m.start(ctx)
		if err == nil || errors.Is(err, context.Canceled) {
			return nil
		}
		cancel()
		return err
	}))
	if len(c.members) > 1 {
		c.waitForBrokers()
	}
}

// majoritySide returns the running or starting nodes that m reaches, or nil if they are a minority.
func (c *Cluster) majoritySide(m *member, starting []*member) (side []*member) {
	for _, other := range c.members {
		up := other.node != nil || slices.Contains(starting, other)
		if up && !c.network.blocked(m.id, other.internalAddr) {
			side = append(side, other)
		}
	}
	if len(side) <= len(c.members)/2 {
		return nil
	}
	return side
}

// cleanup kills the nodes instead of stopping them. Their data is about to be deleted, and a
// controlled shutdown of the last node would wait for a quorum.
func (c *Cluster) cleanup() {
	if err := concurrently(c.members, (*member).kill); err != nil {
		c.t.Errorf("nodetest: %v", err)
	}
	c.network.releasePorts()
	if text := c.log.String(); c.t.Failed() && text != "" {
		c.t.Logf("nodetest: node logs:\n%s", text)
	}
}

// lookup returns the distinct members with the given IDs, or all if none is given.
func (c *Cluster) lookup(ids ...int32) []*member {
	c.t.Helper()
	for _, id := range ids {
		if id < 1 || int(id) > len(c.members) {
			c.t.Fatalf("nodetest: no node %d; the node IDs are 1 to %d", id, len(c.members))
		}
	}
	return slices.DeleteFunc(slices.Clone(c.members),
		func(m *member) bool { return len(ids) > 0 && !slices.Contains(ids, m.id) })
}

func (c *Cluster) check(err error) {
	c.t.Helper()
	if err != nil {
		c.t.Fatalf("nodetest: %v", err)
	}
}

func concurrently(members []*member, do func(*member) error) error {
	errs := make([]error, len(members))
	var running sync.WaitGroup
	for i, m := range members {
		running.Go(func() {
			if err := do(m); err != nil {
				errs[i] = fmt.Errorf("node %d: %w", m.id, err)
			}
		})
	}
	running.Wait()
	return errors.Join(errs...)
}
