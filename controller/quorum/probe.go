package quorum

import (
	"fmt"

	"github.com/twmb/franz-go/pkg/kmsg"

	"odradek/controller/lineage"
	"odradek/controller/raft"
	"odradek/controller/snapshot"
	"odradek/core/batch"
	"odradek/core/kafka"
	"odradek/core/metadata/image"
	"odradek/core/peer"
	"odradek/core/protocol/wiretag"
	"odradek/core/task"
)

// A probe checks that a peer has this node's metadata history. It is a Fetch, without a replica ID,
// of a batch that this node knows to be committed. Every leader serves it, Apache Kafka included,
// and must have that batch or a snapshot that descends from it.
//
// Only a leader serves records. So that other peers can be checked too, an Odradek node in any role
// adds its lineage, a summary of its history, to the response.

// probe compares a peer's history with this node's.
type probe struct {
	q   *Quorum
	to  *peer.Peer
	id  kafka.BrokerID
	own lineage.Lineage
	// mayDownload allows fetching the snapshot of a leader that reports no lineage.
	mayDownload bool

	// response is the peer's last response. reported is set if that response included the peer's
	// lineage. theirs is that lineage, or empty if none was reported.
	response *raft.Response
	theirs   lineage.Lineage
	reported bool
	// verified is set if the peer is the leader and has this node's history.
	verified bool
}

// probeEpoch returns an epoch of this node's generation that is too low to depose a leader.
func (q *Quorum) probeEpoch() kafka.LeaderEpoch { return max(q.Epoch()-GenerationGap/2, 0) }

// run probes the peer. The error wraps lineage.ErrMetadataHistory if the histories differ.
func (p *probe) run(t *task.Task, epoch kafka.LeaderEpoch) error {
	want := p.own.Last
	if err := p.fetch(t, epoch, want); err != nil {
		return err
	}
	leads := func() bool { return p.response.Leader == p.id }
	if p.own.IsEmpty() || !leads() || p.response.Epoch-want.LeaderEpoch >= GenerationGap {
		p.verified = leads()
		return p.compareLineages()
	}
	// A deposed leader may lack recent commits, so ask it for the first batch of this node's log
	// instead of the last committed batch. Below its high watermark, even a deposed leader must have
	// the same records as this node.
	deposed := p.response.Epoch < max(p.q.Epoch(), want.LeaderEpoch)
	if deposed {
		want = p.q.firstBatch(t, want)
	}
	if leaderEpoch := p.response.Epoch; deposed || leaderEpoch != epoch {
		if err := p.fetch(t, leaderEpoch, want); err != nil {
			return err
		}
	}
	if p.response.Code != kafka.None || !leads() ||
		deposed && p.response.HighWatermark <= want.LastOffset {
		return p.compareLineages()
	}
	if p.response.Snapshot != nil {
		return p.compareSnapshot(t, want)
	}
	if err := p.compareBatch(want); err != nil {
		return err
	}
	if p.verified = true; deposed || want.Timestamp == kafka.NoTimestamp {
		return p.compareLineages()
	}
	return nil
}

// fetch requests the batch that ends at want.LastOffset.
func (p *probe) fetch(t *task.Task, epoch kafka.LeaderEpoch, want image.Provenance) error {
	fetch := &raft.Fetch{Epoch: epoch, From: raft.NoVoter(), HighWatermark: kafka.NoOffset,
		Last: raft.Position{Epoch: max(min(want.LeaderEpoch, epoch), 0), End: max(want.LastOffset, 0)}}
	request := p.q.fetchMessage(fetch).(*kmsg.FetchRequest)
	request.MaxBytes, request.Topics[0].Partitions[0].PartitionMaxBytes = 1, 1
	p.q.expireProbe(p.id, p.to)
	response, err := p.to.Request(t, request, t.Now().Plus(p.q.node.Timing.Fetch))
	if err != nil {
		return err
	}
	r := response.(*kmsg.FetchResponse)
	p.response = &raft.Response{Code: kafka.ErrorCode(r.ErrorCode), Epoch: kafka.NoLeaderEpoch,
		Leader: kafka.NoBroker}
	p.theirs, p.reported = lineage.Of(image.Empty()), false
	r.UnknownTags.Each(func(tag uint32, value []byte) {
		if theirs, err := lineage.Decode(value); tag == wiretag.Lineage && err == nil {
			p.theirs, p.reported = theirs, true
		}
	})
	if len(r.Topics) == 1 && len(r.Topics[0].Partitions) == 1 {
		return parseFetched(p.response, &r.Topics[0].Partitions[0])
	}
	if p.response.Code == kafka.None {
		return errUnexpectedResponse
	}
	return nil
}

// firstBatch returns the log's first batch if it precedes committed, and otherwise committed.
func (q *Quorum) firstBatch(t *task.Task, committed image.Provenance) image.Provenance {
	records, _ := q.read(t, q.Log.LogStartOffset(), 1) // empty on failure
	if b, _, err := batch.Next(records); err == nil && b.LastOffset() < committed.LastOffset {
		return provenanceOf(b)
	}
	return committed
}

func provenanceOf(b batch.Batch) image.Provenance {
	return image.Provenance{LastOffset: b.LastOffset(), LeaderEpoch: b.LeaderEpoch(),
		Timestamp: b.MaxTimestamp()}
}

func errLacks(want image.Provenance) error {
	return fmt.Errorf("%w: it lacks the committed record at offset %d of epoch %d",
		lineage.ErrMetadataHistory, want.LastOffset, want.LeaderEpoch)
}

func errUnrelated() error {
	return fmt.Errorf("%w: it has none of the log directories and topics that this node knows",
		lineage.ErrMetadataHistory)
}

// compareBatch checks the header of the first batch in a leader's response.
func (p *probe) compareBatch(want image.Provenance) error {
	a := p.response
	if a.Diverging != nil || len(a.Records) == 0 && a.HighWatermark <= want.LastOffset {
		return errLacks(want)
	}
	if len(a.Records) < batch.HeaderSize {
		return errUnverified
	}
	got := provenanceOf(a.Records)
	if got.LastOffset = want.LastOffset; lineage.Contradict(got, want) {
		return errLacks(want)
	}
	return nil
}

// compareSnapshot checks a leader whose snapshot has replaced the wanted batch.
func (p *probe) compareSnapshot(t *task.Task, want image.Provenance) error {
	at := *p.response.Snapshot
	if lineage.Contradict(want, image.Provenance{LastOffset: at.End - 1, LeaderEpoch: at.Epoch,
		Timestamp: kafka.NoTimestamp}) {
		return errLacks(want)
	}
	if !p.reported {
		if !p.mayDownload {
			return nil
		}
		contents, err := p.q.fetchSnapshot(t, &raft.Install{Leader: p.id, Snapshot: at})
		if err != nil {
			return err
		}
		var loaded *image.Image
		id := snapshot.ID{End: at.End, Epoch: at.Epoch}
		if p.q.World.OnWorker(t, func() { loaded, err = snapshot.Parse(contents, id) }); err != nil {
			return err
		}
		p.theirs = lineage.Of(loaded)
	}
	if len(p.own.IDs) > 0 && len(p.theirs.IDs) == 0 && at.End > p.own.Last.LastOffset {
		return errUnrelated()
	}
	p.verified = true
	return p.compareLineages()
}

// compareLineages checks the lineage that the peer has reported, if any.
func (p *probe) compareLineages() error {
	own, theirs := p.own.Last, p.theirs.Last
	switch apart := theirs.LeaderEpoch - own.LeaderEpoch; {
	case p.own.Unrelated(p.theirs):
		return errUnrelated()
	case max(apart, -apart) >= GenerationGap:
	case lineage.Contradict(own, theirs),
		theirs.LastOffset < own.LastOffset && !p.q.lacks(own) && p.q.lacks(theirs):
		return fmt.Errorf("%w: it has committed another record at offset %d, in epoch %d",
			lineage.ErrMetadataHistory, theirs.LastOffset, theirs.LeaderEpoch)
	}
	return nil
}

// completeProbe adds this node's lineage to the response to a probe. It also cuts the records down
// to the first batch header, because the whole batch may be too large to cross a slow link within
// the fetch timeout.
func (q *Quorum) completeProbe(response *kmsg.FetchResponse) {
	response.UnknownTags.Set(wiretag.Lineage, q.Machine.Lineage().Encode())
	p := &response.Topics[0].Partitions[0]
	p.RecordBatches = p.RecordBatches[:min(len(p.RecordBatches), batch.HeaderSize)]
}
