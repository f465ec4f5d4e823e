package apprun

import (
	"io"
	"time"

	"github.com/twmb/franz-go/pkg/kmsg"

	"odradek/core/batch"
	"odradek/core/kafka"
	"odradek/core/metadata/image"
	"odradek/jepsen/history"
	"odradek/jepsen/history/recording"
	"odradek/sim/apprun/bridge"
)

// flushInterval limits what the history lacks if the process is killed.
const flushInterval = time.Second

// CaptureConfig describes a capture.
type CaptureConfig struct {
	Out io.Writer
	// Source is the text of the header.
	Source string
	// Fed names the topics to which the tester produces, bypassing the bridge.
	Fed []string
	// Abort is called with the cluster's lock held if Out fails.
	Abort func(error)
}

// Capture writes the history of the clients that use a bridge. Its methods take the cluster's lock.
//
// Each attempt that crosses the bridge is an operation, whatever the client library reports to its
// application. A response counts even if a fault then drops it. The history has Produce, Fetch,
// ListOffsets and EndTxn requests, except those for internal topics. It lacks group offsets, share
// fetches and the tester's writes to the input. A record is identified by its value; see
// history.ValueOf.
//
// Memory grows with the topics, connections, open transactions and faults, but not with the
// records. A capture must never delay or change a message.
type Capture struct {
	config    CaptureConfig
	cluster   *bridge.Cluster
	recorder  *recording.Recorder
	codecs    batch.Codecs
	flushedAt time.Duration
	// heals ends the faults, by bridge.Event.Number.
	heals map[int]func()

	// metadata is the newest that any broker has had.
	metadata *image.Image
	topics   []*capturedTopic
	// byName has the latest topic of each name.
	byName map[string]*capturedTopic
	byID   map[kafka.TopicID]*capturedTopic

	connections map[bridge.Connection]*fetchConnection
	// transactions names the open transaction of each producer session. begun counts them all.
	transactions map[string]string
	begun        int
}

// StartCapture begins a history. No client may have connected yet. The caller must call Finish.
func StartCapture(cluster *bridge.Cluster, config CaptureConfig) *Capture {
	c := &Capture{
		config:       config,
		cluster:      cluster,
		recorder:     recording.New(config.Out, config.Source, cluster.Now),
		heals:        map[int]func(){},
		byName:       map[string]*capturedTopic{},
		byID:         map[kafka.TopicID]*capturedTopic{},
		connections:  map[bridge.Connection]*fetchConnection{},
		transactions: map[string]string{},
	}
	cluster.Do(func() {
		c.metadata = cluster.Metadata()
		rules := history.Rules{Stale: len(cluster.Nodes) > 1}
		c.recorder.Write(history.Event{Type: history.Topic, Rules: rules})
		cluster.Observe(bridge.Observer{
			Tick:    c.tick,
			Event:   c.event,
			Request: c.request,
			Closed:  func(conn bridge.Connection) { delete(c.connections, conn) },
		})
	})
	return c
}

func (c *Capture) tick() {
	c.followMetadata()
	if c.cluster.Now()-c.flushedAt < flushInterval {
		return
	}
	c.flushedAt = c.cluster.Now()
	for _, t := range c.topics {
		c.declareExpiry(t)
	}
	if err := c.recorder.Flush(); err != nil {
		c.config.Abort(err)
	}
}

func (c *Capture) event(e bridge.Event) {
	switch e.Kind {
	case bridge.Fault:
		c.heals[e.Number] = c.recorder.Fault(e.Who, e.Text)
	case bridge.Recovery:
		if heal := c.heals[e.Number]; heal != nil {
			heal()
			delete(c.heals, e.Number)
		}
	case bridge.Annotation:
		c.recorder.Fault(e.Who, e.Text)
	}
}

// request records invocations. One that gets no response stays open, so its outcome is unknown.
func (c *Capture) request(x *bridge.Exchange) {
	switch request := x.Request.(type) {
	case *kmsg.ProduceRequest:
		for i := range request.Topics {
			for _, p := range request.Topics[i].Partitions {
				c.produce(x, &request.Topics[i], p)
			}
		}
	case *kmsg.EndTxnRequest:
		c.endTransaction(x, request)
	case *kmsg.FetchRequest:
		c.fetch(x, request)
	case *kmsg.ListOffsetsRequest:
		c.listOffsets(x, request)
	case *kmsg.DeleteRecordsRequest:
		for _, named := range request.Topics {
			if t := c.resolve(named.Topic, kafka.TopicID{}); t != nil {
				c.declareRetention(t)
			}
		}
	}
}
