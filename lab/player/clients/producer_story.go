package clients

import (
	"fmt"
	"slices"

	"odradek/lab/player/clients/ledger"
)

// leaderMove is a change of the broker that acknowledges a partition's records.
type leaderMove struct{ from, to int32 }

// tellOnce tells of one kind of trouble once until the partition's next acknowledgement. For bulk
// records, one partition stands for all that have the same trouble.
func (p *producer) tellOnce(q *queue, kind, format string, args ...any) {
	hasTold := func(q *queue) bool { return slices.Contains(q.told, kind) }
	if hasTold(q) || (q.bulk && slices.ContainsFunc(p.queues, hasTold)) {
		return
	}
	q.told = append(q.told, kind)
	p.Tell(format, args...)
}

// tellAcknowledged mentions bulk records only if they end trouble or come from a new leader.
func (p *producer) tellAcknowledged(b *pendingBatch, offset int64) {
	q := b.queue
	m := leaderMove{q.toldBroker, b.broker}
	if m.from != 0 && m.from != m.to && p.firstToMove[m] == nil {
		p.firstToMove[m] = q
	}
	isNews := len(q.told) > 0 || p.firstToMove[m] == q
	q.told = nil
	q.toldBroker = b.broker
	if b.isBulk() && !isNews {
		return
	}
	records := describeRecords(b.records)
	if p.config.Acks == 0 {
		p.Tell("sends %s to broker-%d for %s, and expects no response", records, b.broker, q.partition)
		return
	}
	where := q.partition.String()
	if offset >= 0 {
		where += " " + describeOffsets(offset, offset+int64(len(b.records))-1)
	}
	if b.attempts > 1 {
		where += fmt.Sprint(", attempt ", b.attempts)
	}
	p.Tell("gets an ack for %s from broker-%d (%s)", records, b.broker, where)
}

func (p *producer) tellFailed(b *pendingBatch, err error, after string) {
	verdict := "nothing was written"
	if b.failure() == ledger.Unknown {
		verdict = "the outcome is unknown"
	}
	text := fmt.Sprintf("gives up on %s%s: %v; %s", describeRecords(b.records), after, err, verdict)
	if b.isBulk() {
		p.tellOnce(b.queue, verdict+err.Error(), "%s", text)
		return
	}
	p.Tell("%s", text)
	b.queue.told = nil
}

func (b *pendingBatch) isBulk() bool {
	return !slices.ContainsFunc(b.records, func(r *ledger.Record) bool { return !r.Bulk })
}
