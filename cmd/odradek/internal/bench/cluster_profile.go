package bench

import (
	"cmp"
	"context"
	"fmt"
	"os"
	"path/filepath"
	"syscall"

	"odradek/jepsen/live"
)

// profiled calls work. With --profile, it saves each node's profiles as PHASE-nodeID.KIND.pprof.
func (c *localCluster) profiled(ctx context.Context, phase string, work func() error) error {
	if c.profileDir == "" {
		return work()
	}
	// Saving restarts the nodes' CPU profiles. Save once now, so that the profiles saved after work
	// cover nothing else. The second save overwrites the files of the first.
	if err := c.saveProfiles(ctx, phase); err != nil {
		return err
	}
	if err := work(); err != nil {
		return err
	}
	return c.saveProfiles(ctx, phase)
}

// saveProfiles makes each `odradek serve --profile` write its profiles, and renames them.
func (c *localCluster) saveProfiles(ctx context.Context, phase string) error {
	err := c.eachNode(func(node *live.Process) error {
		if node.PID() == 0 {
			return os.ErrProcessDone
		}
		return syscall.Kill(node.PID(), syscall.SIGUSR1)
	})
	if err != nil {
		return err
	}
	for _, node := range c.nodes {
		for _, kind := range []string{"cpu", "heap"} {
			from := fmt.Sprintf("%d.%s.pprof", node.PID(), kind)
			to := fmt.Sprintf("%s-node%d.%s.pprof", phase, node.Self.ID, kind)
			err := c.await(ctx, "save "+to, func(context.Context) error {
				return os.Rename(filepath.Join(c.profileDir, from), filepath.Join(c.profileDir, to))
			})
			if err != nil {
				return err
			}
		}
	}
	return nil
}

// saveLogs copies the nodes' logs next to their profiles.
func (c *localCluster) saveLogs() error {
	if c.profileDir == "" {
		return nil
	}
	return c.eachNode(func(node *live.Process) error {
		log, err := readBrokerLog(node)
		path := filepath.Join(c.profileDir, fmt.Sprintf("node%d.log", node.Self.ID))
		return cmp.Or(err, os.WriteFile(path, log, 0o644))
	})
}
