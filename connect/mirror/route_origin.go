package mirror

import (
	"context"
	"fmt"
	"sync"

	"github.com/twmb/franz-go/pkg/kgo"
)

// Separate clusters can have the same ID, so an origin header names the target only if the log that
// follows it is one of the target's. Version 0.3, and version 0.5 with a routing transform, name no
// log. The ID is then trusted, unless the source has it too.

// classifyByOrigins classifies a copy that no hop from the target partition describes. origins
// counts its origin headers.
func (f *routeFilter) classifyByOrigins(
	r *kgo.Record, origins int, evidence routeEvidence,
) (routeVerdict, error) {
	byIDAlone := false
	for i, header := range r.Headers {
		if header.Key != originHeader {
			continue
		}
		origins--
		if string(header.Value) != f.TargetCluster {
			continue
		}
		from, tagged := tagAfter(r.Headers, i)
		var echo bool
		var err error
		switch {
		case tagged && f.Rerouted:
			echo, err = evidence.InTarget(from)
		case tagged:
			echo = from == f.To
		case origins == 0 && !f.Rerouted:
			echo, err = evidence.Feeds()
		default:
			echo = true
		}
		if err != nil || (echo && tagged) {
			return verdictEcho, err
		}
		byIDAlone = byIDAlone || echo
	}
	if !byIDAlone {
		return verdictCopy, nil
	}
	return f.classifyByID(r, evidence)
}

// classifyByID classifies a copy of which only a cluster ID suggests that the target has had it.
func (f *routeFilter) classifyByID(r *kgo.Record, evidence routeEvidence) (routeVerdict, error) {
	switch {
	case !f.SharedID, f.Unidentified == policySkip:
		evidence.WarnOfTrust()
		return verdictEcho, nil
	case f.Unidentified == policyForward:
		return verdictDerived, nil
	}
	return verdictCopy, fmt.Errorf("the record at offset %d was copied from a cluster with the ID "+
		"%s, which both the source and the target have; set %s to %s if that cluster is the target, "+
		"or to %s if it is a third one", r.Offset, f.TargetCluster, unidentifiedSetting, policySkip,
		policyForward)
}

// clusterLogs caches whether logs belong to a cluster. The zero value is empty.
type clusterLogs struct {
	mutex sync.Mutex
	known map[logTag]bool
	// current is set if the cluster's topics were listed after the latest fetch.
	current bool
}

// has reports whether a log is in c. It lists the topics itself, because the log may be newer than
// c.Topics.
func (l *clusterLogs) has(ctx context.Context, c *cluster, log logTag) (bool, error) {
	l.mutex.Lock()
	defer l.mutex.Unlock()
	if _, cached := l.known[log]; !cached && !l.current {
		if err := l.list(ctx, c); err != nil {
			return false, err
		}
	}
	found := l.known[log]
	l.known[log] = found
	return found, nil
}

func (l *clusterLogs) list(ctx context.Context, c *cluster) error {
	ctx, cancel := context.WithTimeout(ctx, requestTimeout)
	defer cancel()
	response, err := c.describe(ctx)
	if err != nil {
		return err
	}
	if l.known == nil {
		l.known = map[logTag]bool{}
	}
	for _, topic := range response.Topics {
		if topic.Topic == nil {
			continue
		}
		for _, p := range topic.Partitions {
			log := c.Log(*topic.Topic, p.Partition)
			log.ID = topic.TopicID
			l.known[logTagOf(c.ID, log)] = true
		}
	}
	l.current = true
	return nil
}
