package authorize_test

import (
	"math/rand/v2"
	"strconv"
	"testing"

	"odradek/broker/internal/authorize"
	"odradek/core/acl"
	"odradek/core/kafka"
)

func alice() *kafka.Caller {
	return &kafka.Caller{Principal: kafka.User("alice"), Host: "10.0.0.1"}
}

func pick[T any](r *rand.Rand, from ...T) T { return from[r.IntN(len(from))] }

func TestCheckerAgreesWithAuthorizer(t *testing.T) {
	r := rand.New(rand.NewPCG(1, 2))
	name := func() string { return strconv.FormatInt(2+r.Int64N(2<<r.IntN(5)), 2)[1:] }
	subject := acl.NewSubject(alice().Principal, alice().Host)
	for range 300 {
		entries := make([]acl.Entry, r.IntN(16))
		for i := range entries {
			entries[i] = acl.Entry{
				Pattern: acl.Pattern{Resource: pick(r, acl.Topic, acl.Topic, acl.Group),
					Type: pick(r, acl.Literal, acl.Prefixed), Name: pick(r, name(), name(), name(), "*")},
				Principal:  pick(r, "User:alice", "User:bob", acl.EveryUser),
				Host:       pick(r, "*", "10.0.0.1", "10.0.0.2", "10.0.0.0/8"),
				Operation:  pick(r, acl.All, acl.Read, acl.Describe),
				Permission: pick(r, acl.Allow, acl.Allow, acl.Deny)}
		}
		authorizer := acl.Authorizer{Entries: acl.List(entries)}
		authorizer.AllowIfNoACL = pick(r, false, true)
		checker := authorize.NewTopicChecker(authorizer, alice())
		for range 40 {
			topic := name()
			want := authorizer.Operations(&subject, acl.Topic, topic)
			if got := checker.Operations(topic); got != want {
				t.Fatalf("topic %s: got %b, want %b, with %+v", topic, got, want, authorizer)
			}
		}
	}
}

type countingIndex struct {
	acl.Index
	lookups int
}

func (c *countingIndex) After(key acl.Entry) *acl.Entry {
	c.lookups++
	return c.Index.After(key)
}

func TestLookupsDoNotGrowWithTopics(t *testing.T) {
	lookups := func(topics int) int {
		index := &countingIndex{Index: acl.List([]acl.Entry{{
			Pattern:   acl.Pattern{Resource: acl.Topic, Type: acl.Prefixed, Name: "1"},
			Principal: "User:alice", Host: "*", Operation: acl.Read, Permission: acl.Allow}})}
		checker := authorize.NewTopicChecker(acl.Authorizer{Entries: index}, alice())
		for i := range topics {
			checker.Allows(acl.Describe, strconv.Itoa(i))
		}
		return index.lookups
	}
	if few, many := lookups(100), lookups(10_000); many != few {
		t.Errorf("%d lookups for 100 topics, and %d for 10,000", few, many)
	}
}
