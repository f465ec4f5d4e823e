package outputs

import (
	"encoding/json"
	"fmt"
	"reflect"
	"slices"
	"strings"

	"github.com/twmb/franz-go/pkg/kmsg"

	"odradek/controller/quorum"
	"odradek/core/base/textsum"
	sharerecord "odradek/core/coordinator/sharestate/record"
	"odradek/core/kafka"
	"odradek/core/metadata/image"
	"odradek/sim"
	"odradek/sim/exempt"
	"odradek/sim/server"
)

// Rule is the rule that an early output violates.
//
// Rule committed-before-sent: No response or request leaves a node before the record that it
// reveals is committed. This covers the controller, votes, all coordinators, transaction markers,
// share acknowledgements and acks=all. A node also loads only committed metadata.
const Rule = "committed-before-sent"

const guarantee = "Nothing leaves a node before the record that it depends on is committed."

// output is something that leaves a state machine: a response, a request, or a batch that is
// appended to another log.
type output struct {
	*process
	// since is when the request of a response arrived. For other outputs it is now.
	since kafka.Instant
	// request is nil for a batch, and to is nil for a message.
	request    kmsg.Request
	isResponse bool
	to         *ledger
	// metadata is the node's image when the request of a response arrived.
	metadata *image.Image
}

func (o *output) String() string {
	switch {
	case o.request == nil:
		return fmt.Sprintf("a batch for %s-%d", o.to.topic, o.to.id.Partition)
	case o.isResponse:
		return "a response to " + kmsg.NameForKey(o.request.Key())
	}
	return "a request " + kmsg.NameForKey(o.request.Key())
}

func (p *process) fail(format string, args ...any) {
	came := fmt.Sprintf(format, args...)
	p.report(&sim.Failure{Who: p.node.Name(), Rule: Rule, Reason: Rule + ": " + came,
		Expected: guarantee, Came: came})
}

// reveals states that an output depends on an entry of type T for which says is true.
func reveals[T any](o *output, matches func(*T) bool) {
	o.revealsEntry(func(e *entry) bool {
		value, ok := e.decoded().(*T)
		return ok && matches(value)
	})
}

// Exemption from committed-before-sent: A message may agree with an uncommitted record if its key
// may have an earlier record that the run has not seen. That is so in a log from Apache Kafka, and
// after a permitted loss of committed records.
var unseenRecord = exempt.New("output-of-unseen-record")

// Exemption from committed-before-sent: The records of a deleted topic need not be committed.
var deletedTopic = exempt.New("output-of-deleted-topic")

// revealsEntry fails the run if only a pending entry says what the output reveals.
func (o *output) revealsEntry(matches func(*entry) bool) {
	for _, l := range o.unsettled {
		if !slices.ContainsFunc(l.pending, matches) || !o.mayDependOn(l) {
			continue
		}
		o.settleEverywhere(l)
		for _, e := range l.pending {
			before := l.committed[e.key]
			if !matches(e) || before.mayHaveRevealed(o.since, matches) {
				continue
			}
			isUnseen := l.partial && e.key != (key{}) && before == nil
			if !unseenRecord.Excuses(o.world, isUnseen) &&
				!deletedTopic.Excuses(o.world, o.isDeleted(l)) {
				o.fail("%v reveals the batch at offset %d of %s-%d, which is committed only up to %d", o,
					e.offset, l.topic, l.id.Partition, committedEnd(e.leader))
				return
			}
		}
	}
}

// mayDependOn reports whether a ledger's pending entries can be the cause of the output. A batch
// that another node has requested may be appended at any later time, so the request is checked
// instead. A transaction coordinator, however, waits for the markers on all nodes.
func (o *output) mayDependOn(l *ledger) bool {
	if o.to == nil || o.to.topic == kafka.TransactionStateTopic {
		return true
	}
	r := replicaOf(o.node, l.id)
	return r != nil && r.Leads()
}

// isDeleted reports whether any shard knows that a ledger's topic has been deleted.
func (c *Checker) isDeleted(l *ledger) bool {
	for _, n := range c.nodes {
		for i := 0; n.Shard(i) != nil; i++ {
			img := n.Shard(i).Metadata()
			if img.Provenance().LastOffset > l.known && img.TopicByID(l.id.Topic) == nil {
				return true
			}
		}
	}
	return false
}

// revealsMetadata states that an output depends on an image for which says is true. It fails the
// run if that holds only for a proposal of the node's own controller, which may have resigned since
// the request arrived.
func (o *output) revealsMetadata(matches func(*image.Image) bool) {
	isCurrent := o.noteProposal()
	if o.proposal == nil || o.proposalSeen < o.since || !matches(o.proposal) {
		return
	}
	hasLoaded := func(n *server.Node) bool {
		return o.processes[n].loaded.mayHaveRevealed(o.since,
			func(e *entry) bool { return matches(e.value.(*image.Image)) })
	}
	// After a resignation, the output may be based on the response of the next controller.
	if hasLoaded(o.node) || (!isCurrent && slices.ContainsFunc(o.nodes, hasLoaded)) {
		return
	}
	o.fail("%v reveals metadata that is proposed up to offset %d, but not committed", o,
		o.proposal.Provenance().LastOffset)
}

// checkLoaded checks that the last record of an image is committed. The rule R-FlushBeforeAck
// checks the quorum's high watermark.
func (p *process) checkLoaded(img *image.Image) {
	end := p.metadataLog.FlushedEndOffset()
	if q := p.node.Quorum(); q != nil {
		end = max(q.HighWatermark(), q.Machine.Snapshot().End)
	}
	if last := img.Provenance().LastOffset; last >= end && last < p.metadataLog.LogEndOffset() {
		p.fail("it has loaded the metadata at offset %d, which is committed only up to %d", last, end)
	}
}

// revealsShareState states that an output depends on the stored state of an offset in a share
// partition. Another node may write that state, so it need not even be pending yet.
func (o *output) revealsShareState(of sharerecord.Key, offset kafka.Offset) {
	matches := func(e *entry) bool {
		var p *sharerecord.Progress
		switch r := e.decoded().(type) {
		case *sharerecord.Update:
			p = &r.Value
		case *sharerecord.Snapshot:
			if r.Value == nil {
				return false
			}
			p = &r.Value.Progress
		default:
			return false
		}
		return offset < p.StartOffset || slices.ContainsFunc(p.Ranges,
			func(r sharerecord.Range) bool { return r.First <= offset && offset <= r.Last })
	}
	keys := []key{{record: string((&sharerecord.Update{Key: of}).AppendKey(nil))},
		{record: string((&sharerecord.Snapshot{Key: of}).AppendKey(nil))}}
	isUnseen := false
	for _, l := range o.shareState {
		if len(l.pending) > 0 {
			o.settleEverywhere(l)
		}
		for _, k := range keys {
			h := l.committed[k]
			if h.isTruncatedAfter(o.since) || slices.ContainsFunc(h, matches) {
				return
			}
		}
		isUnseen = isUnseen || l.partial
	}
	if !unseenRecord.Excuses(o.world, isUnseen) {
		o.fail("%v reveals the state of offset %d in share partition %v, which is not committed", o,
			offset, of)
	}
}

// Exemption from committed-before-sent: A node's vote need not be in quorum-state if a fault has
// corrupted the file or lost writes to its disk, or has replaced files since the node started.
var corruptState = exempt.New("vote-on-damaged-disk")

// revealsElection states that an output depends on the node's election state in an epoch: on its
// vote for a candidate, or on being the leader if candidate is NoBroker.
func (o *output) revealsElection(epoch, candidate int32) {
	q, disk := o.node.Quorum(), o.node.Disk()
	if q == nil {
		return
	}
	saved := struct{ LeaderEpoch, LeaderID, VotedID int32 }{LeaderEpoch: -1}
	text, _ := disk.DurableContents(q.Log.Dir() + "/" + quorum.StateName)
	text, status := textsum.Verify(text)
	_ = json.Unmarshal(text, &saved) // a missing or torn file has no state
	// A node may discard its vote once it knows the epoch's leader.
	agrees := saved.VotedID == candidate || saved.LeaderID >= 0
	if kafka.BrokerID(candidate) == kafka.NoBroker {
		agrees = kafka.BrokerID(saved.LeaderID) == o.node.ID
	}
	if saved.LeaderEpoch > epoch || (saved.LeaderEpoch == epoch && agrees) {
		return
	}
	isCorrupt := status == textsum.Mismatch && disk.Harm().Flips > 0
	isAltered := isCorrupt || disk.Harm().Edits > o.edits || len(disk.BadBlocks()) > 0
	if !corruptState.Excuses(o.world, isAltered) {
		o.fail("%v reveals the election state of epoch %d, but the durable %s is %q", o, epoch,
			quorum.StateName, text)
	}
}

// hasError reports whether any error code in a response is set.
func hasError(r kmsg.Response) bool { return valueHasError(reflect.ValueOf(r).Elem()) }

func valueHasError(v reflect.Value) bool {
	switch v.Kind() {
	case reflect.Slice:
		for i := 0; i < v.Len() && v.Type().Elem().Kind() == reflect.Struct; i++ {
			if valueHasError(v.Index(i)) {
				return true
			}
		}
	case reflect.Struct:
		for i := range v.NumField() {
			field := v.Field(i)
			isSet := field.Kind() == reflect.Int16 && field.Int() != 0
			isError := isSet && strings.HasSuffix(v.Type().Field(i).Name, "ErrorCode")
			if isError || valueHasError(field) {
				return true
			}
		}
	}
	return false
}
