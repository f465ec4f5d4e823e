package serve

import (
	"context"
	"errors"
	"fmt"
	"time"

	"odradek/broker"
	"odradek/cmd/odradek/internal/cmdline"
	"odradek/cmd/odradek/internal/console"
	"odradek/cmd/odradek/internal/users"
	"odradek/core/env"
	"odradek/core/metadata/config"
	"odradek/diskio"
	"odradek/internal/units"
	"odradek/netio"
	"odradek/netio/certs"
)

// stopWithin is how long a clean stop may take before the process ends anyway:
// what is acknowledged is on disk, whatever the stop does.
const stopWithin = 30 * time.Second

// otherDescriptors are for what is neither a log's file nor a connection: sockets
// that listen, journals, directories that are synced.
const otherDescriptors = 256

// nodeRun is a broker on the real network and disk.
type nodeRun struct {
	console   *console.Console
	log       *nodeLog
	options   *serveOptions
	node      config.Node
	settings  broker.Config
	began     time.Time
	directory *diskio.Directory
	metrics   *metricsServer
	// certificates are those of the TLS listeners.
	certificates *certs.Store
	// connectionsMax leaves descriptors for everything else.
	connectionsMax int
}

// runNode runs a broker on the real network and disk until ctx ends.
func runNode(ctx context.Context, c *console.Console, log *nodeLog, o *serveOptions, static *config.Static,
	node config.Node) error {
	began := c.Now()
	log.Log(env.LevelInfo, "starting", "version", cmdline.Version(), "node", node.NodeID)
	descriptors, err := diskio.RaiseDescriptorLimit()
	if err != nil {
		log.Log(env.LevelWarn, "cannot raise the limit on open files", "error", err)
	}
	told, err := listenForMetrics(log, node, config.StaticLayers(static).Telemetry())
	if err != nil {
		return err
	}
	defer told.close()
	// A quarter is for connections, and a few of them for everything else. Half are for segments that
	// could be closed, so that there are some left for those that can't.
	quarter := int64(descriptors / 4)
	tell := log.Notice
	certificates, err := certs.Open(&node, config.StaticLayers(static), tell)
	if err != nil {
		return err
	}
	watching, stopWatching := context.WithCancel(ctx)
	defer stopWatching()
	go certificates.Watch(watching) // ends with this function
	directory, err := openDirectory(ctx, node.LogDir, diskio.Options{FilesMax: 3 * quarter,
		Tell: log.diskSpace})
	if err != nil {
		return err
	}
	r := &nodeRun{console: c, log: log, options: o, node: node, began: began, directory: directory,
		metrics: told, connectionsMax: int(max(quarter-otherDescriptors, quarter/2))}
	lost, err := cmdline.ParseNodeIDs(o.lost)
	if err != nil {
		return errors.Join(err, directory.Close())
	}
	r.settings = broker.Config{Static: static, ClusterID: o.clusterID, Ready: r.ready, Tell: tell,
		Lost: lost, SegmentsOpen: int(max(2*quarter/int64(node.Shards), 1))}
	if r.settings.FirstUsers, err = users.ReadFirstUsers(node.LogDir); err == nil {
		r.settings.SigningKeys, err = watchSigningKeys(ctx, &node, tell)
	}
	if err != nil {
		return errors.Join(err, directory.Close())
	}
	r.certificates, r.settings.Certificates = certificates, certificates
	r.settings.Telemetry, r.settings.SetLogLevel = told.receive, log.SetLevel
	told.attach(directory, certificates)
	if err := takeLinkedStarts(node.LogDir); err != nil {
		return errors.Join(fmt.Errorf("linked partitions: %w", err), directory.Close())
	}
	err, stuck := r.runWithSpace(ctx)
	if !stuck { // else it would wait for what the disk never answers
		_ = directory.Close() // all that matters was synced
	}
	return err
}

// ready is called when the node serves.
func (r *nodeRun) ready(l []config.Listener, report broker.Report) {
	r.log.served.Store(true)
	r.certificates.Start()
	r.log.announce(r.node, l, report, r.console.Now().Sub(r.began))
	if r.options.container {
		r.log.announceContainer(r.console, r.node)
	}
	notifySupervisor(r.console, r.log.Log, "READY=1")
}

// run starts the node, and returns when it has ended: stuck if it did not in time.
func (r *nodeRun) run(ctx context.Context) (err error, stuck bool) {
	first, shards := make(chan *broker.Shard, 1), make(watchdog, r.node.Shards)
	running, err := netio.Start(netio.Config{
		Shards:         r.node.Shards,
		ConnectionsMax: r.connectionsMax,
		Refused:        func(why error) { r.settings.Tell(refusal(why)) },
		OpenDisk:       func(s *netio.Shard) (netio.Disk, error) { return r.directory.Disk(s) },
		Boot: func(w *env.World) {
			w.Log = r.log.Log
			s := broker.Boot(w, r.settings)
			if s == nil {
				return
			}
			watched := &shards[w.Shards.Self()]
			watched.shard, watched.monitor = s, broker.NewMonitor(s)
			if w.Shards.Self() == 0 {
				first <- s
			}
		},
		TLS:             r.certificates,
		HandshakeFailed: r.settings.Tell,
	})
	if err != nil {
		return err, false
	}
	r.metrics.observe(&observedNode{running, shards})
	defer r.metrics.observe(nil)
	watching, stopWatching := context.WithCancel(context.Background()) // also during shutdown
	defer stopWatching()
	go shards.run(watching, r.log.Log, running)
	ended := make(chan error, 1)
	go func() { ended <- running.Wait() }() // ends with the node
	select {
	case err := <-ended:
		return lastWords(err), false
	case <-ctx.Done():
	}
	return r.stop(running, first, ended)
}

// stop ends the node. It is stuck if that takes longer than stopWithin.
func (r *nodeRun) stop(running *netio.Node, first <-chan *broker.Shard, ended <-chan error,
) (err error, stuck bool) {
	r.log.milestone("stopping ...")
	notifySupervisor(r.console, r.log.Log, "STOPPING=1")
	clean := make(chan bool, 1)
	select {
	case s := <-first:
		running.Shard(0).Post(func() {
			s.Stop(func(all bool) {
				clean <- all
				running.Stop()
			})
		})
	default:
		running.Stop()
	}
	select {
	case err := <-ended:
		if err == nil {
			r.log.milestone("%s", stopped(clean))
		}
		return lastWords(err), false
	case <-time.After(stopWithin):
		return errors.New("the node did not stop in time; what was acknowledged is on disk"), true
	}
}

// stopped says how a stop went. A node that had not begun to serve has nothing to close.
func stopped(clean <-chan bool) string {
	select {
	case all := <-clean:
		if !all {
			return "stopped; not every log could be closed, so the next start recovers from the journal"
		}
	default:
	}
	return "stopped cleanly"
}

// restarted says where the time of a start went. Package live reads it.
func restarted(r broker.Report) string {
	bytes := int64(0)
	for _, s := range r.Journal.Shards {
		bytes += s.Bytes
	}
	return fmt.Sprintf("journal: %s of %s replayed in %v, %s made whole in %v, opened in %v",
		units.ByteSize(bytes), units.Plural(int64(len(r.Journal.Shards)), "shard"), units.RoundDuration(r.Recovery.Replay),
		units.Plural(int64(r.Logs), "log"), units.RoundDuration(r.Recovery.Logs), units.RoundDuration(r.Opening))
}

// lastWords turns what ended a node into what a person should read.
func lastWords(err error) error {
	var halted *netio.Halted
	if errors.As(err, &halted) {
		return halted.Reason
	}
	return err
}

// refusal says why connections are refused, and what to do about it.
func refusal(why error) error {
	remedy := "raise the limit on open files (ulimit -n)"
	switch {
	case errors.Is(why, netio.ErrTooMany):
		remedy = "see " + config.MaxConnections
	case errors.Is(why, netio.ErrTooManyOfHost):
		remedy = "see " + config.MaxConnectionsPerIP
	}
	return fmt.Errorf("connections are refused, as %w: %s", why, remedy)
}
