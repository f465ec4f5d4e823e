package api

import (
	"context"
	"errors"
	"fmt"
	"log/slog"
	"maps"
	"net/http"
	"slices"
	"strings"
	"time"

	"github.com/twmb/franz-go/pkg/kmsg"

	"odradek/client/saslcheck"
	"odradek/core/kafka"
	"odradek/schema"
	"odradek/schema/registry/state"
)

// Subjects follow the ACLs of topics, because Apache Kafka's nodes could not read the ACLs of a new
// resource type.

const codeDenied = 40301

// AuthOptions configure an Authenticator. All fields are required.
type AuthOptions struct {
	// Brokers has a SASL listener.
	Brokers *saslcheck.Verifier
	// Topic stores the schemas. Its ACLs govern whatever belongs to no other topic.
	Topic  string
	Logger *slog.Logger
	Now    func() time.Time
}

// Authenticator applies the ACLs of topics to subjects. The broker's audit log has a denied
// DESCRIBE for each topic that a list omits. See docs/guides/schemas.md.
type Authenticator struct {
	*saslcheck.Authenticator
	topic string
}

// NewAuthenticator returns an authenticator without contacting the cluster. The caller must call
// Close.
func NewAuthenticator(o AuthOptions) *Authenticator {
	options := saslcheck.Options{Brokers: o.Brokers, Server: "schema registry", Logger: o.Logger,
		Now: o.Now}
	return &Authenticator{saslcheck.NewAuthenticator(options), o.Topic}
}

// user is the authenticated sender of one request.
type user struct {
	*saslcheck.User
	// topic is AuthOptions.Topic.
	topic string
}

func (a *Authenticator) userOf(ctx context.Context, r *http.Request) (*user, error) {
	sender, err := a.Authenticate(ctx, r)
	if err != nil {
		return nil, registryError(err)
	}
	return &user{sender, a.topic}, nil
}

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
func (u *user) governing(action subjectAction, subject string) (string, aclRule) {
	_, name := schema.SplitSubject(subject)
	topic, found := strings.CutSuffix(name, "-value")
	if !found {
		topic, found = strings.CutSuffix(name, "-key")
	}
	if !found || !IsTopicName(topic) {
		topic = u.topic
	}
	if action == actionRead && topic == u.topic {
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
			if operations, ok := u.Operations(topic); ok {
				allowed[i] = operations&rule.operations != 0
			} else if unknown == nil {
				unknown = map[string]bool{topic: true}
			} else {
				unknown[topic] = true
			}
		}
		if unknown == nil {
			return allowed, nil
		}
		if err := u.Load(ctx, slices.Collect(maps.Keys(unknown))); err != nil {
			return nil, registryError(err)
		}
	}
}

// registryError gives an error of package saslcheck its code in Confluent's API.
func registryError(err error) error {
	if failure, ok := errors.AsType[*saslcheck.Error](err); ok {
		return &state.Error{Code: failure.Status*100 + 1, Message: failure.Message}
	}
	return err
}
