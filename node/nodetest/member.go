package nodetest

import (
	"context"
	"errors"
	"fmt"
	"log/slog"
	"path/filepath"
	"sync"

	"odradek/core/env"
	"odradek/netio"
	"odradek/node"
	"odradek/node/nodeopts"
)

// journalFileBytes is the journal file size for test nodes, an eighth of the broker's default. A
// record batch must fit in half a journal file, so a test that sets message.max.bytes keeps the
// default size.
const journalFileBytes = 8 << 20

var errKilled = errors.New("killed by the test")

// member is one node of a cluster, across restarts.
type member struct {
	id      int32
	dir     string
	config  node.Config
	network *network

	clientAddr, internalAddr, controllerAddr string

	// node and shards are nil while the node is stopped.
	node   *node.Node
	shards []*shardNetwork
}

func newMember(id int32, dir string, n *network, logger *slog.Logger) (m *member, err error) {
	m = &member{id: id, dir: filepath.Join(dir, fmt.Sprint("node-", id)), network: n,
		config: node.Config{Logger: logger.With("node.id", id)}}
	for _, addr := range []*string{&m.clientAddr, &m.internalAddr, &m.controllerAddr} {
		if *addr, err = n.reservePort(id); err != nil {
			return nil, fmt.Errorf("reserve a port: %w", err)
		}
	}
	return m, nil
}

func (m *member) start(ctx context.Context) (err error) {
	var mutex sync.Mutex
	options := nodeopts.Options{NoReserve: true, Boot: func(w *env.World) {
		s := &shardNetwork{Shard: w.Network.(*netio.Shard), member: m, halt: w.Halt,
			dialed: map[env.Conn]env.Address{}}
		w.Network = s
		mutex.Lock()
		defer mutex.Unlock()
		m.shards = append(m.shards, s)
	}}
	if m.config.Settings["message.max.bytes"] == "" {
		options.JournalFileBytes = journalFileBytes
	}
	m.node, err = node.Start(nodeopts.With(ctx, options), m.config)
	return err
}

func (m *member) stop() error {
	n := m.node
	if m.node, m.shards = nil, nil; n == nil {
		return nil
	}
	return n.Close()
}

// kill crashes the node. It returns an error only if the node had already failed.
func (m *member) kill() error {
	if m.node == nil {
		return nil
	}
	for _, s := range m.shards {
		s.Post(func() { s.halt(errKilled) })
	}
	err := m.node.Wait()
	if m.node, m.shards = nil, nil; errors.Is(err, errKilled) {
		return nil
	}
	return err
}

// onShards runs fn on the thread of each running shard, and waits for it.
func (m *member) onShards(fn func(*shardNetwork)) {
	for _, s := range m.shards {
		done := make(chan struct{})
		if s.Post(func() { defer close(done); fn(s) }) {
			<-done
		}
	}
}
