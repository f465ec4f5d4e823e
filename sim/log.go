package sim

import (
	"strings"
	"time"

	"odradek/core/env"
	"odradek/node/logging"
	"odradek/sim/trace"
)

// log is the shard's env.Log. It is set in every run, so that logging code is exercised too, but it
// formats messages only if Config.Log is set.
func (s *shard) log(level env.Level, message string, attrs ...any) {
	if h := s.node.Logger(); h != nil && !s.lane.Gone() {
		h.Log(level, message, attrs...)
	}
}

// Logger returns the process's log handler, which is the production handler on simulated time. It
// returns nil without Config.Log and while the node is down.
func (n *Node) Logger() *logging.Handler {
	if !n.world.config.Log || n.process == nil {
		return nil
	}
	if n.process.logger == nil {
		n.process.logger = logging.New(storyWriter{n}, logging.Options{OmitTime: true,
			Now: func() time.Time { return time.Unix(0, int64(n.world.Now())) }})
	}
	return n.process.logger
}

// storyWriter adds a node's log lines to the run's event log, Report.Story.
type storyWriter struct{ node *Node }

// Write implements io.Writer.
func (w storyWriter) Write(line []byte) (int, error) {
	world := w.node.world
	world.Trace().Log(trace.Note{At: world.Now(), Who: w.node.name,
		Kind: strings.TrimSuffix(string(line), "\n")})
	return len(line), nil
}
