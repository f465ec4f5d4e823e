package shape

import (
	"time"

	"odradek/sim/chance"
	"odradek/sim/fault"
)

// A variant is a workload that runs the clients of another workload under its own faults, with
// optional features enabled more often.

// basesOf lists the workloads from which each variant's seeds choose.
var basesOf = map[string][]string{
	IOErrors: {Mixed, Mixed, Disks},
	Races:    {Mixed, Mixed, Queues, Queues, Transactions, Disks},
	Requests: {Mixed},
	Tiered:   {Mixed, Mixed, Mixed, Transactions, Transactions, Queues, Disks, Replication},
}

// drawVariant replaces a variant with one of its base workloads.
func (s *Shape) drawVariant() {
	if bases := basesOf[s.Workload]; bases != nil {
		draw := chance.New(s.Seed, "base workload")
		s.Variant, s.Workload = s.Workload, bases[draw.Below(uint64(len(bases)))]
	}
}

// Odds returns n for a feature that one run in n enables. A variant enables it in at least one run
// in three, and twice as often as other workloads.
func (s *Shape) Odds(n uint64) uint64 {
	if s.Variant == "" {
		return n
	}
	return min(max(2, n/2), 3)
}

// ioErrorsExtension lengthens the fault phase of IOErrors, whose brokers are often restarting.
const ioErrorsExtension = 3 * time.Second

// ApplyVariant adjusts a shape to its variant. It must be called after SetNodes.
func (s *Shape) ApplyVariant() {
	switch s.Variant {
	case IOErrors:
		s.FaultDuration += ioErrorsExtension
	case Races:
		s.Shards = max(2, s.Shards)
	case Requests:
		s.Takeover, s.BitRot, s.BitRotAtRest = 0, false, 0
	}
}

// VariantFaults returns the faults of a variant, which replace those of swarm testing: its own
// kinds, and each other kind in one run in three, even if swarm testing seldom enables it.
func (s *Shape) VariantFaults(allowed fault.Set) fault.Set {
	var own fault.Set
	switch s.Variant {
	case IOErrors:
		own = own.With(fault.DiskErrorAtCallSite, fault.NodeTerminate)
	case Races:
		own = own.With(fault.NodeLateMessage, fault.NodeAfterTransition, fault.NetworkLate,
			fault.NetworkHold, fault.DiskSlowOperation, fault.DiskEvict)
	}
	others := allowed.Without(fault.DiskErrorAtCallSite, fault.NodeLateMessage)
	if s.Variant == "" {
		return others
	}
	draw := chance.New(s.Seed, "variant faults")
	for _, k := range fault.All() {
		// The effects of a crash and bit rot, which the shape selects, need no further thinning.
		always := k.Describe().Moment == fault.Crashing && k != fault.DiskStartError &&
			k != fault.NodeCrashInRecovery || k == fault.DiskBitRot
		// The faults of the object store are instead disabled in one run in three.
		if one := draw.Fork(k.String()); !always && one.OneIn(3) == objectFaults().Has(k) {
			others = others.Without(k)
		}
	}
	return others | own&allowed
}
