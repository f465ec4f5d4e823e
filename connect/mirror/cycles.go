package mirror

import (
	"context"
	"errors"
	"regexp"
	"slices"
	"sync"
	"time"

	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kgo"

	"odradek/connect"
	"odradek/connect/mirror/internal/cluster"
	"odradek/connect/mirror/internal/route"
	"odradek/internal/base/wait"
)

// mapDelay allows a mirror to write its offset map after its first records.
const mapDelay = 2 * time.Second

// taskID matches the transactional ID that a worker gives to a task: GROUP:CONNECTOR:INDEX.
var taskID = regexp.MustCompile(`^.+:.+:\d+$`)

// classify finds the echoes and derived records of a run.
func (s *source) classify(ctx context.Context, r *run) (err error) {
	r.verdicts, err = r.partition.filter.Classify(r.records, route.Evidence{
		Lookup: func(offset int64) (*kgo.Record, error) {
			if r.target == nil {
				_, r.target = s.logs(r.partition.TopicPartition)
			}
			original, err := lookupTarget(ctx, r.target, offset)
			return original, readError("target", err)
		},
		Feeds: sync.OnceValues(
			func() (bool, error) { return s.inbound.feeds(ctx, s.source, r.partition.mapID) }),
		IsApplication: func(producer int64) (bool, error) {
			id, err := s.source.TransactionalID(ctx, producer)
			return id != "" && !taskID.MatchString(id), readError("source", err)
		},
	})
	return err
}

// copyHeaders returns the headers of a record's copy.
func (s *source) copyHeaders(p *partition, r *kgo.Record, verdict route.Verdict) []connect.Header {
	start := len(s.headers)
	for _, h := range r.Headers {
		if verdict != route.Derived || h.Key != route.OriginHeader && h.Key != route.HopHeader {
			s.headers = append(s.headers, connect.Header(h))
		}
	}
	if s.names.identity {
		if s.headers = append(s.headers, s.origin); !p.filter.Rerouted {
			at := len(s.hops)
			s.hops = p.filter.AppendHop(s.hops, r)
			s.headers = append(s.headers,
				connect.Header{Key: route.HopHeader, Value: slices.Clip(s.hops[at:])})
		}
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
func (m *inboundMaps) feeds(ctx context.Context, source *cluster.Cluster, id mapID) (bool, error) {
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
