package session

import (
	"time"

	"odradek/core/kafka"
)

// A producer that outruns replication would push healthy followers out of the ISR. So, regardless
// of acks, the broker stops reading a connection while its unreplicated bytes exceed a window:
//
//	window = windowBytesMin + the connection's bytes that were replicated in the last horizon
//
// The horizon is a short period; see WindowHorizon. On a fast link the window doubles with each
// round trip and soon stops limiting the producer. On a slow link it keeps followers about one
// horizon behind, however many partitions share the link. TCP flow control slows the client: no
// request is rejected or reordered, and other connections are unaffected.
//
// Only sampled requests are tracked until the high watermark passes them. Each sample represents
// all bytes since the previous sample.
const (
	// windowBytesMin is the window of a connection that was idle. Every connection may send this much
	// and one more request, so the ISR still shrinks if a link cannot carry that for all producers
	// within the maximum lag.
	windowBytesMin = 256 << 10
	// windowBytesMax bounds the backlog after a sudden loss of bandwidth. It covers the fetch response
	// that a follower is writing and the next two.
	windowBytesMax = 30 << 20
	// samplesPerWindow is the minimum number of samples in a full window of small requests.
	samplesPerWindow = 8
	// The horizon is replica.lag.time.max.ms / horizonsPerLag, and at most horizonMax.
	horizonsPerLag = 8
	horizonMax     = 2 * time.Second
	// backpressureLogInterval is the period over which a connection's pauses are summed and logged.
	backpressureLogInterval = 10 * time.Second
)

// produceWindow is the flow control of one connection's Produce requests.
type produceWindow struct {
	// unsampled counts the bytes since the last sample, and unreplicated the bytes of the samples in
	// flight.
	unsampled, unreplicated int64
	samples                 int64
	// replicated counts the recently replicated bytes, and decays over the horizon. updated is when it
	// was last computed.
	replicated int64
	updated    kafka.Instant
	// full is set while the window is full, which pauses the connection. paused is the total time of
	// such pauses since countedFrom.
	full        bool
	paused      time.Duration
	countedFrom kafka.Instant
}

func (w *produceWindow) size() int64 { return windowBytesMin + w.replicated }

// WindowSample is a sampled request, which is tracked until it is replicated. It is zero for other
// requests.
type WindowSample struct {
	Bytes   int64
	entered kafka.Instant
}

// EnterWindow adds a request to the window, and returns a non-zero sample if the caller must track
// it.
func (s *Session) EnterWindow(bytes int) (sample WindowSample) {
	if s.server.Node.Cluster == nil {
		return sample
	}
	w := &s.window
	// Vary the distance between samples, so that every partition is sampled even if a client writes to
	// them in a fixed cycle.
	distance := w.size() / (samplesPerWindow + w.samples%7)
	if w.unsampled += int64(bytes); w.unsampled < distance {
		return sample
	}
	sample, w.unsampled = WindowSample{w.unsampled, s.server.World.Loop.Now()}, 0
	w.samples++
	s.MoveWindow(sample.Bytes, WindowSample{})
	return sample
}

// MoveWindow updates the window. entered is the number of bytes that have entered it, and left is a
// sample that has left it. MoveWindow then pauses the connection if the window is full, and
// otherwise resumes it.
func (s *Session) MoveWindow(entered int64, left WindowSample) {
	w, now := &s.window, s.server.World.Loop.Now()
	horizon := WindowHorizon(kafka.Milliseconds(s.server.Node.Cluster.LagMs))
	elapsed := now.Since(w.updated)
	w.replicated -= w.replicated * int64(min(elapsed, horizon)) / int64(horizon)
	// If a sample took longer than the horizon, count only the part that was replicated within it.
	recent := left.Bytes * int64(horizon) / int64(max(horizon, now.Since(left.entered)))
	w.replicated, w.updated = min(w.replicated+recent, windowBytesMax), now
	w.unreplicated += entered - left.Bytes
	if w.full {
		w.paused += elapsed
	}
	if period := now.Since(w.countedFrom); period >= backpressureLogInterval {
		if w.paused > period/2 {
			s.server.World.Log.Info("producer is slowed to the rate of replication",
				"client_id", s.Caller.ClientID, "address", string(s.Conn.Remote()),
				"paused", w.paused.Round(time.Millisecond), "unreplicated_bytes", w.unreplicated)
		}
		w.paused, w.countedFrom = 0, now
	}
	if full := w.unreplicated > w.size(); full != w.full {
		w.full = full
		s.updatePause()
	}
}

// WindowHorizon returns the period over which the window measures the replication rate.
func WindowHorizon(lagMax time.Duration) time.Duration {
	return min(lagMax/horizonsPerLag, horizonMax)
}
