package campaign

import (
	"fmt"
	"time"

	"odradek/core/kafka"
	"odradek/jepsen/check"
	"odradek/jepsen/check/groups"
	"odradek/jepsen/check/transactions"
	"odradek/sim"
	"odradek/sim/client"
	"odradek/sim/fault"
	"odradek/sim/member"
)

const (
	// setupLasts is how long the first topics may take under the faults that the
	// disk and the network draw, which are on from the start; setupPatience is how
	// long after that, in a world that has healed.
	setupLasts    = time.Minute
	setupPatience = 5 * time.Minute
	// clusterSetupLasts is setupLasts for several nodes, which are busy while they wait.
	clusterSetupLasts = 10 * time.Second
	// searchOperationsMax is how many operations of a run a second opinion is
	// sought on, and searchPatience how long one search may take on the real clock.
	// It takes microseconds for each operation, so the patience is for what has
	// gone wrong.
	searchOperationsMax = 100_000
	searchPatience      = 30 * time.Second
	// calmLasts is how long clients go on in a world that has healed.
	calmLasts = 500 * time.Millisecond
	// recoveryMax is how long a broker may take, once the disk has room again, to
	// open partitions for which it had none: it looks every second at least.
	recoveryMax = 2 * time.Second
	// endPatience is how long what follows may take in a healed world.
	endPatience = 5 * time.Minute
	// restLasts is how long a broker without clients has to put everything away.
	restLasts = 3 * time.Second
)

// Run is one run in the making.
type Run struct {
	world   *sim.World
	shape   *shape
	cluster *cluster
	record  recorder
	// first is the record of the first life of a run that has two; see life.go.
	first  *recorder
	ledger *ledger
	// groups are the consumer groups, groupRecord what their members write down; phase is
	// what they do, and watch looks after them. All are empty in a run without groups.
	groups      []*group
	groupRecord *member.Record
	phase       phase
	watch       *watcher
	// loads are the loads of the group coordinators, by partition.
	loads map[kafka.Partition]*groups.Coordinator
	// producerIDs are all that were given away.
	producerIDs []kafka.ProducerID
	actors      []*actor
	// transactors have transactions. transactedID and derivedID are of the topics that they write
	// to, zero before those are made.
	transactors             []*transactor
	transactedID, derivedID kafka.TopicID
	// attempts are all transactions, in the order in which they began, and committedReads what
	// somebody was given of transacted while they were open.
	attempts       []*attempt
	committedReads []transactions.Read
	// builder makes the batches of all clients, and reader decodes what they are given.
	builder *client.Builder
	reader  *client.Reader
	scan    *scanner
	// lastLong is when the last long value was made, 0 if there was none.
	lastLong kafka.Instant
	// made: the first topics exist. ready: clients may begin. calm: the faults are over. stopping:
	// no more operations.
	made, ready, calm, stopping bool
	// votersInLog is set once somebody has asked for the log to say who votes, and not the settings.
	votersInLog bool
	// forgot: somebody has asked to have a broker unregistered that is there.
	forgot bool
	// taken is what Apache Kafka has left in the log directory, or nil; see takeover.go.
	taken *takeover
	// follower is nil in most runs; see follower.go.
	follower *follower
	// invariants are nil where a node is alone.
	invariants *invariants
	// oldDisk is nil in most runs; see old_disk.go.
	oldDisk *oldDisk
	// flips are the bits that flipped on the disks of a cluster; see bitrot_cluster.go.
	flips []flip
	pace  pace
	// calmWatch is nil unless calm periods are being checked; see calm.go.
	calmWatch *calmWatch
	// rested is set once the broker has had restLasts without clients.
	rested bool
	// healthySince is when everything must work again.
	healthySince check.Event
}

// Result is what a run came to.
type Result struct {
	Report *sim.Report
	// Verdict is that of the history and of the run as a whole.
	Verdict check.Result
	// Open says what keeps an undecided run from a pass.
	Open []string
	// Shape says what the run was made of.
	Shape string
	// Operations is how many operations the history has.
	Operations int
	// Activity is how busy the clients were while faults fired.
	Activity Activity
	// Searched is how much of the history had a second opinion.
	Searched check.Searched
}

// Do makes the run of a config. The same config gives the same result.
func Do(c sim.Config) *Result {
	s := drawShape(c.Seed, c.Workload)
	s.spread(c.Nodes)
	s.drawTraits()
	s.drawJoiner()
	s.drawTransactors()
	s.drawTransformers()
	s.drawCoordinatorTopics()
	if !c.Faults.Has(fault.DiskBitRot) {
		s.noFlips, s.bitRotAtRest = true, 0
	}
	c.Faults = s.faults(s.limitTransitions(c.Faults))
	r := &Run{world: sim.New(c), shape: s, ledger: newLedger()}
	r.ledger.lags = s.nodes > 1
	coders := spareCoders.Get().(*coders)
	defer coders.giveBack()
	r.builder, r.reader = &coders.builder, &coders.reader
	if c.Record {
		r.recordCalls()
	}
	var err error
	if r.cluster, err = newCluster(r); err != nil {
		return &Result{Verdict: check.Fail, Report: &sim.Report{Seed: c.Seed,
			Failure: &sim.Failure{Who: "campaign", Reason: err.Error()}}}
	}
	r.addActors()
	return r.live()
}

// Runner is Do for sim.Shrink and sim.RunTwice: an undecided run counts as
// failed.
func Runner(c sim.Config) *sim.Report {
	result := Do(c)
	if result.Verdict == check.Undecided && result.Report.Failure == nil {
		result.Report.Failure = &sim.Failure{Who: "check", Reason: "undecided: " + result.Open[0]}
	}
	return result.Report
}

func (r *Run) addActors() {
	add := func(count int, name string, make func(a *actor) role) {
		for i := range count {
			r.addActor(fmt.Sprintf("%s-%d", name, i+1), make)
		}
	}
	add(r.shape.admins, "admin", newAdmin)
	add(r.shape.idempotent, "idempotent", newIdempotent)
	add(r.shape.plain, "plain", newPlain)
	add(r.shape.consumers, "consumer", newConsumer)
	add(r.shape.hostiles, "hostile", newHostile)
	add(r.shape.probers, "prober", newProber)
	add(r.shape.examiners, "examiner", newExaminer)
	add(r.shape.strangers, "stranger", newStranger)
	add(r.shape.joiners, "joiner", newJoiner)
	add(r.shape.transactors, "transactor", newTransactor)
	add(r.shape.transformers, "transformer", newTransformer)
	if r.shape.traits.secured {
		add(2, "login", newLoginClient)
		add(1, "rights", newRightsClient)
	}
	if r.shape.takeover != 0 {
		r.addActor("taken-reader", newTakenReader)
	}
	if r.shape.followed {
		r.addFollower()
	}
	r.addGroups()
	r.scan = newScanner(r)
	if r.shape.groups != nil {
		r.watch = newWatcher(r)
	}
	r.addImpostor()
	if r.shape.traits.throttles {
		r.addActor("greedy", newGreedy)
	}
}

// live is the whole of a run, from the first topic to the verdict.
func (r *Run) live() *Result {
	w := r.world
	r.watchInvariants()
	r.setup()
	if !r.calm {
		w.Unleash(r.machines()...)
		r.agePeriodically()
		r.rotPeriodically()
		r.copyDisk()
		r.limitLinks()
		r.misdirect()
		r.runFaults()
		r.heal()
	}
	r.runHealed()
	if r.shape.forgets() {
		// Partitions have recovered by then, and there are writes to be lost.
		w.RunFor(recoveryMax)
	}
	r.stopping, r.phase = true, phaseSettle
	r.await("the clients end", endPatience, r.allDone)
	r.settleGroups()
	r.restGroups()
	if !r.shape.forgets() && r.shape.nodes < 2 { // of a cluster, awaitReplicas tells
		w.RunFor(recoveryMax)
	}
	r.awaitSlowDisks()
	r.healthySince = check.Event(r.record.stamp())
	r.harmOnPurpose()
	r.lookOnce()
	if !r.shape.forgets() { // a broker that rests has nothing left to lose
		w.RunFor(restLasts)
		r.checkRest()
		r.rested = true
		r.cutStops()
		r.failStarts()
		r.damageFiles()
		r.loseTransactionIndexes()
	}
	r.endBy(r.shape.ending)
	if r.shape.forgets() && r.taken != nil {
		r.taken.forgetEnds()
	}
	if r.shape.forgets() && r.world.Failure() == nil {
		r.liveAgain()
	}
	r.returnGroups()
	r.lookOnce()
	if r.groups != nil {
		r.endGroups()
	}
	r.writeElsewhere()
	r.checkWaking()
	r.endFollower()
	r.passQuietly()
	if r.cluster.refused() {
		r.allGone()
	}
	for _, n := range r.cluster.nodes {
		n.checkKafkaHadIt()
		n.checkRefused()
		if n.journalGone && r.shape.ending != endsWithStop && !n.refused() {
			n.fail("it starts without the journals that it needs")
		}
	}
	r.runLateGroup()
	r.checkTimeliness()
	return r.conclude()
}

// harmOnPurpose brings about, in a world that has healed, what chance alone seldom does.
func (r *Run) harmOnPurpose() {
	r.awaitReplicas()
	r.corruptReplicas()
	r.cutVotes()
	r.putOldDiskBack()
	r.loseDisk()
	if r.shape.mixed() || r.shape.workload == Replication {
		r.electUncleanly()
		r.fillDisk()
		r.fillLeaderDisk()
	}
	r.compareReplicas()
	r.failOver()
	r.raceExpiry()
	r.saturateLink()
	r.changeAddresses()
	r.startMisconfigured()
	r.isolateVoter()
	r.cutInstall()
	r.awaitAgreement()
	if r.invariants != nil && r.world.Failure() == nil {
		r.invariants.lookAtEpochs()
	}
}

// machines are those that faults happen to.
func (r *Run) machines() []*sim.Node {
	all := r.cluster.machines()
	if r.follower != nil {
		all = append(all, r.follower.node)
	}
	return all
}

// setup has the first topics made. A fault may keep them from it for as long as the
// world has not healed, such as a page of the journal that cannot be read: then it
// heals before anything else has happened.
func (r *Run) setup() {
	r.paceSetup()
	r.awaitOrHeal("the first topics are made", func() bool { return r.made })
	if r.shape.takeover != 0 && r.world.Failure() == nil {
		r.takeOver()
		r.ready = true
	}
}

// awaitOrHeal is await for what a fault may keep from coming as long as the world has not healed.
func (r *Run) awaitOrHeal(what string, holds func() bool) {
	lasts := setupLasts
	if r.shape.nodes > 1 {
		lasts = clusterSetupLasts
	}
	r.world.RunWhile(r.world.Now().Plus(lasts), func() bool { return !holds() })
	if !holds() {
		r.heal()
	}
	r.await(what, setupPatience, holds)
}

// heal ends the faults.
func (r *Run) heal() {
	r.world.Calm()
	r.cluster.heal()
	r.calm = true
}

// awaitSlowDisks lets operations end that were made slow before the faults ended, and what waited
// for them.
func (r *Run) awaitSlowDisks() {
	for _, n := range r.cluster.all {
		if until := n.Disk().SlowUntil().Plus(calmLasts); until > r.world.Now() {
			r.world.RunUntil(until)
		}
	}
}

// conclude judges what the clients saw.
func (r *Run) conclude() *Result {
	w, s := r.world, r.shape
	result := &Result{Shape: s.String(), Operations: r.record.operations, Activity: r.pace.Activity}
	if w.Failure() == nil {
		search := check.Search{Seed: s.seed, OperationsMax: searchOperationsMax,
			Patience: searchPatience}
		verdict, searched := r.record.judge(r.ledger, search, s.tombstonesStay)
		if r.first != nil {
			first, more := r.first.judge(r.ledger, search, s.tombstonesStay)
			verdict.Add(first)
			searched.Add(more)
		}
		if r.groups != nil {
			judged, more := r.judgeGroups(search)
			verdict.Add(judged)
			searched.Add(more)
		}
		result.Searched = searched
		if r.cluster.lossExcused() {
			verdict = excuse(verdict)
		}
		verdict = r.enforced(verdict)
		result.Verdict, result.Open = verdict.Result, verdict.Open
		if verdict.Result == check.Fail {
			w.FailWith(r.failureOf(&verdict))
		}
	}
	waits := r.cluster.stories()
	result.Report = w.Close()
	if f := result.Report.Failure; f != nil {
		f.Detail = s.String() + waits + "\n" + f.Detail
		result.Verdict = check.Fail
	}
	return result
}

// await lets the world run until something holds. A failure of the disk is the
// broker's to recover from, so what is awaited must come.
func (r *Run) await(what string, limit time.Duration, holds func() bool) {
	until := r.world.Now().Plus(limit)
	r.world.RunWhile(until, func() bool {
		return !holds() && !r.cluster.refused() && !r.cluster.any((*node).startsInVain)
	})
	for _, n := range r.cluster.all {
		if n.startsInVain() && r.world.Failure() == nil {
			n.fail("it starts again and again: %v", n.LastWord())
		}
		if n.refused() {
			n.KeepDown()
		}
	}
	if r.world.Failure() != nil || holds() || r.cluster.refused() {
		return
	}
	r.world.Fail("world", fmt.Sprintf("after %v it is still not so that %s", limit, what))
}

// allDone reports whether every client has ended but for those in groups, which have
// something left to do as long as there may be something to read.
func (r *Run) allDone() bool {
	for _, a := range r.actors {
		if _, grouped := a.role.(*groupClient); !a.done && !grouped {
			return false
		}
	}
	return true
}

// lookOnce has the scanner read everything there is.
func (r *Run) lookOnce() {
	r.scan.begin()
	r.await("everything was read once", endPatience, func() bool { return !r.scan.wanted })
}

// checkRest looks for what brokers without clients still hold.
func (r *Run) checkRest() {
	for _, n := range r.cluster.nodes {
		if r.world.Failure() == nil {
			n.checkRest()
		}
	}
}

// endBy ends all brokers and has them come back.
func (r *Run) endBy(how ending) {
	if r.world.Failure() != nil {
		return
	}
	before := map[*node]int{}
	for _, n := range r.cluster.all {
		before[n] = n.Incarnations()
		n.endBy(how)
	}
	r.await("the brokers start again", endPatience, func() bool {
		return !r.cluster.any(func(n *node) bool { return n.Incarnations() <= before[n] })
	})
}

// Everything are the faults of a usual run. Only some shapes use bit rot.
func Everything() fault.Set { return fault.Everything().With(fault.DiskBitRot) }
