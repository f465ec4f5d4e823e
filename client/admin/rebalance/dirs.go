package rebalance

import (
	"context"

	"odradek/client/admin"
	"odradek/core/placement"
)

// plannedDirs returns the value of Move.dirs for a proposal.
func (p *planner) plannedDirs(id admin.PartitionID, proposal placement.Move) map[int32]string {
	paths := map[int32]string{}
	for i, broker := range proposal.To {
		dirs := p.dirs.DescribedAllLogDirs[int32(broker)]
		if len(dirs) > 1 && proposal.Dirs[i] != placement.NoDir && !p.hosts(broker, id) {
			paths[int32(broker)] = dirs.Sorted()[proposal.Dirs[i]].Dir
		}
	}
	return paths
}

// requestDirs makes the targets of a move use the directories whose capacity the plan has checked.
// It must precede the reassignment, because a request for an existing replica pins its partition.
// An unreachable broker is not tried again, because each attempt can last until a timeout.
func (e *Execution) requestDirs(ctx context.Context, c Cluster, m Move) error {
	for broker := range m.dirs {
		if err := e.unreachable[broker]; err != nil {
			return err
		}
	}
	for broker, path := range m.dirs {
		err := admin.PreferLogDir(ctx, c.Client, m.PartitionID, broker, path)
		if isUnreachable(err) {
			e.unreachable[broker] = err
		}
		if err != nil {
			return err
		}
	}
	return nil
}
