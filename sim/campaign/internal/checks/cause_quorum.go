package checks

import (
	"slices"
	"time"

	"odradek/core/kafka"
	"odradek/sim/campaign/internal/harness"
	"odradek/sim/internal/disturbance"
)

var quorumRule = causeRule{"election-has-cause",
	"The quorum replaces its leader only because of a fault on it or on a majority of the voters."}

// checkQuorumElection checks a node that is the first to enter an epoch. Only the election that
// ends a term needs a cause, because elections may fail by chance.
func (w *causeWatcher) checkQuorumElection(candidate *harness.Node, epoch kafka.LeaderEpoch) {
	i := slices.IndexFunc(w.terms, func(t term) bool { return t.epoch == w.epoch })
	if i < 0 {
		return
	}
	const exits = disturbance.Down | disturbance.Shutdown
	t, settings := &w.terms[i], w.processes[candidate].settings
	// The leader holds a fetch for up to half of the timeout. A follower keeps fetching while it
	// flushes.
	fetch := timeout{limit: kafka.Milliseconds(settings.FetchMs)}
	fetch.healthy = fetch.limit/2 + roundTripTime
	found := w.ofTerm(t, fetch.since(t.last), w.now())
	switch {
	case w.since(t.began, exits, causeNode(t.leader)).Has(exits):
	case t.leader.HaltCauses.Unregistered && !t.leader.Serves(): // it aborts its startup
	case !slices.Contains(t.voters, t.leader): // it was removed from the voter set
	case t.last.Since(t.began) < fetch.limit: // a rival in the same election has won its pre-vote
	case w.mayHaveWrongClock(t.leader, t.last):
	case fetch.explainedBy(found, t.last, w.now()), w.impaired(t.leader, t.last):
	default:
		w.fail(quorumRule, candidate, found, "starts epoch %d although %s has led since %v, with a "+
			"fetch timeout of %v", epoch, t.leader.Name(), time.Duration(t.began), fetch.limit)
	}
}
