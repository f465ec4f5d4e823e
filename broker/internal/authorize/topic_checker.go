package authorize

import (
	"slices"

	"odradek/core/acl"
	"odradek/core/kafka"
)

// This file authorizes many topics for one request.
//
// Topics that the same patterns of a principal's ACLs cover form a class, and share a decision.
// The checker therefore consults acl.Authorizer once per class, and has no rules of its own. A
// tenant with one prefixed ACL has two classes, however many topics and other ACLs exist.

const (
	// checksMin is the number of checks after which a TopicChecker first tries to form classes. It
	// gives up, until the checks have doubled, if that takes more than entriesPerCheck ACLs for each.
	checksMin       = 16
	entriesPerCheck = 4
)

// TopicChecker authorizes topics for one caller, against one set of ACLs.
type TopicChecker struct {
	authorizer acl.Authorizer
	subject    acl.Subject
	principal  string
	checks     int
	// classes is nil until there have been enough checks.
	classes *classes
}

// classes holds the topic patterns of the ACLs that name a principal.
type classes struct {
	literals map[string]bool
	prefixes map[string]*class
	// lengths are the distinct lengths of the prefixes, in ascending order.
	lengths []int
	// rest is the class of the topics that only a wildcard can cover.
	rest class
}

// class holds decisions as bit sets, indexed by acl.Operation.
type class struct{ known, allowed uint32 }

// NewTopicChecker returns a Checker.
func NewTopicChecker(authorizer acl.Authorizer, caller *kafka.Caller) *TopicChecker {
	return &TopicChecker{authorizer: authorizer, principal: caller.Principal.String(),
		subject: acl.NewSubject(caller.Principal, caller.Host)}
}

// Allows reports whether the caller may perform an operation on a topic.
func (c *TopicChecker) Allows(operation acl.Operation, topic string) bool {
	class := c.classOf(topic)
	bit := uint32(1) << operation
	if class != nil && class.known&bit != 0 {
		return class.allowed&bit != 0
	}
	action := acl.Action{Operation: operation, Resource: acl.Topic, Name: topic}
	decision := c.authorizer.Authorize(&c.subject, action)
	unmatched := decision.Reason == acl.NoACL || decision.Reason == acl.NoMatch
	dependsOnOthers := unmatched && c.authorizer.AllowIfNoACL
	if class != nil && !dependsOnOthers {
		class.known |= bit
		if decision.Allowed {
			class.allowed |= bit
		}
	}
	return decision.Allowed
}

// Operations is like acl.Authorizer.Operations.
func (c *TopicChecker) Operations(topic string) (bits int32) {
	for _, operation := range acl.Topic.Operations() {
		if c.Allows(operation, topic) {
			bits |= 1 << operation
		}
	}
	return bits
}

// classOf returns the class of a topic's longest prefix, or nil if the topic needs its own check.
func (c *TopicChecker) classOf(topic string) *class {
	if c.classes == nil {
		c.checks++
		isPowerOfTwo := c.checks&(c.checks-1) == 0
		if c.checks >= checksMin && isPowerOfTwo && c.authorizer.Entries != nil {
			c.classes = c.classify(c.checks * entriesPerCheck)
		}
		return nil
	}
	if c.classes.literals[topic] {
		return nil
	}
	for _, n := range slices.Backward(c.classes.lengths) {
		if n > len(topic) {
			continue
		}
		if class := c.classes.prefixes[topic[:n]]; class != nil {
			return class
		}
	}
	return &c.classes.rest
}

// classify returns nil if more than entriesMax ACLs name the principal.
func (c *TopicChecker) classify(entriesMax int) *classes {
	all := &classes{literals: map[string]bool{}, prefixes: map[string]*class{}}
	for _, principal := range [...]string{c.principal, acl.EveryUser} {
		for e := range c.authorizer.Entries.OfPrincipal(principal) {
			entriesMax--
			switch {
			case entriesMax < 0:
				return nil
			case e.Resource != acl.Topic:
			case e.Type == acl.Prefixed:
				all.prefixes[e.Name] = &class{}
				all.lengths = append(all.lengths, len(e.Name))
			default:
				all.literals[e.Name] = true
			}
		}
	}
	slices.Sort(all.lengths)
	all.lengths = slices.Compact(all.lengths)
	return all
}
