package clients

import (
	"fmt"
	"slices"

	"odradek/lab/player/clients/ledger"
)

// leaderMove is a change of the broker that acknowledges a partition's records.
type leaderMove struct{ from, to int32 }

// narrateOnce tells of one kind of trouble once until the partition's next acknowledgement. For
// bulk records, one partition stands for all that have the same trouble.
func (p *producer) narrateOnce(q *queue, kind, format string, args ...any) {
	hasNarrated := func(q *queue) bool { return slices.Contains(q.narrated, kind) }
	if hasNarrated(q) || (q.bulk && slices.ContainsFunc(p.queues, hasNarrated)) {
		return
	}
	q.narrated = append(q.narrated, kind)
	p.Narrate(format, args...)
}

// narrateAcknowledged mentions bulk records only if they end trouble or come from a new leader.
func (p *producer) narrateAcknowledged(b *pendingBatch, offset int64) {
	q := b.queue
	m := leaderMove{q.narratedBroker, b.broker}
	if m.from != 0 && m.from != m.to && p.firstToMove[m] == nil {
		p.firstToMove[m] = q
	}
	isNotable := len(q.narrated) > 0 || p.firstToMove[m] == q
	q.narrated = nil
	q.narratedBroker = b.broker
	if b.isBulk() && !isNotable {
		return
	}
	records := describeRecords(b.records)
	if p.config.Acks == 0 {
		p.Narrate("sends %s to broker-%d for %s, and expects no response", records, b.broker, q.partition)
		return
	}
	where := q.partition.String()
	if offset >= 0 {
		where += " " + describeOffsets(offset, offset+int64(len(b.records))-1)
	}
	if b.attempts > 1 {
		where += fmt.Sprint(", attempt ", b.attempts)
	}
	p.Narrate("gets an ack for %s from broker-%d (%s)", records, b.broker, where)
}

func (p *producer) narrateFailed(b *pendingBatch, err error, after string) {
	verdict := "nothing was written"
	if b.failure() == ledger.Unknown {
		verdict = "the outcome is unknown"
	}
	text := fmt.Sprintf("gives up on %s%s: %v; %s", describeRecords(b.records), after, err, verdict)
	if b.isBulk() {
		p.narrateOnce(b.queue, verdict+err.Error(), "%s", text)
		return
	}
	p.Narrate("%s", text)
	b.queue.narrated = nil
}

func (b *pendingBatch) isBulk() bool {
	return !slices.ContainsFunc(b.records, func(r *ledger.Record) bool { return !r.Bulk })
}
