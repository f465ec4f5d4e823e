package migration

import (
	"context"
	"fmt"
	"os"
)

// newDisks starts an Odradek node and later a Kafka node on an empty directory. Each must fetch a
// metadata snapshot and all its replicas from nodes that run the other program. Odradek must also
// discover the cluster ID. Finally, Kafka opens the directory that Odradek created.
func (r *run) newDisks(ctx context.Context) error {
	first := r.nodes[int(r.active.id+1)%len(r.nodes)]
	if err := r.replaceDisk(ctx, first, odradek); err != nil {
		return err
	}
	if err := r.replaceAll(ctx, odradek); err != nil {
		return err
	}
	if err := r.replaceDisk(ctx, r.nodes[int(first.id+1)%len(r.nodes)], kafka); err != nil {
		return err
	}
	return r.replace(ctx, first, kafka)
}

// replaceDisk stops a node, and starts a program on an empty directory in its place.
func (r *run) replaceDisk(ctx context.Context, n *node, with program) error {
	return r.step(ctx, fmt.Sprintf("node %d to %s on a new disk", n.id, with),
		phase{"stop", func() error { return n.stop(ctx) }},
		phase{"start", func() error {
			err := os.RemoveAll(n.DataDir())
			if n.program = with; err == nil && with == kafka {
				err = r.format(ctx, n)
			}
			if err != nil {
				return err
			}
			return r.start(ctx, n)
		}})
}
