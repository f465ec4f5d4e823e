package kraft

import (
	"errors"

	"github.com/twmb/franz-go/pkg/kmsg"

	"odradek/controller"
	"odradek/controller/healer"
	"odradek/controller/ledger"
	"odradek/controller/snapshot"
	"odradek/core/assert"
	"odradek/core/batch"
	"odradek/core/kafka"
	"odradek/core/metadata/image"
	"odradek/core/metadata/record"
	"odradek/core/protocol/walltime"
	"odradek/core/shard"
	"odradek/core/task"
)

// activeController handles metadata changes on shard 0 of the quorum leader. Package controller
// turns a request into records and a response, which is called a decision. This type appends the
// records and holds the response until they are committed and applied.
//
// Decisions are serialized, and each sees all earlier ones, committed or not. Brokers never see the
// uncommitted state, only the metadataLoader's images. A leader that steps down discards its
// activeController, and the next leader starts from the committed metadata.
type activeController struct {
	manager *Manager
	log     *metadataLog
	loader  *metadataLoader
	// epoch is the only leader epoch in which this controller acts.
	epoch kafka.LeaderEpoch
	// decisions maps API keys to their handlers.
	decisions map[int16]controller.Decision
	// image is the metadata with all proposed records applied. Invariant: once those records are
	// committed, it equals the loader's image.
	image *image.Image
	// sharedBytes is the size of the last image that was shared with the loader.
	sharedBytes int64
	// reloadBudget limits the work of verifyReload.
	reloadBudget int
	// deciding is held while a decision is made and appended.
	deciding task.Lock
	// sessions tracks broker heartbeats. It is nil on a standalone node.
	sessions *controller.Sessions
	// healer is nil on a standalone node, and until the first records are written.
	healer *healer.Healer
	// firstWrites has what each broker has reported.
	firstWrites map[kafka.BrokerID]firstWritesReport
	// outdated has an entry for each registration whose release is known or being queried.
	outdated map[kafka.BrokerEpoch]bool
	// balancedAt is the last offset of the image that preferLeaders most recently scanned.
	balancedAt kafka.Offset
	// hadWrongClock is set if a broker had a wrong clock when relieveBrokers last ran.
	hadWrongClock bool
	// impaired lists the brokers that had a full or stalled log directory when relieveBrokers last
	// ran. nextRelief is when it runs again.
	impaired   []kafka.BrokerID
	nextRelief kafka.Instant
	// tokensWatched is set while a check for expired delegation tokens is scheduled.
	tokensWatched bool
	// tokens belongs to the holder of the lock, which may use it on a worker thread.
	tokens controller.TokenIndex

	stamper walltime.Stamper
}

func newActiveController(m *Manager) *activeController {
	c := &activeController{manager: m, log: m.metadataLog, loader: m.metadataLoader,
		decisions: map[int16]controller.Decision{}, image: m.metadataLoader.image,
		firstWrites: map[kafka.BrokerID]firstWritesReport{}, epoch: m.metadataLog.epoch(),
		outdated: map[kafka.BrokerEpoch]bool{}}
	for _, decision := range controller.Decisions() {
		c.decisions[decision.Key] = decision
	}
	c.watchTokens()
	return c
}

// leadingController returns the active controller if this node still leads the quorum, and
// otherwise nil. Checking m.controller is not enough: a deposed leader keeps it until the new epoch
// is stored, which can take a long time on a stalled disk.
func (m *Manager) leadingController() *activeController {
	if c := m.controller; c != nil && c.leads() {
		return c
	}
	return nil
}

// leads reports whether the controller has not resigned. Once false, it stays false.
func (c *activeController) leads() bool { return c.log.leads(c.epoch) }

// runs reports whether the controller's own work continues, which a shutdown ends too.
func (c *activeController) runs() bool { return c.leads() && !c.manager.Stopping }

// handle processes a request and returns the response once every shard has applied the metadata it
// depends on. It returns nil if the node is stopping or the outcome is unknown.
func (c *activeController) handle(t *task.Task, caller *kafka.Caller,
	q kmsg.Request) kmsg.Response {
	switch q := q.(type) {
	case *kmsg.BrokerHeartbeatRequest:
		return c.heartbeat(t, caller, q)
	case *kmsg.AssignReplicasToDirsRequest:
		return c.assignOrReportUsage(t, caller, q)
	case *kmsg.UpdateFeaturesRequest:
		return c.updateFeatures(t, caller, q)
	case *kmsg.AlterPartitionAssignmentsRequest:
		return c.serve(t, caller, q, c.decideReassignments, c.awaitApplied)
	case *kmsg.AlterPartitionRequest: // need not wait for this node's shards
		return c.serve(t, caller, q, c.decideAndAppend, c.awaitCommitted)
	}
	return c.serve(t, caller, q, c.decideAndAppend, c.awaitApplied)
}

// heartbeat renews a broker's session. Only a heartbeat that changes something needs a decision.
func (c *activeController) heartbeat(t *task.Task, caller *kafka.Caller,
	q *kmsg.BrokerHeartbeatRequest) kmsg.Response {
	if !q.WantShutdown && c.isOutdated(q) {
		q.WantFence = true
	}
	c.manager.timekeeper.ReadHeartbeat(q)
	c.readFirstWrites(q)
	c.sessions.OnHeartbeat(t.Now(), q)
	defer func() { c.sessions.OnResponse(t.Now(), q) }()
	if response := c.sessions.Renew(t.Now(), c.loader.image, c.image, q); response != nil {
		return response
	}
	if q.WantShutdown {
		c.recordFirstWrites(t) // no later heartbeat could repeat the count to another controller
	}
	return c.serve(t, caller, q, c.decideAndAppend, c.awaitApplied)
}

// serve calls decide under the lock, and then holds the response until await has confirmed all the
// records that decide could see or has appended. decide returns nil if the outcome is unknown.
func (c *activeController) serve(t *task.Task, caller *kafka.Caller, q kmsg.Request,
	decide func(*task.Task, *kafka.Caller, kmsg.Request) kmsg.Response,
	await func(*task.Task, kafka.Offset) bool) kmsg.Response {
	unlock, locked := c.lockFor(t, q)
	if !locked {
		if !c.leads() {
			return controller.Reject(q, kafka.ErrNotController)
		}
		return nil
	}
	response := decide(t, caller, q)
	basis := c.image.Provenance().LastOffset
	unlock()
	if response == nil || !await(t, basis) {
		return nil
	}
	return response
}

// decideAndAppend is the decide function of serve for most requests.
func (c *activeController) decideAndAppend(t *task.Task, caller *kafka.Caller,
	q kmsg.Request) kmsg.Response {
	decision := withLedger(c.decisions[q.Key()])
	q, validateOnly := withoutValidateOnly(q)
	records, response := c.decideRequest(t, decision, caller, q)
	if c.hasStopped() {
		return nil
	}
	c.logUnclean(q, records)
	var err error
	if limited := isLimited(q, records); !validateOnly {
		err = c.proposeWithin(t, records, limited)
	} else if limited {
		err = c.validateGrowth(t, records)
	}
	switch {
	case errors.Is(err, errNotLeader):
		return nil // the outcome is unknown: some records may have been written
	case errors.Is(err, errTooLarge):
		decision.Fail(response, kafka.ErrPolicyViolation) // as for the controller's own size limits
	case errors.Is(err, errMetadataFull):
		c.manager.rejectGrowth(caller, decision, response, err)
	case err != nil:
		decision.Fail(response, kafka.ErrKafkaStorageError)
	}
	return response
}

// lock waits for exclusive access to the controller. It returns false if the controller has
// stopped.
func (c *activeController) lock(t *task.Task) bool {
	c.deciding.Acquire(t, "another decision of the controller")
	if c.hasStopped() {
		c.unlock()
		return false
	}
	return true
}

func (c *activeController) unlock() { c.deciding.Release() }

func (c *activeController) hasStopped() bool {
	return !c.leads() || (c.manager.Stopping && c.sessions == nil)
}

// awaitCommitted waits until this controller's metadata up to an offset is committed. It returns
// false if leadership is lost, because the records at that offset may then be another leader's.
func (c *activeController) awaitCommitted(t *task.Task, upTo kafka.Offset) bool {
	for c.loader.image.Provenance().LastOffset < upTo && c.leads() {
		// Wait cannot fail without a deadline.
		_ = c.loader.advanced.Wait(t, kafka.Never, "the metadata to be committed")
	}
	return c.leads()
}

// awaitApplied is like awaitCommitted. After startup, it also waits for every shard to apply the
// metadata.
func (c *activeController) awaitApplied(t *task.Task, upTo kafka.Offset) bool {
	if !c.awaitCommitted(t, upTo) {
		return false
	}
	for c.loader.publishing && !c.loader.isApplied(upTo) {
		if !c.leads() {
			return false // a stalled shard must not keep the sender from the next controller
		}
		// Wait cannot fail without a deadline.
		_ = c.loader.advanced.Wait(t, kafka.Never, "all shards to apply the metadata")
	}
	return true
}

// shareImage replaces the controller's image with the loader's if they are equal. Until then, the
// node holds two copies of everything that was proposed.
func (c *activeController) shareImage() {
	if at := c.image.Provenance().LastOffset; c.loader.image.Provenance().LastOffset == at {
		if c.manager.World.Verifies {
			c.verifyReload()
		}
		c.image = c.loader.image
		c.sharedBytes = shard.FootprintOf(c.image, kafka.NoBroker).Total()
	}
}

// view returns the input for the next decision.
func (c *activeController) view() controller.View {
	c.shareImage()
	view := controller.ViewOf(c.manager.Context).At(c.image)
	view.Random, view.Next = c.manager.topicIDs, c.log.end()
	view.Wall = c.manager.World.Clock.Wall()
	view.FutureAgeMs = c.stamper.FutureAgeMs(view.Wall, c.manager.Clock.Now())
	view.WallInDoubt = !c.manager.Clock.IsTrusted()
	view.WallLeadMs = c.manager.Clock.LeadMs()
	view.Sessions, view.Now = c.sessions, c.manager.World.Loop.Now()
	view.Tokens = &c.tokens
	if c.healer != nil {
		view.Sizes = c.healer.Sizes()
	}
	return view
}

// propose appends a decision's records to the log. It first applies them to a copy of the image,
// because an inconsistent record in the log would prevent every node from restarting.
func (c *activeController) propose(t *task.Task, records []record.Record) error {
	return c.proposeWithin(t, records, false)
}

// proposeWithin is like propose. If limited is set, it can also fail with errMetadataFull.
func (c *activeController) proposeWithin(t *task.Task, records []record.Record,
	limited bool) error {
	if len(records) == 0 {
		return nil
	}
	assert.That(c.deciding.Held() || c != c.manager.controller, "a proposal is made under the lock")
	level := snapshot.MetadataLevel(c.image)
	records = c.log.atomic(level, records)
	end := c.log.end() + kafka.Offset(len(records))
	provenance := image.Provenance{LastOffset: end - 1, LeaderEpoch: c.epoch,
		Timestamp: c.manager.World.Clock.Wall()}
	var next *image.Image
	var err error
	var batches []batch.Batch
	before, batchMax := c.image, c.log.batchMax()
	c.manager.Compute(t, len(records), func() {
		next, err = snapshot.ApplyRecords(before, level, records, provenance)
		batches = encodeBatches(records, level, batchMax, provenance.Timestamp)
	})
	if err != nil {
		assert.Unreachable(err.Error())
	}
	if !c.leads() { // leadership was lost during compute, and the metadata may differ now
		return errNotLeader
	}
	if limited {
		if err := c.manager.checkGrowth(before, next); err != nil {
			return err
		}
	}
	if err := c.log.appendAll(t, c.epoch, batches); err != nil {
		c.manager.resignation.appendFailed = shard.IsFullDisk(err)
		return err
	}
	assert.That(c.log.end() == end, "only the active controller writes to the metadata log")
	c.image = next
	c.shareImage() // a standalone node may have loaded the records already
	c.watchTokens()
	if c.healer != nil {
		c.healer.Observe(before, c.healerView(), records)
	}
	return nil
}

// activateStandalone starts a standalone node's epoch. It aborts any open metadata transaction and
// writes the bootstrap records of a new cluster.
func (c *activeController) activateStandalone(t *task.Task) error {
	if err := c.log.proposeLeader(t, c.epoch); err != nil {
		return err
	}
	if c.loader.delta.InTransaction() {
		abort := []record.Record{&record.AbortTransactionRecord{}}
		if err := c.log.propose(t, c.epoch, controller.MetadataVersionMax, abort); err != nil {
			return err
		}
	}
	c.log.awaitCommitted(t)
	c.image = c.loader.image
	return c.bootstrap(t)
}

// bootstrap writes the first records of a new cluster, or those that an existing one lacks.
func (c *activeController) bootstrap(t *task.Task) error {
	records := controller.Bootstrap(c.image, c.manager.Node.NodeID, c.manager.firstUsers...)
	if err := c.propose(t, records); err != nil {
		return err
	}
	return c.propose(t, ledger.Bootstrap(c.image))
}

// logUnclean logs an unclean restart or recovery that the controller has decided on, before the
// records are proposed.
func (c *activeController) logUnclean(q kmsg.Request, records []record.Record) {
	log := c.manager.World.Log
	switch q := q.(type) {
	case *kmsg.BrokerRegistrationRequest:
		if len(records) > 0 && c.view().RestartsUncleanly(q) {
			cause := "no clean shutdown, and unflushed records may be lost"
			if kafka.BrokerEpoch(q.PreviousBrokerEpoch) > controller.UncleanEpoch {
				cause = "the log directory is older than the broker's last registration"
			}
			log.Warn("broker restarted uncleanly and leaves every ISR and ELR", "broker", q.BrokerID,
				"cause", cause)
		}
	case *kmsg.AlterPartitionRequest:
		for _, r := range records {
			if p, ok := r.(*record.PartitionChangeRecord); ok && p.RecoveryState == record.Recovering {
				log.Warn("unclean recovery elected the most complete log", "topic",
					c.image.TopicByID(p.TopicID).Name, "partition", p.PartitionID, "leader", p.Leader)
			}
		}
	}
}

// Propose appends records directly to the metadata log. The node must be the active controller.
// Tests use it to set up states that only a larger cluster reaches.
//
//sim:unreached simulated clusters reach these states themselves
func (m *Manager) Propose(t *task.Task, records []record.Record) error {
	c := m.controller
	if !c.lock(t) {
		return errNotLeader
	}
	defer c.unlock()
	return c.propose(t, records)
}
