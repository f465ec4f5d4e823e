package node

import (
	"errors"
	"fmt"
	"log/slog"
	"strings"
	"time"

	"odradek/broker"
	"odradek/core/base/units"
	"odradek/core/env"
	"odradek/core/metadata/config"
	"odradek/diskio"
	"odradek/netio"
	"odradek/node/logging"
)

func (r *runner) openLog() {
	switch {
	case r.options.OpenLog != nil:
		r.log = r.options.OpenLog(r.layers())
	case r.config.Logger != nil:
		r.log = logging.Forward(r.config.Logger.Handler(), time.Now)
	default:
		r.log = logging.Forward(slog.DiscardHandler, time.Now)
	}
	name, _, _ := r.layers().BrokerValue(config.LoggerLevel)
	level, _ := config.ParseLogLevel(name) // config.Load has validated it
	r.log.SetLevel(level)
}

func (r *runner) events() env.Log { return r.log.Log }

// milestone logs a step of startup or shutdown, regardless of the log level. Other programs parse
// these lines, so their text must not change.
func (r *runner) milestone(format string, args ...any) {
	r.log.Always(env.LevelInfo, fmt.Sprintf(format, args...))
}

// logReady logs the node's listeners and the results of recovery.
func (r *runner) logReady(listeners []config.Listener, report broker.Report) {
	if len(listeners) == 0 { // a controller-only node
		listeners = r.node.AllListeners()
	}
	for _, l := range listeners {
		r.milestone("node %d listens on %s://%s", r.node.NodeID, l.Name, l.Address())
	}
	r.milestone("%d topics, %d partitions in %s, %d shards, ready after %v", report.Topics,
		report.Partitions, strings.Join(r.node.LogDirs, ","), r.node.Shards,
		time.Since(r.started).Round(time.Millisecond))
	if len(r.node.Directories()) > 1 {
		r.milestone("metadata log in %s", r.node.LogDir)
	}
	r.milestone("%s", recoveryMessage(report))
	if r.node.Cluster != nil {
		noun := "node"
		if roles := r.node.Cluster.Roles; !roles.Broker || !roles.Controller {
			noun = "broker"
		}
		r.milestone("part of cluster %s, which has %s", report.ClusterID,
			units.Plural(int64(report.Brokers), noun))
	}
	for _, err := range report.Offline {
		r.log.Always(env.LevelError, fmt.Sprintf("partition offline: %v", err))
	}
	for _, dir := range report.Strays {
		r.log.Always(env.LevelWarn, fmt.Sprintf("directory %s is ignored: its partition.metadata "+
			"is unreadable or identifies the same partition as another directory", dir))
	}
	const asideLinesMax = 100 // a node that returns after healing can have thousands
	for _, dir := range report.MovedAside[:min(len(report.MovedAside), asideLinesMax)] {
		r.log.Always(env.LevelWarn, fmt.Sprintf("a partition that is not in the cluster metadata "+
			"was moved to %s, with all its records", dir))
	}
	if more := len(report.MovedAside) - asideLinesMax; more > 0 {
		r.log.Always(env.LevelWarn,
			fmt.Sprintf("%d more partitions were moved to -stray directories", more))
	}
}

// recoveryMessage breaks down the startup time. Package jepsen/live parses this line, also from
// other releases, so its format must not change.
func recoveryMessage(r broker.Report) string {
	const precision = 100 * time.Microsecond
	bytes := int64(0)
	for _, s := range r.Journal.Shards {
		bytes += s.Bytes
	}
	return fmt.Sprintf("journal: %s of %s replayed in %v, %s recovered in %v, opened in %v",
		units.ByteSize(bytes), units.Plural(int64(len(r.Journal.Shards)), "shard"),
		r.Recovery.Replay.Round(precision), units.Plural(int64(r.Logs), "log"),
		r.Recovery.Logs.Round(precision), r.Opening.Round(precision))
}

func stoppedMessage(ready, clean bool) string {
	if clean {
		return "stopped cleanly"
	}
	if !ready {
		return "stopped before startup completed"
	}
	return "stopped; not every log could be closed, so the next start recovers from the journal"
}

// logDiskSpace logs that the disk has become full or has free space again.
func (r *runner) logDiskSpace(path string, space diskio.Space) {
	switch {
	case space.OutOfInodes:
		r.events().Error(space.String(), "directory", path, "remedy", inodesRemedy)
	case space.Full:
		r.events().Error(space.String(), "directory", path)
	default:
		r.events().Info(space.String(), "directory", path)
	}
}

// descriptorShortageWindow is how long the node stays unhealthy after running out of file
// descriptors.
const descriptorShortageWindow = 5 * time.Second

// outOfDescriptors reports whether the node has recently run out of file descriptors. It implements
// broker.Config.OutOfDescriptors.
func (r *runner) outOfDescriptors() bool {
	last := r.lackedDescriptors.Load()
	return last != nil && time.Since(*last) < descriptorShortageWindow
}

// noteNoDescriptors records and logs a lack of file descriptors. The message omits the file's name,
// so that the log's rate limiter recognizes repeats.
func (r *runner) noteNoDescriptors(cause error) {
	r.lackedDescriptors.Store(new(time.Now()))
	r.events().Error("cannot open a file; closing idle files and retrying", "error", cause,
		"remedy", descriptorsRemedy)
}

// logTooFewFiles implements broker.Config.OnTooFewFiles. It warns only once, because the node reads
// its limit only at startup.
func (r *runner) logTooFewFiles(partitions, files int) {
	r.tooFewFiles.Do(func() {
		r.events().Warn("more partitions are being written than files stay open, which slows writes",
			"file_limit", r.host.fileLimit, "shard_partitions", partitions, "shard_files", files,
			"remedy", fmt.Sprintf("raise the hard limit on open files (ulimit -Hn, LimitNOFILE) to %d, "+
				"and restart the node", r.host.fileLimitFor(partitions, files)))
	})
}

func (r *runner) logRejectedConnection(cause error) {
	remedy := "raise the limit on open files (ulimit -n)"
	switch {
	case errors.Is(cause, netio.ErrTooMany):
		remedy = "see " + config.MaxConnections
	case errors.Is(cause, netio.ErrTooManyOfHost):
		remedy = "see " + config.MaxConnectionsPerIP
	}
	r.log.Notice(fmt.Errorf("connections are refused: %w; %s", cause, remedy))
}
