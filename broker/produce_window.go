package broker

import (
	"errors"
	"time"

	"odradek/core/kafka"
	"odradek/core/task"
)

// A producer that outruns replication would push healthy followers out of the ISR. So, with any
// acks, a connection is not read while its unreplicated bytes exceed a window:
//
//	window = windowBytesMin + the connection's bytes that were replicated in the last horizon
//
// On a fast link the window doubles with each round trip and is soon out of reach. On a slow one it
// keeps followers about one horizon behind, however many partitions share the link. TCP carries the
// pressure to the client: no request is rejected or reordered, and other connections are read.
//
// Only samples are followed to the highWatermark. Each stands for all bytes since the one before.
const (
	// windowBytesMin is the window of a connection that was idle.
	windowBytesMin = 256 << 10
	// windowBytesMax bounds the backlog that a sudden loss of bandwidth leaves. It covers the fetch
	// response that a follower is writing and the next two.
	windowBytesMax = 3 * followBytesMax
	// samplesPerWindow is the least number of samples in a full window of small requests.
	samplesPerWindow = 8
	// The horizon is this fraction of replica.lag.time.max.ms, and at most horizonMax.
	horizonsPerLag = 8
	horizonMax     = 2 * time.Second
	// backpressureLogInterval is the period over which a connection's pauses are summed and logged.
	backpressureLogInterval = 10 * time.Second
)

// produceWindow is the flow control of one connection's Produce requests.
type produceWindow struct {
	// unsampled counts the bytes since the last sample, unreplicated those of samples in flight.
	unsampled, unreplicated int64
	samples                 int64
	// replicated decays over the horizon; it is as of updated.
	replicated int64
	updated    kafka.Instant
	// full pauses the connection. paused is for how long it has since countedFrom.
	full        bool
	paused      time.Duration
	countedFrom kafka.Instant
}

func (w *produceWindow) size() int64 { return windowBytesMin + w.replicated }

// windowSample is a request that is followed until it is replicated; zero for other requests.
type windowSample struct {
	bytes   int64
	entered kafka.Instant
}

// enterWindow counts a request.
func (s *session) enterWindow(bytes int) (sample windowSample) {
	if s.shard.node.Cluster == nil {
		return sample
	}
	w := &s.window
	// The distance varies, so that a client that cycles through partitions has all of them sampled.
	distance := w.size() / (samplesPerWindow + w.samples%7)
	if w.unsampled += int64(bytes); w.unsampled < distance {
		return sample
	}
	sample, w.unsampled = windowSample{w.unsampled, s.shard.world.Loop.Now()}, 0
	w.samples++
	s.moveWindow(sample.bytes, windowSample{})
	return sample
}

// moveWindow accounts for bytes that have entered or left the window, and pauses or resumes.
func (s *session) moveWindow(entered int64, left windowSample) {
	w, now := &s.window, s.shard.world.Loop.Now()
	horizon := min(kafka.Milliseconds(s.shard.node.Cluster.LagMs)/horizonsPerLag, horizonMax)
	elapsed := now.Since(w.updated)
	w.replicated -= w.replicated * int64(min(elapsed, horizon)) / int64(horizon)
	// Of a sample that took longer than the horizon, only a part was replicated within it.
	recent := left.bytes * int64(horizon) / int64(max(horizon, now.Since(left.entered)))
	w.replicated, w.updated = min(w.replicated+recent, windowBytesMax), now
	w.unreplicated += entered - left.bytes
	if w.full {
		w.paused += elapsed
	}
	if period := now.Since(w.countedFrom); period >= backpressureLogInterval {
		if w.paused > period/2 {
			s.shard.world.Log.Info("producer is slowed to the rate of replication",
				"client_id", s.caller.ClientID, "address", string(s.conn.Remote()),
				"paused", w.paused.Round(time.Millisecond), "unreplicated_bytes", w.unreplicated)
		}
		w.paused, w.countedFrom = 0, now
	}
	if full := w.unreplicated > w.size(); full != w.full {
		w.full = full
		s.updatePause()
	}
}

// leaveWindow takes a request out of the window at once.
func (p *produce) leaveWindow() {
	if p.sample.bytes > 0 {
		p.ticket.session.moveWindow(0, p.sample)
	}
}

// appendedBatch is a batch that is replicated once the highWatermark is above its baseOffset.
type appendedBatch struct {
	id         kafka.TopicPartition
	baseOffset kafka.Offset
}

// leaveWindowWhenReplicated is leaveWindow once the ISR has the batches. Every leg is home.
func (p *produce) leaveWindowWhenReplicated() {
	if p.sample.bytes == 0 || p.request.Acks == -1 {
		p.leaveWindow()
		return
	}
	s, session, sample := p.shard, p.ticket.session, p.sample
	byShard := make([][]appendedBatch, len(p.legs))
	for i := range p.entries {
		if e, outcome := &p.entries[i], &p.response.Partitions[i]; outcome.Error == kafka.None {
			byShard[e.shard] = append(byShard[e.shard], appendedBatch{e.id, outcome.BaseOffset})
		}
	}
	s.world.Loop.Spawn("await replication", func(t *task.Task) {
		for shard, batches := range byShard {
			if len(batches) > 0 {
				s.on(t, shard, "await replication", func(t *task.Task, owner *Shard) {
					owner.awaitReplicated(t, batches)
				})
			}
		}
		session.moveWindow(0, sample)
	})
}

// awaitReplicated waits as long as healthy followers lack one of the batches.
func (s *Shard) awaitReplicated(t *task.Task, batches []appendedBatch) {
	lag := kafka.Milliseconds(s.node.Cluster.LagMs)
	recheck := min(lag/horizonsPerLag, horizonMax) / 2
	for _, b := range batches {
		host, end := s.hosts[b.id], b.baseOffset+1
		for host != nil && host.Replicating(t.Now(), end, lag) {
			if !errors.Is(host.AwaitAcknowledged(t, end, t.Now().Plus(recheck)), task.ErrDeadline) {
				break
			}
		}
	}
}
