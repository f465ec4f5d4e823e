package acl

import (
	"slices"
	"strings"
)

// Settings are a node's settings that decisions depend on.
type Settings struct {
	// SuperUsers is super.users: principals, as "User:admin", that may do everything.
	SuperUsers []string
	// AllowIfNoACL is allow.everyone.if.no.acl.found.
	AllowIfNoACL bool
}

// ParseSuperUsers splits the value of super.users at its semicolons, and drops blanks around them.
func ParseSuperUsers(text string) (principals []string) {
	for one := range strings.SplitSeq(text, ";") {
		if one = strings.TrimSpace(one); one != "" {
			principals = append(principals, one)
		}
	}
	return principals
}

// Authorizer decides by one set of entries.
type Authorizer struct {
	Settings
	// Entries is nil as long as a node has not loaded them: only super users are allowed then.
	Entries Index
}

// Action is an operation on one resource.
type Action struct {
	Operation Operation
	Resource  ResourceType
	Name      string
}

// Reason is the rule that decided.
type Reason int8

// The rules, in the order in which they are tried.
const (
	// SuperUser allows.
	SuperUser Reason = iota + 1
	// NotLoaded denies.
	NotLoaded
	// ByEntry: an entry denies, or none does and one allows.
	ByEntry
	// NoACL: no entry covers the resource, so Settings.AllowIfNoACL decides.
	NoACL
	// NoMatch denies: entries cover the resource, and none is about this subject and operation.
	NoMatch
)

// Decision is the answer to one question.
type Decision struct {
	Allowed bool
	Reason  Reason
	// Entry is set if the reason is ByEntry.
	Entry *Entry
}

// Why tells the reason in words.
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

// IsSuperUser reports whether a subject may do everything, whatever the entries say.
func (s *Settings) IsSuperUser(who *Subject) bool {
	return who.node || slices.Contains(s.SuperUsers, who.principal)
}

// Authorize decides whether a subject may do an action. It does not allocate.
func (a *Authorizer) Authorize(who *Subject, action Action) Decision {
	switch {
	case a.IsSuperUser(who):
		return Decision{Allowed: true, Reason: SuperUser}
	case a.Entries == nil:
		return Decision{Reason: NotLoaded}
	}
	s := search{entries: a.Entries, who: who, operation: action.Operation}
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

// Operations returns the sum of 1 << operation over the operations that a subject may do on a
// resource: the "authorized operations" of KIP-430.
func (a *Authorizer) Operations(who *Subject, resource ResourceType, name string) (bits int32) {
	for _, operation := range resource.Operations() {
		if a.Authorize(who, Action{operation, resource, name}).Allowed {
			bits |= 1 << operation
		}
	}
	return bits
}

// AuthorizeSome decides whether a subject may do an operation on at least one resource of a type,
// existing or not. It looks at the entries of the subject's principal and of EveryUser only.
func (a *Authorizer) AuthorizeSome(who *Subject, operation Operation,
	resource ResourceType) Decision {
	// No entry has the empty name: it stands for the resources that only wildcards cover.
	unnamed := a.Authorize(who, Action{operation, resource, ""})
	if unnamed.Allowed || unnamed.Reason == NotLoaded || unnamed.Reason == ByEntry {
		return unnamed
	}
	for _, principal := range [...]string{who.principal, EveryUser} {
		for e := range a.Entries.OfPrincipal(principal) {
			if e.Resource != resource || e.Permission != Allow || !e.appliesTo(operation) ||
				!slices.Contains(who.hosts, e.Host) {
				continue
			}
			s := search{entries: a.Entries, who: who, operation: operation}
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

// search collects what the entries say about one subject and operation.
type search struct {
	entries   Index
	who       *Subject
	operation Operation
	// covered is set if any entry covers the resource, whomever it is about.
	covered         bool
	allowed, denied *Entry
}

func (s *search) literal(resource ResourceType, name string) {
	pattern := Pattern{resource, Literal, name}
	if e := s.entries.After(Entry{Pattern: pattern}); e != nil && e.Pattern == pattern {
		s.pattern(pattern)
	}
}

// prefixes visits the prefixed patterns that cover a name, shortest first. The pattern that a
// search finds tells how many lengths can be skipped: a shorter prefix would have come before it.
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

// pattern visits those entries of a pattern that are about the subject.
func (s *search) pattern(pattern Pattern) {
	s.covered = true
	for _, principal := range [...]string{s.who.principal, EveryUser} {
		for _, host := range s.who.hosts {
			e := s.entries.After(Entry{Pattern: pattern, Principal: principal, Host: host})
			for e != nil && e.Pattern == pattern && e.Principal == principal && e.Host == host {
				s.entry(e)
				e = s.entries.After(*e)
			}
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

// appliesTo reports whether the entry says something about an operation. Only an entry that allows
// implies other operations.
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
