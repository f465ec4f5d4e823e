package tiering

import (
	"slices"
	"time"

	"github.com/twmb/franz-go/pkg/kmsg"

	"odradek/controller"
	"odradek/core/kafka"
	"odradek/core/log"
	"odradek/core/remote"
	"odradek/core/shard"
	"odradek/core/task"
	"odradek/replica/partitions"
)

const (
	// workersMax limits the partitions that a shard maintains at once. They mostly wait for the store.
	workersMax = 16
	// transfersMax limits the segments that a shard holds in memory for uploads. Half as many are
	// downloaded at once to start a follower or to recover.
	transfersMax = 4
	// memoryDivisor is the argument of MemoryShare for those segments, and for those of the cache.
	memoryDivisor = 16
	// spareTime is how much longer than a task interval the buffers of uploads are kept unused.
	spareTime = 5 * time.Second
)

// Replication is the part of replication.Manager that this package uses.
type Replication interface {
	ReadVerified(t *task.Task, h *partitions.Hosted, offset, upTo kafka.Offset, bytesMax int,
		atLeastOne bool) (log.Range, error)
	ReportVerified(p *partitions.Hosted, from, end kafka.Offset, err error)
}

// Controller is the part of cluster.Manager that this package uses.
type Controller interface {
	AlterPartition(t *task.Task, q *kmsg.AlterPartitionRequest, timeout time.Duration) kmsg.Response
}

// Dependencies are the components that a Manager uses.
type Dependencies struct {
	Partitions  *partitions.Table
	Replication Replication
	Cluster     Controller
	// Recheck reports a topic whose registration may be lost or outdated.
	Recheck func(kafka.TopicID)
	// SegmentsOpen is broker.Config.SegmentsOpen, which shows how many descriptors a shard has.
	SegmentsOpen int
}

// Manager runs tiered storage for the partitions of a shard. It does nothing while no topic is
// tiered and state is not backed up.
type Manager struct {
	*shard.Context
	Dependencies
	shards shard.Siblings[*Manager]
	// states has the state of each hosted partition; see partitions.StateOf.
	states []*partition
	// uploads has the topics that are copied to the store, and lastRound those at lastRoundAt.
	uploads, lastRound controller.Uploads
	lastRoundAt        kafka.Instant
	// active is set unless uploads is off, and running while loop runs.
	active, running bool

	// The other fields are set by start.
	bucket *remote.Bucket
	limits limits
	// queue has the partitions that await one of the workers.
	queue   []*partition
	workers int
	owner   cachedOwner
	// probes serializes the probes of the store.
	probes task.Lock
	// These limit the requests of each kind.
	transfers, downloads, lookups, recoveries task.Semaphore
	// buffers are the spare buffers of uploads.
	buffers       [][]byte
	buffersUsedAt kafka.Instant
	cache         cache
	// copyQuota and fetchQuota are used on shard 0 only.
	copyQuota, fetchQuota quota
	metrics               metrics
}

// limits are sizes and delays, which the simulator varies.
type limits struct {
	segmentBytes, stepBytes, mergedMin int
	orphanDelay, orphanInterval        time.Duration
}

// New returns the Manager of a shard.
func New(ctx *shard.Context, d Dependencies) *Manager {
	m := &Manager{Context: ctx, Dependencies: d}
	m.shards = shard.Register(ctx, m)
	return m
}

// Of returns the Manager of the shard that owns a partition. Only that shard may use it.
func Of(h *partitions.Hosted) *Manager { return shard.Instance[*Manager](h.Shard()) }

// start prepares the Manager for its first tiered partition.
func (m *Manager) start() {
	if m.bucket != nil {
		return
	}
	w := m.World
	m.bucket = &remote.Bucket{Store: w.Objects, Random: w.Random.Fork("remote object names"),
		OnWorker:    w.OnWorker,
		PageEntries: w.Limit("entries of a remote page", 2, remote.DefaultPageEntries)}
	if w.Objects == nil {
		m.bucket.Store = noStore{}
	}
	seconds := func(name string, lowest int, usual time.Duration) time.Duration {
		return time.Duration(w.Limit(name, lowest, int(usual/time.Second))) * time.Second
	}
	m.limits = limits{
		segmentBytes:   w.Limit("bytes of a remote segment", 200, remote.SegmentBytes),
		stepBytes:      w.Limit("bytes of a remote step", 100, stepBytes),
		mergedMin:      w.Limit("remote segments that are merged", 2, mergedMin),
		orphanDelay:    seconds("seconds until remote orphans are deleted", 1, orphanDelay),
		orphanInterval: seconds("seconds between scans for remote orphans", 5, orphanInterval),
	}
	size := m.limits.segmentBytes
	m.transfers.SetLimit(max(m.MemoryShare(memoryDivisor, transfersMax*size)/size, 1))
	m.downloads.SetLimit(max(m.transfers.Limit()/2, 1))
	m.lookups.SetLimit(lookupsMax)
	m.recoveries.SetLimit(recoveriesMax)
	m.cache.init(m)
	m.metrics.init()
}

// ImageApplied is called when the shard has switched to a new image, before roles are assigned.
func (m *Manager) ImageApplied() {
	m.uploads = controller.UploadsOf(m.Context, m.Image)
	m.active = m.IsBroker() && !m.uploads.IsOff()
	if !m.Serving {
		m.lastRound = m.uploads
	}
	if m.active && !m.running {
		m.start()
		m.running = true
		m.lastRoundAt = m.World.Loop.Now()
		m.World.Loop.Spawn("tiered storage", m.loop)
	}
}

// loop queues the stored partitions at intervals. It ends after a round with uploads off.
func (m *Manager) loop(t *task.Task) {
	for m.running && !m.Stopping {
		t.Sleep(m.interval())
		active, uploads, began := m.active, m.uploads, t.Now()
		for i, h := range m.Partitions.All() {
			if i%shard.PartitionsPerTurn == shard.PartitionsPerTurn-1 {
				t.Yield()
			}
			if p := partitions.PeekState(m.states, h); p != nil || m.isStored(h) {
				m.enqueue(m.of(h))
			}
		}
		m.lastRound, m.lastRoundAt = uploads, began
		m.metrics.dropDeleted(m.Image)
		m.running = active || m.active
		if !m.running || t.Now().Since(m.buffersUsedAt) > m.interval()+spareTime {
			m.buffers = nil
		}
	}
}

// interval returns the time between rounds: the task interval, unless the loss window needs more.
func (m *Manager) interval() time.Duration {
	interval := kafka.Milliseconds(m.Node.Remote.TaskIntervalMs)
	if window := m.window(); window != noWindow {
		return min(interval, window/roundsPerWindow)
	}
	return interval
}

// isStored reports whether a partition is copied to the store, because it is tiered or backed up.
func (m *Manager) isStored(h *partitions.Hosted) bool {
	return m.isTiered(h) || (!h.Retired && m.uploads.Includes(h.Topic))
}

// isTiered reports whether a partition's topic has tiered storage enabled.
func (m *Manager) isTiered(h *partitions.Hosted) bool {
	// h.Remote follows the image with a delay, during which the partition must not become a mirror.
	enabled := h.Remote.Enabled || controller.ViewOf(m.Context).IsTiered(h.Topic)
	return enabled && !h.Retired && !controller.IsInternal(h.Topic)
}

func (m *Manager) enqueue(p *partition) {
	p.noteArrivals()
	if p.queued || p.Retired {
		return
	}
	p.queued, m.queue = true, append(m.queue, p)
	if m.workers < workersMax {
		m.workers++
		m.World.Loop.Spawn("maintain tiered partitions", m.work)
	}
}

// work maintains queued partitions. One with a backlog returns to the end of the queue.
func (m *Manager) work(t *task.Task) {
	for len(m.queue) > 0 && !m.Stopping {
		p := m.queue[0]
		m.queue[0], m.queue = nil, m.queue[1:]
		if p.queued = p.maintain(t); p.queued {
			m.queue = append(m.queue, p)
		}
		t.Yield()
	}
	m.workers--
}

// takeBuffer returns an empty buffer for a segment, from spares if possible. A new one has extra
// capacity, because segments exceed their size by part of a batch and by their trailer.
func (m *Manager) takeBuffer(t *task.Task, spares *[][]byte, size int64) (buffer []byte) {
	if n := len(*spares); n > 0 {
		buffer = (*spares)[n-1]
		*spares = slices.Delete(*spares, n-1, n)
	}
	if int64(cap(buffer)) < size { // clearing the memory takes milliseconds
		m.World.OnWorker(t, func() { buffer = make([]byte, 0, size+size/8) })
	}
	return buffer
}

// Close releases the cache's files at shutdown.
func (m *Manager) Close() { m.cache.dropIf(func(*block) bool { return true }) }
