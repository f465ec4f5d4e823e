package api

import (
	"context"
	"fmt"
	"maps"
	"math"
	"slices"
	"strings"

	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kmsg"

	"odradek/core/kafka"
	"odradek/internal/schema"
	"odradek/internal/schema/registry/state"
)

// Subjects follow the ACLs of topics, because Apache Kafka's nodes could not read the ACLs of a new
// resource type.

// topicsPerRequest keeps a Metadata response, which lists all partitions, within its limit.
const topicsPerRequest = 200

// subjectAction is something that a user does to a subject.
type subjectAction int

// The actions.
const (
	actionRead subjectAction = iota
	actionRegister
	actionDelete
	actionConfigure
)

// aclRule is satisfied by any of its operations on a topic.
type aclRule struct {
	verb, names string
	operations  int32
}

var aclRules = [...]aclRule{
	actionRead:      {"read", "READ or WRITE", 1<<kmsg.ACLOperationRead | 1<<kmsg.ACLOperationWrite},
	actionRegister:  {"register in", "WRITE", 1 << kmsg.ACLOperationWrite},
	actionDelete:    {"delete from", "DELETE", 1 << kmsg.ACLOperationDelete},
	actionConfigure: {"configure", "DESCRIBE and ALTER_CONFIGS", 1 << kmsg.ACLOperationAlterConfigs},
}

// readShared replaces the rule of actionRead on the registry's own topic. READ on that topic would
// let a Kafka consumer read the schemas of all topics.
var readShared = aclRule{"read", "DESCRIBE", 1 << kmsg.ACLOperationDescribe}

// governing returns the topic whose ACLs apply to a subject, and the rule of an action.
func (a *Authenticator) governing(action subjectAction, subject string) (string, aclRule) {
	_, name := schema.SplitSubject(subject)
	topic, found := strings.CutSuffix(name, "-value")
	if !found {
		topic, found = strings.CutSuffix(name, "-key")
	}
	if !found || !IsTopicName(topic) {
		topic = a.options.Topic
	}
	if action == actionRead && topic == a.options.Topic {
		return topic, readShared
	}
	return topic, aclRules[action]
}

// IsTopicName reports whether Kafka allows a topic to have a name.
func IsTopicName(name string) bool {
	const alphabet = "abcdefghijklmnopqrstuvwxyzABCDEFGHIJKLMNOPQRSTUVWXYZ0123456789._-"
	return name != "" && name != "." && name != ".." && len(name) <= kafka.TopicNameMax &&
		strings.Trim(name, alphabet) == ""
}

// Require fails unless the user may perform an action. The empty subject is the whole registry.
func (u *user) Require(ctx context.Context, action subjectAction, subject string) error {
	allowed, err := u.Allowed(ctx, action, subject)
	if err != nil || allowed[0] {
		return err
	}
	topic, rule := u.governing(action, subject)
	object := fmt.Sprintf("subject %.300q", subject)
	if subject == "" {
		object = "the registry"
	}
	return state.Errorf(codeDenied, "user %q may not %s %s: that requires %s on topic %s",
		u.Name(), rule.verb, object, rule.names, topic)
}

// Allowed reports for each subject whether the user may perform an action.
func (u *user) Allowed(ctx context.Context, action subjectAction, subjects ...string) (
	[]bool, error) {
	allowed := make([]bool, len(subjects))
	for {
		var unknown map[string]bool
		for i, subject := range subjects {
			topic, rule := u.governing(action, subject)
			if operations, ok := u.verdict.operations.Load(topic); ok {
				allowed[i] = operations.(int32)&rule.operations != 0
			} else if unknown == nil {
				unknown = map[string]bool{topic: true}
			} else {
				unknown[topic] = true
			}
		}
		if unknown == nil {
			return allowed, nil
		}
		for topics := range slices.Chunk(slices.Collect(maps.Keys(unknown)), topicsPerRequest) {
			if err := u.load(ctx, topics); err != nil {
				return nil, err
			}
		}
	}
}

// load adds the authorized operations of topics to the user's verdict.
func (u *user) load(ctx context.Context, topics []string) error {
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
		u.options.Logger.Warn("the schema registry cannot check ACLs", "error", err)
		return errUnavailable
	}
	return nil
}

// describe asks the broker for the authorized operations of topics, which need not exist. Source:
// KIP-430.
func (u *user) describe(topics []string) error {
	request := &kmsg.MetadataRequest{Version: 8, IncludeTopicAuthorizedOperations: true}
	for _, topic := range topics {
		request.Topics = append(request.Topics, kmsg.MetadataRequestTopic{Topic: &topic})
	}
	var response kmsg.MetadataResponse
	u.session.closer.Reset(u.options.Brokers.Timeout)
	defer u.session.closer.Reset(connectionIdleMax)
	if err := u.session.conn.RoundTrip(request, &response); err != nil {
		return err
	}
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
