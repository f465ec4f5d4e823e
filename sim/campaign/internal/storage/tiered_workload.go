package storage

import (
	"odradek/core/env"
	"odradek/core/kafka"
	"odradek/core/remote"
	"odradek/sim/campaign/internal/harness"
	"odradek/sim/chance"
)

// The code in tiered_*.go checks tiered storage. The other clients and checkers run on tiered
// topics unchanged, so this code adds only what they cannot see:
//
//	tiered_bucket.go        every change of the bucket, at the moment that it takes effect
//	tiered_content.go       the content of its objects
//	tiered_replicas.go      the replicas and their responses, against the bucket
//	tiered_convergence.go   what must be uploaded and deleted once the faults have ended
//	tiered_sized.go         a topic whose retention is known to the byte
//	tiered_restore*.go      a client that deletes topics and restores them
//
// It reads the bucket directly, which takes no simulated time. The scripted failures are in package
// scenarios. See docs/reference/simulation-rules.md.

// Coverage sites.
const (
	siteUploaded  = "campaign: a segment is committed to the bucket"
	siteOffloaded = "campaign: records are only in the bucket during the faults"
	siteExpired   = "campaign: retention.bytes trims a tiered topic"

	siteRestored    = "campaign: a deleted topic is restored"
	siteInterrupted = "campaign: a restore is interrupted"
	siteMarkers     = "campaign: a restore ends a transaction"
	siteDiscarded   = "campaign: a repair discards records"
)

const (
	uncleanTopic = harness.UncleanTopic
	// In one run in unconditionalOneIn the store ignores conditions, so nothing may be uploaded.
	unconditionalOneIn = 24
)

// Tiered checks a run with an object store. The methods of a nil Tiered do nothing.
type Tiered struct {
	run *harness.Run
	// partitions holds the manifests by their directories, and pages the decoded pages by their keys.
	partitions map[string]*stored
	pages      map[string][]remote.Entry
	// sent holds the time of each key's last Put. late has the keys that appeared later than a
	// hurried broker waits before it looks for orphans.
	sent map[string]kafka.Instant
	late map[string]bool
	// restorer is nil in most runs.
	restorer *restorer
}

// AddTiered adds the checks and their client. It returns nil for a run without an object store.
func AddTiered(r *harness.Run) *Tiered {
	if r.Bucket == nil {
		return nil
	}
	w := &Tiered{run: r, partitions: map[string]*stored{}, pages: map[string][]remote.Entry{},
		sent: map[string]kafka.Instant{}, late: map[string]bool{}}
	draw := chance.New(r.Shape.Seed, "tiered workload")
	r.Bucket.IgnoresConditions = draw.OneIn(unconditionalOneIn) && r.Shape.Scenario == ""
	r.Bucket.Observe(w.onChange)
	ranges := chance.New(r.Shape.Seed, "range reads")
	hasRanges := !ranges.OneIn(withoutRangesOneIn)
	r.OnBoot(func(n *harness.Node, world *env.World) {
		watched := watchedStore{world.Objects, w, n}
		if hasRanges {
			world.Objects = rangeStore{watched, world.Objects.(env.RangeReader)}
		} else {
			world.Objects = watched
		}
	})
	r.OnResponse(w.checkFetch)
	r.Ledger.Ignore(func(name string) bool { return name == sizedTopic })
	if draw.OneIn(2) && !r.Shape.HasFixed() {
		r.AddActor("sized-producer", newSizedProducer)
	}
	w.addRestorer()
	r.World.RunAt(r.World.Now(), w.poll)
	return w
}

// In one run in withoutRangesOneIn, the store reads only whole objects.
const withoutRangesOneIn = 8

// rangeStore restores the optional interface that a watchedStore hides.
type rangeStore struct {
	watchedStore
	env.RangeReader
}
