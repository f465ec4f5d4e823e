package outputs

import (
	"bytes"
	"encoding/binary"
	"slices"

	"github.com/twmb/franz-go/pkg/kmsg"

	"odradek/core/batch"
	"odradek/core/env"
	"odradek/core/kafka"
	"odradek/core/log"
	"odradek/core/metadata/image"
	"odradek/core/wire"
	"odradek/replica"
	"odradek/sim"
	"odradek/sim/network"
	"odradek/sim/server"
)

// Checker checks the outputs of the nodes of one cluster.
type Checker struct {
	world     *sim.World
	report    func(*sim.Failure)
	nodes     []*server.Node
	processes map[*server.Node]*process
	ledgers   map[kafka.TopicPartition]*ledger
	// unsettled lists the ledgers that have pending entries, and shareState those of
	// __share_group_state.
	unsettled, shareState []*ledger
	// codecs and produce are scratch memory.
	codecs  batch.Codecs
	produce wire.ProduceRequest
}

// process is the current process of a node.
type process struct {
	*Checker
	node *server.Node
	// edits counts the outside changes to the node's files before the process started.
	edits int
	// metadataLog is nil until the process has opened it. loaded has the images that it has loaded.
	metadataLog *log.Log
	loaded      history
	// proposal is the latest image that the node's controller has proposed, last seen at proposalSeen.
	proposal     *image.Image
	proposalSeen kafka.Instant
}

// noteProposal keeps the controller's proposal, if it has one now, and reports whether it did.
func (p *process) noteProposal() bool {
	first := p.node.Shard(0)
	if first == nil || first.ProposedMetadata() == nil {
		return false
	}
	p.proposal = first.ProposedMetadata()
	p.proposalSeen = p.world.Now()
	return true
}

// New returns a checker that reports each early output. It never changes a run that passes.
func New(world *sim.World, report func(*sim.Failure)) *Checker {
	return &Checker{world: world, report: report, processes: map[*server.Node]*process{},
		ledgers: map[kafka.TopicPartition]*ledger{}}
}

// Boot observes a shard on which a broker is about to boot. Only crash images may wrap w.Trace
// afterwards, because other wrappers hide its optional interfaces.
func (c *Checker) Boot(n *server.Node, w *env.World) {
	if !c.world.Enforces(Rule) {
		return
	}
	if c.processes[n] == nil {
		c.nodes = append(c.nodes, n)
	}
	if w.Shards.Self() == 0 {
		p := &process{Checker: c, node: n, edits: n.Disk().Harm().Edits}
		c.processes[n] = p
		n.AfterTurn(0, func() { p.noteProposal() })
	}
	s := &shard{Trace: w.Trace, process: c.processes[n], index: w.Shards.Self(),
		partitions: map[*log.Log]kafka.TopicPartition{}, requests: map[env.Conn][]request{}}
	w.Trace = s
	if stack, ok := w.Network.(*network.Stack); ok { // a few directed tests wrap the network
		stack.Tap = s
	}
}

// settle updates the ledgers that have pending entries.
func (c *Checker) settle() {
	c.unsettled = slices.DeleteFunc(c.unsettled, func(l *ledger) bool {
		l.settle(c.world.Now())
		return len(l.pending) == 0
	})
}

// settleEverywhere also asks a partition's other replicas. A later leader may have committed its
// entries, and may be a follower again by now.
func (c *Checker) settleEverywhere(l *ledger) {
	for _, n := range c.nodes {
		if r := replicaOf(n, l.id); r != nil {
			l.settleBy(r, c.world.Now())
		}
	}
}

// replicaOf returns a node's replica of a partition, or nil.
func replicaOf(n *server.Node, id kafka.TopicPartition) *replica.Replica {
	for i := 0; n.Shard(i) != nil; i++ {
		if r := n.Shard(i).Replica(id); r != nil {
			return r
		}
	}
	return nil
}

// shard observes one shard. It implements network.Tap, and the optional interfaces of env.Trace
// that core/log/observer.go and core/shard/observer.go describe.
type shard struct {
	env.Trace
	*process
	index      int
	partitions map[*log.Log]kafka.TopicPartition
	// requests has each connection's requests that await a response, oldest first.
	requests map[env.Conn][]request
}

// request is a request that a shard has received.
type request struct {
	header  wire.RequestHeader
	arrived kafka.Instant
	// body is nil for Produce, whose response says enough.
	body []byte
	// metadata is the shard's image at the arrival, which gives topic names their meaning.
	metadata *image.Image
}

// isAlive reports whether the node's actions still have effects.
func (s *shard) isAlive() bool { return s.node.Shard(s.index) != nil && !s.node.Doomed() }

// LogHosted notes the partition of a log.
func (s *shard) LogHosted(id kafka.TopicPartition, l *log.Log) {
	if id.Topic == kafka.MetadataTopicID() {
		s.metadataLog = l
		s.loaded = nil
	} else {
		s.partitions[l] = id
	}
}

// LogAppending adds a leader's batch to its ledger, and checks what the batch reveals.
func (s *shard) LogAppending(to *log.Log, b batch.Batch) {
	id, ok := s.partitions[to]
	if !ok || !s.isAlive() {
		return
	}
	leader := s.node.Shard(s.index).Replica(id)
	if leader == nil || !leader.Leads() {
		return
	}
	s.settle()
	l := s.ledgers[id]
	if l == nil {
		l = &ledger{id: id, topic: leader.Topic, committed: map[key]history{},
			known: s.node.Shard(s.index).Metadata().Provenance().LastOffset, partial: b.BaseOffset() > 0}
		s.ledgers[id] = l
		if l.topic == kafka.ShareGroupStateTopic {
			s.shareState = append(s.shareState, l)
		}
	}
	if !slices.Contains(s.unsettled, l) {
		s.unsettled = append(s.unsettled, l)
	}
	entries := slices.Clone(l.add(leader, b, &s.codecs)) // a check may change l.pending
	revealedByAppend(&output{process: s.process, since: s.world.Now(), to: l}, b, entries)
}

// LogRemoved forgets a log.
func (s *shard) LogRemoved(l *log.Log) { delete(s.partitions, l) }

// MetadataLoaded checks an image, which any later message of the node may reveal.
func (s *shard) MetadataLoaded(img *image.Image) {
	if len(s.loaded) > 0 && s.isAlive() { // the first image is that of a snapshot
		s.checkLoaded(img)
	}
	s.loaded = s.loaded.with(&entry{value: img}, s.world.Now())
}

// The other events do not concern outputs.

func (*shard) LogTruncating(*log.Log, kafka.Offset) {}
func (*shard) LogResetting(*log.Log)                {}
func (*shard) LogSettled(*log.Log)                  {}
func (*shard) LogRemoving(*log.Log)                 {}
func (*shard) CommittedMetadata() *image.Image      { return nil }

// Received keeps a request until its response, if the table has a row for it.
func (s *shard) Received(c env.Conn, payload []byte) {
	header, body, err := wire.ParseRequestHeader(payload)
	isChecked := responses[header.Key] != nil || header.Key == wire.KeyEnvelope
	if err != nil || !isChecked || !s.isAlive() {
		return
	}
	header.ClientID = nil
	q := request{header: header, arrived: s.world.Now(), metadata: s.node.Shard(s.index).Metadata()}
	if header.Key != wire.KeyProduce {
		q.body = bytes.Clone(body)
	} else if s.produce.Parse(header.Version, body) != nil || s.produce.Acks != -1 {
		return
	} else {
		// The request may repeat a batch of an earlier process. The replica that has recovered it can
		// be offline by the time of the response.
		for _, l := range s.unsettled {
			s.settleEverywhere(l)
		}
	}
	s.settle()
	s.requests[c] = append(s.requests[c], q)
}

// Sending checks a frame. Brokers send one frame at a time.
func (s *shard) Sending(c env.Conn, accepted bool, chunks []env.Chunk) {
	const lengthBytes, correlationIDBytes = 4, 4
	if !s.isAlive() || len(chunks) == 0 || len(chunks[0].Bytes) < lengthBytes+correlationIDBytes {
		return
	}
	s.settle()
	start := chunks[0].Bytes[lengthBytes:]
	if !accepted {
		s.checkRequest(start)
		return
	}
	waiting := s.requests[c]
	if len(waiting) == 0 || waiting[0].header.CorrelationID != int32(binary.BigEndian.Uint32(start)) {
		return
	}
	s.requests[c] = waiting[1:]
	if len(waiting) == 1 {
		delete(s.requests, c)
	}
	s.checkResponse(waiting[0], join(chunks)[lengthBytes:])
}

// join returns the bytes of a frame, with zeros in place of the records that come from files.
func join(chunks []env.Chunk) []byte {
	if len(chunks) == 1 {
		return chunks[0].Bytes
	}
	var frame []byte
	for _, c := range chunks {
		frame = append(frame, c.Bytes...)
		if c.File != nil {
			frame = append(frame, make([]byte, c.Length)...)
		}
	}
	return frame
}

// checkRequest checks a request to another node.
func (s *shard) checkRequest(frame []byte) {
	header, body, err := wire.ParseRequestHeader(frame)
	if err != nil || requests[header.Key] == nil {
		return
	}
	if q, err := wire.ParseKmsg(header.Key, header.Version, body); err == nil {
		requests[header.Key](&output{process: s.process, since: s.world.Now(), request: q}, q, nil)
	}
}

// checkResponse checks a response, or the one that it envelops.
func (s *shard) checkResponse(in request, frame []byte) {
	q, r := decode(in, frame)
	if r == nil || hasError(r) {
		return
	}
	if envelope, ok := q.(*kmsg.EnvelopeRequest); ok {
		var err error
		in.header, in.body, err = wire.ParseRequestHeader(envelope.RequestData)
		if err == nil && responses[in.header.Key] != nil {
			s.checkResponse(in, r.(*kmsg.EnvelopeResponse).ResponseData)
		}
		return
	}
	responses[q.Key()](&output{process: s.process, since: in.arrived, metadata: in.metadata,
		request: q, isResponse: true}, q, r)
}

// decode returns a request and its response, or nil if either is malformed.
func decode(in request, frame []byte) (kmsg.Request, kmsg.Response) {
	var q kmsg.Request = &kmsg.ProduceRequest{Version: in.header.Version}
	if in.header.Key != wire.KeyProduce {
		var err error
		if q, err = wire.ParseKmsg(in.header.Key, in.header.Version, in.body); err != nil {
			return nil, nil
		}
	}
	headerBytes := 4
	if q.IsFlexible() {
		headerBytes++ // the empty tagged fields
	}
	r := q.ResponseKind()
	if len(frame) < headerBytes || r.ReadFrom(frame[headerBytes:]) != nil {
		return nil, nil
	}
	return q, r
}
