package broker

import (
	"errors"
	"fmt"

	"odradek/broker/authorize"
	"odradek/broker/coordinators"
	"odradek/broker/fetchsession"
	"odradek/broker/quorum"
	"odradek/core/assert"
	"odradek/core/batch"
	"odradek/core/env"
	"odradek/core/journal"
	"odradek/core/kafka"
	"odradek/core/log"
	"odradek/core/metadata/config"
	"odradek/core/metadata/image"
	"odradek/core/metadata/record"
	"odradek/core/task"
)

// idleRequestsMax is how many finished Produce and Fetch structs each shard
// keeps for later requests: as many as are in flight under full load.
const idleRequestsMax = 4096

// keptEntriesMax is up to how many partitions a finished request's lists are
// kept for: one huge request must not leave its memory to the pool.
const keptEntriesMax = 1 << 10

// keptScratchBytesMax is the largest response buffer a shard keeps: one for a
// metadata answer about ten thousand partitions.
const keptScratchBytesMax = 1 << 20

// Shard is one single-threaded part of a broker: it owns some connections and
// some partitions. Nothing of it is touched by another shard; they talk by
// mailbox.
type Shard struct {
	world *env.World
	node  *config.Node
	// static is what the node was started with.
	static *config.Static
	// firstUsers is Config.FirstUsers.
	firstUsers []*record.UserScramCredentialRecord
	logins     logins
	// certificates is Config.Certificates.
	certificates Certificates

	// image is the cluster's metadata as this shard has applied them: the
	// partitions it owns are open.
	image *image.Image
	// updates are the images that follow, in order; see apply_image.go.
	updates []imageUpdate
	topicVersions
	// handlers answer the APIs, by key.
	handlers  map[int16]handler
	routes    routes
	hosts     map[kafka.TopicPartition]*partition
	hostOrder hostList
	journal   *journal.Journal
	// logs is where this shard's partitions live.
	logs *log.Home
	// found are the logs that the start found, shared by all shards and only
	// read; each is opened by the shard that owns it.
	found          *log.Recovered
	journalOptions journal.Options
	segmentsOpen   int
	// cleaner compacts its logs; nil before the node serves, or where it is disabled.
	cleaner *log.Cleaner
	scrub   scrubber
	repairs repairs
	// watermarks is the checkpoint of the high watermarks.
	watermarks watermarks
	// lost is Config.Lost, and tell Config.Tell.
	lost    []kafka.BrokerID
	tell    func(news error)
	logging logging
	// audit logs and counts what is not authorized; see auditLog.
	audit authorize.Audit
	// codecs is working memory for batches that have to be taken apart.
	codecs *batch.Codecs
	// dropped are partitions of which this process has deleted what it found or had, as they are
	// elsewhere now or are fetched again.
	dropped map[kafka.TopicPartition]bool
	// identity is what the log directory says of itself.
	identity metaProperties
	// These are on shard 0 only: the metadata log, what follows it, and who decides.
	metadataLog       *metadataLog
	metadataLoader    *metadataLoader
	metadataSnapshots *metadataSnapshots
	controller        *activeController
	// quorum is this node's part in the quorum, nil where it is the whole cluster; registered is
	// the broker epoch of this process, and activePeers lead, or have led, to the active
	// controller.
	quorum *quorum.Quorum
	// reservedIDs are those that this node has given to joining nodes.
	reservedIDs []reservedID
	// joins is the cluster that a new node joins.
	joins      *clusterFound
	registered kafka.BrokerEpoch
	// caresForVote is set once the node looks after its place in the quorum.
	caresForVote bool
	diskWatch    diskWatch
	// reportsLogs is set while reportLogs runs.
	reportsLogs bool
	// disqualifying are the damaged replicas of which the controller is being told.
	disqualifying []kafka.TopicPartition
	activePeers   [purposes]activePeer
	listeners     []env.Listener
	sessions      sessionList
	// serving is set once the node is ready; early are the connections that
	// came before.
	serving bool
	early   []*session

	quotas quotas
	// counters is nil without metrics.listener.
	counters *counters
	// telemetry is nil without telemetry.enable.
	telemetry *telemetryReceiver

	fetchSessions *fetchsession.Cache
	sessionIDs    env.Random

	// scratch and chunk are where a response is put together; the connection
	// copies it.
	scratch []byte
	chunk   [1]env.Chunk

	// copiesIn and copiesOut bound how fast partitions are copied from and to other brokers.
	copiesIn, copiesOut throttle
	// fetchers follow other brokers. caughtUp are partitions whose isr is to be looked at.
	fetchers []*fetcher
	caughtUp []*partition
	isrMoved task.Signal

	idleProduces  []*produce
	oldestProduce *produce
	newestProduce *produce
	produceSweep  *task.Timer
	// remoteLegs are the legs of other shards' Produce requests that wait here.
	remoteLegs []*produceLeg
	// delayed are appends that wait for room in the journal, in order.
	delayed []delayedEntry
	// deferred are long batches and what waits behind them, in order, and deferredBytes their
	// bytes.
	deferred      []deferredEntry
	deferredBytes int

	idleFetches  []*fetch
	wokenFetches []*fetch
	spareFetches []*fetch
	// fetches counts all that were ever begun: their numbers.
	fetches      uint64
	watchingAway map[uint64]*fetch
	awayWatches  map[unwatchAway]*awayWatch

	// enteringBytes are the bytes of batches that wait for transaction coordinators.
	enteringBytes int
	// transactionsEnded counts the transactions that have ended here, and transactionEnded is
	// notified then.
	transactionsEnded int
	transactionEnded  task.Signal
	markerQuestions   map[kafka.BrokerID]*markerQuestions
	entryQuestions    map[kafka.BrokerID]*entryQuestions

	coordinatorTypes coordinatorTypes
	// coordinators are those on the partitions that this shard leads. They are ranged over by
	// way of coordinatorsOf only.
	coordinators       map[kafka.TopicPartition]*coordinators.Coordinator
	coordinatorBatches coordinators.Batches
	// memberIDs is what the ids of groups' members are made from. It outlives each coordinator:
	// one that is loaded anew must not give an id that somebody already has.
	memberIDs env.Random
	// topicIDs is what the ids of topics are drawn from, for the same reason.
	topicIDs     env.Random
	groupConfigs groupConfigs
	// producerIDs are those that this shard may still give away.
	producerIDs producerIDs

	// stopping is set when the node was asked to stop.
	stopping bool
	// stopAsked is set on shard 0 by Stop.
	stopAsked bool
	// offline says which partitions could not be opened, and why. Once offlineReported is set,
	// the report of the start has what was there by then.
	offline         []error
	offlineReported bool
	// leaving are the topics that are being dropped, while the image still has them.
	leaving []kafka.TopicID
	// changingPartitions is set while a task opens or drops partitions; see
	// beginChangingPartitions.
	changingPartitions bool
	partitionsChanged  task.Signal
	// unopened are those of them that are tried again; see openAgain.
	unopened []kafka.TopicPartition
	// broken is the first failure of the disk, after which nothing is
	// acknowledged.
	broken error
}

func newShard(w *env.World, node *config.Node) *Shard {
	s := &Shard{world: w, node: node, image: image.Empty(), handlers: handlers(),
		routes:           routes{map[string]*topicRoute{}, map[kafka.TopicID]*topicRoute{}},
		hosts:            map[kafka.TopicPartition]*partition{},
		dropped:          map[kafka.TopicPartition]bool{},
		watchingAway:     map[uint64]*fetch{},
		awayWatches:      map[unwatchAway]*awayWatch{},
		coordinatorTypes: newCoordinatorTypes(),
		coordinators:     map[kafka.TopicPartition]*coordinators.Coordinator{},
		markerQuestions:  map[kafka.BrokerID]*markerQuestions{},
		entryQuestions:   map[kafka.BrokerID]*entryQuestions{},
		registered:       -1,
		memberIDs:        w.Random.Fork("member ids"),
		topicIDs:         w.Random.Fork("topic ids"),
		sessionIDs:       w.Random.Fork("fetch session ids"),
		logins:           logins{nonces: w.Random.Fork("nonces")},
		codecs:           new(batch.Codecs),
	}
	s.produceSweep = w.Loop.NewTimer(s.sweepProduces)
	shards := w.Shards.Count()
	s.fetchSessions = fetchsession.NewCache((node.FetchSessionCacheSlots + shards - 1) / shards)
	if node.MetricsListener != "" {
		s.counters = &counters{opened: map[string]int64{}}
	}
	w.Shards.Receive(s.receive)
	return s
}

func (s *Shard) index() int { return s.world.Shards.Self() }

// fetchBytesMax is the broker's bound on the records of one response.
func (s *Shard) fetchBytesMax() int64 { return int64(s.node.FetchMaxBytes) }

// receive takes in what another shard sent.
func (s *Shard) receive(_ int, message any) {
	switch m := message.(type) {
	case *produceLeg:
		s.beginLeg(m, m.produce.timed)
	case produceLegDone:
		m.arrive()
	case produceLate:
		m.arrive()
	case *fetchLeg:
		s.beginLeg(m, m.fetch.held.timed)
	case fetchLegDone:
		m.arrive()
	case watchAway:
		s.watchFor(m)
	case unwatchAway:
		s.unwatchFor(m)
	case movedAway:
		s.arriveMoved(m)
	case *commit:
		m.begin(s)
	case commitDone:
		m.commit.arriveHome()
	case imageUpdate:
		s.followImage(m)
	case imageApplied:
		s.metadataLoader.appliedBy(m)
	case quotaReport:
		s.quotas.buckets.Merge(m, s.world.Loop.Now())
	case *shardCall:
		s.runCall(m)
	case shardCallDone:
		m.call.done.Resolve(struct{}{}, nil)
	default:
		assert.Unreachable("every message between shards is known")
	}
}

// answerScratch gives a request the response that scratch holds.
func (s *Shard) answerScratch(k ticket) {
	s.chunk[0].Bytes = s.scratch
	k.answer(s.chunk[:1])
	s.trimScratch()
}

func (s *Shard) trimScratch() {
	if cap(s.scratch) > keptScratchBytesMax {
		s.scratch = nil
	}
}

// diskFailed decides what an error of the disk means. A full disk refuses the
// append and nothing else. After any other failure what is in memory and what
// is on the platter may differ, so the node gives up: nothing more is
// acknowledged, and a restart finds out what is there.
func (s *Shard) diskFailed(err error) {
	if s.broken != nil || isFullDisk(err) {
		return
	}
	if s.stopping && errors.Is(err, log.ErrClosed) {
		return // the stop has closed it, and something was still under way
	}
	s.broken = err
	s.world.Trace.Event("disk failed", err.Error(), int64(s.index()), 0)
	s.world.Halt(fmt.Errorf("%w: %w", ErrLogDirectory, err))
}

// ErrLogDirectory ends a node whose disk has failed.
var ErrLogDirectory = errors.New("the log directory failed")
