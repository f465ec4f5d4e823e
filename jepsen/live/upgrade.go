package live

import "context"

// dueForUpgrade returns the node that a round upgrades, or nil. The upgrades are spread over the
// run, so that the rounds between them inject faults into each mix of versions.
func (r *killRun) dueForUpgrade(round int) *Process {
	nodes := r.cluster.processes
	for i, p := range nodes {
		if p.Binary != r.Binary && round > (i+1)*r.Rounds/(len(nodes)+1) {
			return p
		}
	}
	return nil
}

// upgrade is one step of a rolling upgrade: it waits for full ISRs, restarts a node with the new
// binary, and waits until that node has caught up.
func (r *killRun) upgrade(ctx context.Context, p *Process, round *Round) error {
	if err := r.cluster.awaitFullISR(ctx, r.admin); err != nil {
		return err
	}
	r.probe.reset()
	p.Binary = r.Binary
	if err := r.restartCleanly(ctx, p, round); err != nil {
		return err
	}
	return r.cluster.awaitFullISR(ctx, r.admin)
}
