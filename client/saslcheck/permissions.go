package saslcheck

import (
	"context"
	"fmt"
	"math"
	"slices"

	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kmsg"
)

// topicsPerRequest keeps a Metadata response, which lists all partitions, within its limit.
const topicsPerRequest = 200

// Operations returns the user's authorized operations on a topic, with one bit for each
// kmsg.ACLOperation. If they are not loaded, call Load.
func (u *User) Operations(topic string) (bits int32, loaded bool) {
	value, loaded := u.verdict.operations.Load(topic)
	bits, _ = value.(int32)
	return bits, loaded
}

// ClusterOperations is like Operations, after any Load with Options.WithCluster.
func (u *User) ClusterOperations() int32 { return u.verdict.cluster.Load() }

// Load requests the operations of the topics that are not loaded yet. The error is an *Error.
func (u *User) Load(ctx context.Context, topics []string) error {
	for some := range slices.Chunk(topics, topicsPerRequest) {
		if err := u.load(ctx, some); err != nil {
			return err
		}
	}
	return nil
}

// load adds the authorized operations of topics to the user's verdict.
func (u *User) load(ctx context.Context, topics []string) error {
	s := u.session
	if err := s.lock(ctx); err != nil {
		return err
	}
	defer s.unlock()
	topics = slices.DeleteFunc(topics, func(topic string) bool {
		_, loaded := u.verdict.operations.Load(topic) // by another request, while this one waited
		return loaded
	})
	if len(topics) == 0 {
		return nil
	}
	if v := s.current(u.options.Now()); v != nil && v.err != nil {
		return v.err
	}
	if u.describe(topics) == nil {
		return nil
	}
	// The connection was idle for too long, or its broker has failed.
	if err := u.verify().err; err != nil {
		return err
	}
	if err := u.describe(topics); err != nil {
		u.options.Logger.Warn("the "+u.options.Server+" cannot check ACLs", "error", err)
		return errUnavailable
	}
	return nil
}

// describe asks the broker for the authorized operations of topics, which need not exist. Source:
// KIP-430.
func (u *User) describe(topics []string) error {
	request := &kmsg.MetadataRequest{Version: 8, IncludeTopicAuthorizedOperations: true,
		IncludeClusterAuthorizedOperations: u.options.WithCluster}
	for _, topic := range topics {
		request.Topics = append(request.Topics, kmsg.MetadataRequestTopic{Topic: &topic})
	}
	var response kmsg.MetadataResponse
	u.session.closer.Reset(u.options.Brokers.timeout())
	defer u.session.closer.Reset(connectionIdleMax)
	if err := u.session.conn.RoundTrip(request, &response); err != nil {
		return err
	}
	// Store this first: a concurrent request reads it as soon as it finds a topic's operations.
	u.verdict.cluster.Store(max(response.AuthorizedOperations, 0))
	results := map[string]int32{}
	for _, t := range response.Topics {
		switch err := kerr.ErrorForCode(t.ErrorCode); {
		case t.Topic == nil:
		case err == kerr.TopicAuthorizationFailed:
			results[*t.Topic] = 0
		case t.AuthorizedOperations != math.MinInt32: // the value of an omitted field
			results[*t.Topic] = t.AuthorizedOperations
		}
	}
	for _, topic := range topics {
		operations, ok := results[topic]
		if !ok {
			return fmt.Errorf("the broker did not report the authorized operations of topic %s", topic)
		}
		u.verdict.operations.Store(topic, operations)
	}
	return nil
}
