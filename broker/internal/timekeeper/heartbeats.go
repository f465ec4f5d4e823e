package timekeeper

import (
	"slices"
	"time"

	"github.com/twmb/franz-go/pkg/kmsg"

	"odradek/core/kafka"
	"odradek/core/protocol/walltime"
	"odradek/core/protocol/wiretag"
)

// A dedicated controller has no credentials for the brokers' listeners, and cannot poll them. If
// the voters are too few to outvote it, the brokers send their clocks in their heartbeats.

const (
	// reportLifetime is how long the clock in a heartbeat counts.
	reportLifetime = 10 * time.Second
	// reportSpanMin is the time over which heartbeats must match. One that was delayed, as by a
	// pause of the controller, looks like a clock that is behind.
	reportSpanMin = time.Second
)

// brokerReport is the clock in a broker's last heartbeats.
type brokerReport struct {
	id      int32
	reading walltime.Reading
	// first and last are the arrivals of the heartbeats that match reading.
	first, last kafka.Instant
}

// AddToHeartbeat adds this broker's clock, if the controller may need it. Call it on shard 0.
func (k *Keeper) AddToHeartbeat(q *kmsg.BrokerHeartbeatRequest) {
	if k.quorum != nil && len(k.quorum.Voters()) < clocksMin {
		q.UnknownTags.Set(wiretag.BrokerClock, k.encodeReading())
	}
}

// ReadHeartbeat records the clock in an authorized heartbeat. Call it on shard 0.
func (k *Keeper) ReadHeartbeat(q *kmsg.BrokerHeartbeatRequest) {
	now := k.Clock.Now()
	field, _ := wiretag.Read(&q.UnknownTags, wiretag.BrokerClock)
	reading, ok := walltime.Decode(field, now)
	isPolled := slices.ContainsFunc(k.witnesses,
		func(w *witness) bool { return int32(w.id) == q.BrokerID })
	if !ok || isPolled || k.IsBroker() {
		return
	}
	report := brokerReport{id: q.BrokerID, reading: reading, first: now, last: now}
	for i, old := range k.reports {
		if old.id != report.id {
			continue
		}
		if old.reading.System.Matches(reading.System) {
			report.first = old.first
		}
		k.reports[i] = report
		return
	}
	if len(k.reports) < brokersMax {
		k.reports = append(k.reports, report)
	}
}

// addReports adds the clocks from recent heartbeats to a poll.
func (k *Keeper) addReports(poll *walltime.Poll) {
	k.reports = slices.DeleteFunc(k.reports,
		func(r brokerReport) bool { return k.Clock.Now().Since(r.last) > reportLifetime })
	for _, r := range k.reports {
		if r.last.Since(r.first) >= reportSpanMin {
			poll.Requests++
			poll.Readings = append(poll.Readings, r.reading)
		}
	}
}
