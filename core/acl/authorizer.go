package acl

import (
	"slices"
	"strings"
)

// Settings holds a node's authorization settings.
type Settings struct {
	// SuperUsers is super.users: principals, such as "User:admin", that are always allowed.
	SuperUsers []string
	// AllowIfNoACL is allow.everyone.if.no.acl.found.
	AllowIfNoACL bool
}

// ParseSuperUsers splits the value of super.users at semicolons, and trims white space.
func ParseSuperUsers(text string) (principals []string) {
	for one := range strings.SplitSeq(text, ";") {
		if one = strings.TrimSpace(one); one != "" {
			principals = append(principals, one)
		}
	}
	return principals
}

// Authorizer authorizes actions against one set of ACLs.
type Authorizer struct {
	Settings
	// Entries is nil until the node has loaded the ACLs. Only super users are allowed meanwhile.
	Entries Index
}

// Action is an operation on one resource.
type Action struct {
	Operation Operation
	Resource  ResourceType
	Name      string
}

// Reason identifies the rule that determined a Decision.
type Reason int8

// The rules, in order of evaluation.
const (
	// SuperUser allows a principal in super.users.
	SuperUser Reason = iota + 1
	// NotLoaded denies because the ACLs are not loaded yet.
	NotLoaded
	// ByEntry means that an ACL matched. A deny takes precedence over an allow.
	ByEntry
	// NoACL means that no ACL covers the resource, so Settings.AllowIfNoACL applies.
	NoACL
	// NoMatch denies because ACLs cover the resource, but none matches the subject and operation.
	NoMatch
)

// Decision is the result of an authorization check.
type Decision struct {
	Allowed bool
	Reason  Reason
	// Entry is set if the reason is ByEntry.
	Entry *Entry
}

// Why describes the reason, for log messages.
func (d Decision) Why() string {
	switch d.Reason {
	case SuperUser:
		return "the principal is in super.users"
	case NotLoaded:
		return "the ACLs are not loaded yet, and the principal is not in super.users"
	case ByEntry:
		return "the ACL " + d.Entry.String()
	case NoACL:
		if d.Allowed {
			return "the resource has no ACL, and allow.everyone.if.no.acl.found is true"
		}
		return "the resource has no ACL"
	}
	return "no ACL allows it"
}

// IsSuperUser reports whether a subject is always allowed, regardless of ACLs.
func (s *Settings) IsSuperUser(subject *Subject) bool {
	return subject.node || slices.Contains(s.SuperUsers, subject.principal)
}

// Authorize decides whether a subject may perform an action. It does not allocate.
func (a *Authorizer) Authorize(subject *Subject, action Action) Decision {
	switch {
	case a.IsSuperUser(subject):
		return Decision{Allowed: true, Reason: SuperUser}
	case a.Entries == nil:
		return Decision{Reason: NotLoaded}
	}
	s := search{entries: a.Entries, subject: subject, operation: action.Operation}
	s.literal(action.Resource, action.Name)
	s.literal(action.Resource, Wildcard)
	s.prefixes(action.Resource, action.Name)
	switch {
	case s.denied != nil:
		return Decision{Reason: ByEntry, Entry: s.denied}
	case s.allowed != nil:
		return Decision{Allowed: true, Reason: ByEntry, Entry: s.allowed}
	case !s.covered:
		return Decision{Allowed: a.AllowIfNoACL, Reason: NoACL}
	}
	return Decision{Reason: NoMatch}
}

// Operations returns the authorized operations (KIP-430) of a subject on a resource, as a bit set
// indexed by Operation.
func (a *Authorizer) Operations(subject *Subject, resource ResourceType, name string) (bits int32) {
	for _, operation := range resource.Operations() {
		if a.Authorize(subject, Action{operation, resource, name}).Allowed {
			bits |= 1 << operation
		}
	}
	return bits
}

// AuthorizeSome decides whether a subject may perform an operation on at least one resource of a
// type, existing or not. It scans only the ACLs of the subject's principal and of EveryUser.
func (a *Authorizer) AuthorizeSome(subject *Subject, operation Operation,
	resource ResourceType) Decision {
	// First authorize the empty name, which stands for any resource that only wildcard ACLs cover,
	// because no ACL has an empty name.
	unnamed := a.Authorize(subject, Action{operation, resource, ""})
	if unnamed.Allowed || unnamed.Reason == NotLoaded || unnamed.Reason == ByEntry {
		return unnamed
	}
	for _, principal := range [...]string{subject.principal, EveryUser} {
		for e := range a.Entries.OfPrincipal(principal) {
			if e.Resource != resource || e.Permission != Allow || !e.appliesTo(operation) ||
				!slices.Contains(subject.hosts, e.Host) && !subject.inNetwork(e.Host) {
				continue
			}
			s := search{entries: a.Entries, subject: subject, operation: operation}
			if e.Type == Literal {
				s.literal(resource, e.Name)
			}
			if s.prefixes(resource, e.Name); s.denied == nil {
				return Decision{Allowed: true, Reason: ByEntry, Entry: e}
			}
		}
	}
	return Decision{Reason: NoMatch}
}

// search collects the ACLs that match one subject and operation.
type search struct {
	entries   Index
	subject   *Subject
	operation Operation
	// covered is set if any ACL covers the resource, for any principal.
	covered         bool
	allowed, denied *Entry
}

func (s *search) literal(resource ResourceType, name string) {
	pattern := Pattern{resource, Literal, name}
	if e := s.entries.After(Entry{Pattern: pattern}); e != nil && e.Pattern == pattern {
		s.pattern(pattern)
	}
}

// prefixes visits the prefixed patterns that cover a name, shortest first.
//
// Each lookup returns the next pattern in sorted order. If that pattern shares its first n bytes
// with the name, the search skips ahead to the prefix of n bytes: a pattern for one of the skipped
// prefixes would sort earlier, so the lookup would have returned it instead.
func (s *search) prefixes(resource ResourceType, name string) {
	for length := 0; length <= len(name); length++ {
		e := s.entries.After(Entry{Pattern: Pattern{resource, Prefixed, name[:length]}})
		if e == nil || e.Resource != resource || e.Type != Prefixed || e.Name > name {
			return
		}
		for length < len(e.Name) && e.Name[length] == name[length] {
			length++
		}
		if length == len(e.Name) {
			s.pattern(e.Pattern)
		}
	}
}

// pattern visits the ACLs of a pattern that match the subject.
func (s *search) pattern(pattern Pattern) {
	s.covered = true
	for _, principal := range [...]string{s.subject.principal, EveryUser} {
		for _, host := range s.subject.hosts {
			e := s.entries.After(Entry{Pattern: pattern, Principal: principal, Host: host})
			for e != nil && e.Pattern == pattern && e.Principal == principal && e.Host == host {
				s.entry(e)
				e = s.entries.After(*e)
			}
		}
		if s.entries.HasNetworks() {
			s.networks(pattern, principal)
		}
	}
}

func (s *search) entry(e *Entry) {
	switch {
	case !e.appliesTo(s.operation):
	case e.Permission != Allow && s.denied == nil:
		s.denied = e
	case e.Permission == Allow && s.allowed == nil:
		s.allowed = e
	}
}

// appliesTo reports whether the entry applies to an operation. An Allow entry can also imply a
// second operation, as Read implies Describe. A Deny entry cannot.
func (e *Entry) appliesTo(operation Operation) bool {
	switch e.Operation {
	case operation, All:
		return true
	case Read, Write, Delete, Alter:
		return e.Permission == Allow && operation == Describe
	case AlterConfigs:
		return e.Permission == Allow && operation == DescribeConfigs
	}
	return false
}
