package schemas

import (
	"context"
	"errors"
	"fmt"
	"math/rand/v2"
	"os"
	"strings"
	"sync"
	"time"

	"odradek/cmd/conformance/internal/server"
	"odradek/cmd/conformance/internal/suite"
	"odradek/jepsen/live"
)

// KillName is the name of the long form of the case kill-9.
const KillName = "schemas-kill-9"

const (
	writers          = 6
	killsPerNodeKill = 10
)

// RunKill registers and deletes schemas through three instances on a cluster of three nodes, and
// kills an instance the given number of times. Every tenth time it also kills a node.
func RunKill(ctx context.Context, s *suite.Suite, kills int) (err error) {
	dir, err := os.MkdirTemp(s.Dir, "schemas-")
	if err != nil {
		return err
	}
	nodes, err := live.StartCluster(ctx, s.Binary, dir, 3, server.ClusterSettings())
	var addresses []string
	for _, node := range nodes {
		addresses = append(addresses, node.Self.Clients)
		defer func() { err = errors.Join(err, node.Close()) }()
	}
	if err != nil {
		return err
	}
	h := &history{texts: map[int]string{}}
	for range 3 {
		i, err := newInstance(s, strings.Join(addresses, ","), "_schemas")
		if err == nil {
			err = i.launch()
		}
		if err != nil {
			return err
		}
		defer func() { i.process.Kill() }()
		h.instances = append(h.instances, i)
	}
	load, stop := context.WithCancel(ctx)
	var group sync.WaitGroup
	for writer := range writers {
		group.Go(func() { h.write(load, writer) })
	}
	err = killRepeatedly(ctx, s, h, nodes, kills)
	stop()
	group.Wait()
	if err == nil {
		err = h.verify(ctx)
	}
	fmt.Fprintf(s.Out, "%d kills; %d registrations kept, %d deleted permanently, %d unanswered\n",
		kills, len(h.kept), h.deleted, h.unanswered)
	return errors.Join(append(h.violations, err)...)
}

func killRepeatedly(
	ctx context.Context, s *suite.Suite, h *history, nodes []*live.Process, kills int,
) error {
	for n := 1; n <= kills; n++ {
		if err := h.awaitProgress(ctx); err != nil {
			return fmt.Errorf("before kill %d: %w", n, err)
		}
		time.Sleep(rand.N(300 * time.Millisecond))
		victim := h.instances[rand.N(len(h.instances))]
		if err := victim.process.Err(); err != nil {
			return err
		}
		victim.process.Kill()
		if err := victim.launch(); err != nil {
			return err
		}
		if n%killsPerNodeKill == killsPerNodeKill/2 {
			node := nodes[rand.N(len(nodes))]
			node.Kill()
			if _, err := node.Start(ctx); err != nil {
				return err
			}
		}
		if n%50 == 0 {
			fmt.Fprintf(s.Out, "%d of %d kills\n", n, kills)
		}
	}
	return h.awaitProgress(ctx)
}
