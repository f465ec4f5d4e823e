package image

import (
	"slices"
	"strings"

	"odradek/core/kafka"
	"odradek/core/metadata/record"
	"odradek/core/order"
)

// Broker is a registered broker.
type Broker struct {
	ID            kafka.BrokerID
	IncarnationID record.UUID
	// Epoch is the offset of the registration record.
	Epoch kafka.BrokerEpoch
	// Endpoints and Features are sorted by name.
	Endpoints []record.Endpoint
	Features  []record.Feature
	// Rack is nil when the broker has none.
	Rack *string
	// Fenced is true if the broker may neither lead a partition nor join an ISR.
	Fenced               bool
	InControlledShutdown bool
	LogDirs              []record.UUID
	// CordonedLogDirs lists the log directories that receive no new partitions. It is nil if no record
	// has set it.
	CordonedLogDirs []record.UUID
}

// Active reports whether the broker can become a partition leader.
func (b *Broker) Active() bool { return !b.Fenced && !b.InControlledShutdown }

// HasOnlineDir reports whether the given log directory is online, so that a replica in it is
// available. A broker that registered before metadata.version 3.7-IV2 lists no directories, so all
// of its directories count as online. Source: KIP-858.
func (b *Broker) HasOnlineDir(dir record.UUID) bool {
	if !dir.IsAssigned() {
		return dir != record.LostDirectory()
	}
	return len(b.LogDirs) == 0 || slices.Contains(b.LogDirs, dir)
}

// Endpoint returns the address of the named listener.
func (b *Broker) Endpoint(listener string) (record.Endpoint, bool) {
	for _, endpoint := range b.Endpoints {
		if endpoint.Name == listener {
			return endpoint, true
		}
	}
	return record.Endpoint{}, false
}

func newBroker(r *record.RegisterBrokerRecord) *Broker {
	endpoints, features := slices.Clone(r.Endpoints), slices.Clone(r.Features)
	order.Sort(endpoints, func(a, b record.Endpoint) int { return strings.Compare(a.Name, b.Name) })
	order.Sort(features, func(a, b record.Feature) int { return strings.Compare(a.Name, b.Name) })
	return &Broker{
		ID:                   r.BrokerID,
		IncarnationID:        r.IncarnationID,
		Epoch:                r.BrokerEpoch,
		Endpoints:            endpoints,
		Features:             features,
		Rack:                 r.Rack,
		Fenced:               r.Fenced,
		InControlledShutdown: r.InControlledShutdown,
		LogDirs:              slices.Clone(r.LogDirs),
		CordonedLogDirs:      slices.Clone(r.CordonedLogDirs),
	}
}

func (b *Broker) changed(r *record.BrokerRegistrationChangeRecord) *Broker {
	next := *b
	if r.Fenced != record.Unchanged {
		next.Fenced = r.Fenced == record.Set
	}
	if r.InControlledShutdown == record.Set {
		next.InControlledShutdown = true
	}
	if len(r.LogDirs) > 0 {
		next.LogDirs = slices.Clone(r.LogDirs)
	}
	replace(&next.CordonedLogDirs, r.CordonedLogDirs)
	return &next
}

func (b *Broker) record() *record.RegisterBrokerRecord {
	return &record.RegisterBrokerRecord{
		BrokerID:             b.ID,
		IncarnationID:        b.IncarnationID,
		BrokerEpoch:          b.Epoch,
		Endpoints:            b.Endpoints,
		Features:             b.Features,
		Rack:                 b.Rack,
		Fenced:               b.Fenced,
		InControlledShutdown: b.InControlledShutdown,
		LogDirs:              b.LogDirs,
		CordonedLogDirs:      b.CordonedLogDirs,
	}
}
