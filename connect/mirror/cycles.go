package mirror

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"sync"
	"time"

	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kgo"

	"odradek/connect"
	"odradek/netio/wait"
	"odradek/schema/serde"
)

// mapDelay allows a mirror to write its offset map after its first records.
const mapDelay = 2 * time.Second

// classify finds the echoes and derived records of a run.
func (s *source) classify(ctx context.Context, r *run) (err error) {
	_, r.partition.filter.Compacted = s.tombstoneMillis[r.partition.Topic]
	r.partition.filter.SharedID = s.source.ID == s.target.ID
	r.verdicts, err = r.partition.filter.Classify(r.records, routeEvidence{
		Lookup: func(offset int64) (*kgo.Record, error) {
			if r.target == nil {
				_, r.target = s.logs(r.partition.TopicPartition)
			}
			original, err := lookupTarget(ctx, r.target, offset)
			return original, readError("target", err)
		},
		Feeds: sync.OnceValues(
			func() (bool, error) { return s.inbound.feeds(ctx, s.source, r.partition.mapID) }),
		InTarget: func(log logTag) (bool, error) {
			found, err := s.targetLogs.has(ctx, s.target, log)
			return found, readError("target", err)
		},
		WarnOfTrust: func() { s.trustWarning.Do(s.warnOfTrust) },
		TransactionalID: func(producer int64) (string, error) {
			id, err := s.source.TransactionalID(ctx, producer)
			return id, readError("source", err)
		},
		MayHaveWorkers: func(group string) (bool, error) { return s.source.MayHaveWorkers(ctx, group) },
	})
	if _, unknown := errors.AsType[unidentifiedError](err); unknown {
		s.source.ClearProducers()
		return fmt.Errorf("%w; grant Describe on the source's transactional IDs, or set %s to %s for a "+
			"mirror or to %s for an application", err, unidentifiedSetting, policySkip, policyForward)
	}
	return err
}

func (s *source) warnOfTrust() {
	s.task.Logger.Warn("skipping the copies that an older mirror made from a cluster with the "+
		"target's ID; if a third cluster has that ID, its records are skipped too",
		"cluster_id", s.target.ID, "remedy", "upgrade the mirrors that write to the source")
}

// copyHeaders returns the headers of a record's copy.
func (s *source) copyHeaders(polled *run, r *kgo.Record, verdict routeVerdict) []connect.Header {
	p := polled.partition
	start := len(s.headers)
	described := hasSchemaHeaders(r)
	for _, h := range r.Headers {
		if described && serde.IsStaleOrigin(h, r.Headers, r.Key, r.Value) {
			continue
		}
		if verdict != verdictDerived || h.Key != originHeader && h.Key != hopHeader {
			s.headers = append(s.headers, connect.Header(h))
		}
	}
	s.appendOrigins(polled, r, described)
	if s.names.identity {
		at := len(s.headerBytes)
		s.headerBytes = p.filter.AppendHop(s.headerBytes, r)
		s.headers = append(s.headers, s.origin,
			connect.Header{Key: hopHeader, Value: slices.Clip(s.headerBytes[at:])})
	}
	return slices.Clip(s.headers[start:])
}

// inboundMaps holds the offset maps of the mirrors that write to the source cluster. They show
// which topic a copy came from if its headers name only a cluster.
type inboundMaps struct {
	mutex  sync.Mutex
	stored mapReader
	// settled holds the time, per source topic, after which a missing map is conclusive.
	settled map[[16]byte]time.Time
}

// feeds reports whether a mirror may have copied in the direction opposite to id.
func (m *inboundMaps) feeds(ctx context.Context, source *cluster, id mapID) (bool, error) {
	m.mutex.Lock()
	defer m.mutex.Unlock()
	if m.settled[id.Source].IsZero() {
		m.settled[id.Source] = time.Now().Add(mapDelay)
	}
	for source.Topics.Has(mapTopic) && m.stored.maps[id.opposite()] == nil {
		conclusive := time.Now().After(m.settled[id.Source])
		err := m.stored.catchUp(ctx, source)
		if errors.Is(err, kerr.TopicAuthorizationFailed) {
			break
		} else if found := m.stored.maps[id.opposite()] != nil; err != nil || found || conclusive {
			return found, err
		}
		wait.Sleep(ctx, pollTimeout)
	}
	return true, nil
}
