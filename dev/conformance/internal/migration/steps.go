package migration

import (
	"context"
	"fmt"
	"strings"
)

// phase is a part of a step. The longest pause in producing is reported for each phase.
type phase struct {
	name string
	do   func() error
}

// step runs its phases, verifies the cluster, and reports the longest pause in producing during
// each phase.
func (r *run) step(ctx context.Context, what string, phases ...phase) error {
	var pauses []string
	for _, p := range append(phases, phase{"lead", func() error { return r.verify(ctx) }}) {
		err := p.do()
		if err == nil {
			err = r.watch(ctx, "produce", func(ctx context.Context) error {
				pause, err := r.traffic.Pause(ctx)
				pauses = append(pauses, fmt.Sprintf("%s %.1f s", p.name, pause.Seconds()))
				return err
			})
		}
		if err != nil {
			return fmt.Errorf("%s: %s: %w", what, p.name, err)
		}
	}
	r.report("%s; controller %v; longest pause: %s", what, r.active, strings.Join(pauses, ", "))
	return nil
}

// verify elects the preferred leaders. It then checks that every broker leads a partition, and that
// admin requests and all clients work.
func (r *run) verify(ctx context.Context) error {
	if err := r.retry(ctx, "elect the preferred leaders", r.electPreferred); err != nil {
		return err
	}
	for _, n := range r.brokers() {
		if err := r.retry(ctx, fmt.Sprint("admin requests through ", n), func(ctx context.Context) error {
			if err := r.checkLeads(ctx, n); err != nil {
				return err
			}
			return r.checkAdmin(ctx, n)
		}); err != nil {
			return withLog(err, n)
		}
	}
	return r.watch(ctx, "wait for the clients", r.traffic.AwaitProgress)
}

// replace stops a node and starts the other program in its place.
func (r *run) replace(ctx context.Context, n *node, with program) error {
	if with == odradek {
		if err := r.command(ctx, "migrate", "check", "--config", n.config()); err != nil {
			return err
		}
	}
	return r.step(ctx, fmt.Sprintf("node %d to %s", n.id, with),
		phase{"stop", func() error { return n.stop(ctx) }},
		phase{"start", func() error {
			if err := r.startAs(ctx, n, with); err != nil {
				return err
			}
			return r.checkOthersLead(ctx, n)
		}})
}

// checkOthersLead fails if a broker other than the restarted one leads no partition, which
// indicates that it was fenced.
func (r *run) checkOthersLead(ctx context.Context, restarted *node) error {
	for _, n := range r.brokers() {
		if n == restarted {
			continue
		}
		if err := r.checkLeads(ctx, n); err != nil {
			return withLog(fmt.Errorf("check that no running broker was fenced: %w", err), n)
		}
	}
	return nil
}

// startAs starts a stopped node with the other program, and notes whether Kafka loads a snapshot
// that Odradek wrote.
func (r *run) startAs(ctx context.Context, n *node, with program) error {
	snapshot, err := n.latestSnapshot()
	if err != nil {
		return err
	}
	if n.program = with; with == odradek {
		n.inherited = snapshot
	}
	if err := r.start(ctx, n); err != nil || snapshot == n.inherited {
		return err
	}
	loaded, err := n.loaded(snapshot)
	if loaded {
		r.snapshots++
	}
	return err
}

// replaceAll switches every node to the given program, alternating between brokers and controllers.
// It replaces a standby controller first and the active controller second. When the active
// controller stops, one of its followers therefore runs Kafka and the other Odradek, so both
// programs take part in the election.
func (r *run) replaceAll(ctx context.Context, with program) error {
	for round := range 3 {
		if broker := r.nodes[round]; !broker.controller {
			if err := r.replace(ctx, broker, with); err != nil {
				return err
			}
		}
		var next *node
		for _, n := range r.nodes {
			if n.controller && n.program != with && (next == nil || (n == r.active) == (round == 1)) {
				next = n
			}
		}
		if next == nil {
			continue
		}
		if err := r.replace(ctx, next, with); err != nil {
			return err
		}
	}
	return nil
}
