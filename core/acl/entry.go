package acl

import (
	"cmp"
	"fmt"
	"iter"
	"slices"
	"strings"
)

const (
	// Wildcard matches every host and, as a literal name, every resource of a type.
	Wildcard = "*"
	// EveryUser is the principal of entries that apply to all principals.
	EveryUser = "User:*"
	// ClusterName is the name of the only resource of type Cluster.
	ClusterName = "kafka-cluster"
)

// Pattern selects the resources that an entry applies to.
type Pattern struct {
	Resource ResourceType
	Type     PatternType
	Name     string
}

// Covers reports whether the pattern matches a resource name. It ignores the resource type.
func (p Pattern) Covers(name string) bool {
	if p.Type == Prefixed {
		return strings.HasPrefix(name, p.Name)
	}
	return p.Type == Literal && (p.Name == name || p.Name == Wildcard)
}

// Entry is one ACL: it allows or denies an operation to a principal that connects from a host.
type Entry struct {
	Pattern
	// Principal is a type and a name, such as "User:alice".
	Principal string
	// Host is an IP address, or Wildcard.
	Host       string
	Operation  Operation
	Permission Permission
}

// String formats the entry on one line, with its strings quoted.
func (e Entry) String() string {
	return fmt.Sprintf("%s %q from %q %s on %s %s %q", e.Permission, e.Principal, e.Host, e.Operation,
		e.Resource, e.Type, e.Name)
}

// Compare orders entries by their fields, in declaration order.
func (e *Entry) Compare(other *Entry) int {
	switch {
	case e.Resource != other.Resource:
		return cmp.Compare(e.Resource, other.Resource)
	case e.Type != other.Type:
		return cmp.Compare(e.Type, other.Type)
	case e.Name != other.Name:
		return strings.Compare(e.Name, other.Name)
	case e.Principal != other.Principal:
		return strings.Compare(e.Principal, other.Principal)
	case e.Host != other.Host:
		return strings.Compare(e.Host, other.Host)
	}
	return cmp.Or(cmp.Compare(e.Operation, other.Operation),
		cmp.Compare(e.Permission, other.Permission))
}

// Index is a set of entries in the order of Entry.Compare.
type Index interface {
	// After returns the least entry greater than key, or nil if there is none.
	After(key Entry) *Entry
	// OfPrincipal yields the entries that name a principal, in order.
	OfPrincipal(principal string) iter.Seq[*Entry]
	// HasNetworks reports whether an entry may have a CIDR range. False saves a scan.
	HasNetworks() bool
}

// List returns an Index of a copy of the entries.
func List(entries []Entry) Index {
	sorted := slices.Clone(entries)
	slices.SortFunc(sorted, compareEntries)
	return list(slices.Compact(sorted))
}

type list []Entry

// HasNetworks implements Index. A list does not count them.
func (list) HasNetworks() bool { return true }

// After implements Index.
func (l list) After(key Entry) *Entry {
	at, equal := slices.BinarySearchFunc(l, key, compareEntries)
	if equal {
		at++
	}
	if at == len(l) {
		return nil
	}
	return &l[at]
}

// OfPrincipal implements Index.
func (l list) OfPrincipal(principal string) iter.Seq[*Entry] {
	return func(yield func(*Entry) bool) {
		for i := range l {
			if l[i].Principal == principal && !yield(&l[i]) {
				return
			}
		}
	}
}

func compareEntries(a, b Entry) int { return a.Compare(&b) }

// Filter selects entries, as in DescribeAcls and DeleteAcls. A nil string matches any value.
type Filter struct {
	Resource              ResourceType
	Type                  PatternType
	Name, Principal, Host *string
	Operation             Operation
	Permission            Permission
}

// Matches reports whether the filter selects an entry.
func (f *Filter) Matches(e *Entry) bool {
	return (f.Resource == AnyResource || f.Resource == e.Resource) &&
		(f.Type == AnyPattern || f.Type == Match || f.Type == e.Type) &&
		(f.Name == nil || *f.Name == e.Name || f.Type == Match && e.Covers(*f.Name)) &&
		(f.Principal == nil || *f.Principal == e.Principal) &&
		(f.Host == nil || *f.Host == e.Host) &&
		(f.Operation == AnyOperation || f.Operation == e.Operation) &&
		(f.Permission == AnyPermission || f.Permission == e.Permission)
}
