package image

import (
	"bytes"
	"iter"
	"strings"

	"odradek/core/acl"
	"odradek/core/metadata/image/internal/tree"
	"odradek/core/metadata/record"
)

// ACL is an access control entry and the ID by which a record removes it.
type ACL struct {
	acl.Entry
	ID record.UUID
}

// ACLs holds an image's access control entries and implements acl.Index. Successive images share
// unchanged entries: adding or removing one takes logarithmic time.
type ACLs struct {
	byPattern, byPrincipal tree.Tree[*ACL, struct{}]
	// networks is the number of entries whose host is a CIDR range.
	networks int
}

func newACLs() ACLs {
	return ACLs{tree.New[*ACL, struct{}](compareACLs), tree.New[*ACL, struct{}](comparePrincipals), 0}
}

// ACLs returns the access control entries.
func (i *Image) ACLs() *ACLs { return &i.acls }

// Len returns the number of entries.
func (a *ACLs) Len() int { return tree.Len(a.byPattern) }

// HasNetworks reports whether any entry has a CIDR range. If none has, an authorizer looks up the
// client's address instead of scanning a principal's entries.
func (a *ACLs) HasNetworks() bool { return a.networks > 0 }

// From yields the entries that are not less than first, in order.
func (a *ACLs) From(first acl.Entry) iter.Seq[*ACL] {
	return func(yield func(*ACL) bool) {
		for one := range tree.From(a.byPattern, &ACL{Entry: first}) {
			if !yield(one) {
				return
			}
		}
	}
}

// After implements acl.Index.
func (a *ACLs) After(key acl.Entry) *acl.Entry {
	next := tree.Search(a.byPattern, func(one *ACL) bool { return one.Compare(&key) > 0 })
	if next == nil {
		return nil
	}
	return &next.Entry
}

// OfPrincipal implements acl.Index.
func (a *ACLs) OfPrincipal(principal string) iter.Seq[*acl.Entry] {
	return func(yield func(*acl.Entry) bool) {
		for one := range tree.From(a.byPrincipal, &ACL{Entry: acl.Entry{Principal: principal}}) {
			if one.Principal != principal || !yield(&one.Entry) {
				return
			}
		}
	}
}

// addACL adds an entry, replacing any entry with the same ID.
func (d *Delta) addACL(r *record.AccessControlEntryRecord) {
	d.removeACL(r.ID)
	d.storeAccess(r, string(r.ID[:]))
	a, one := d.next.acls, aclOf(r)
	d.next.acls = ACLs{tree.Set(a.byPattern, one, struct{}{}),
		tree.Set(a.byPrincipal, one, struct{}{}), a.networks}
	if acl.IsNetwork(one.Host) {
		d.next.acls.networks++
	}
}

func (d *Delta) removeACL(id record.UUID) {
	old, ok := tree.Get(d.next.access, accessKey{record.KeyAccessControlEntry, string(id[:])})
	if !ok {
		return
	}
	d.deleteAccess(record.KeyAccessControlEntry, string(id[:]))
	a, one := d.next.acls, aclOf(old.(*record.AccessControlEntryRecord))
	d.next.acls = ACLs{tree.Delete(a.byPattern, one), tree.Delete(a.byPrincipal, one), a.networks}
	if acl.IsNetwork(one.Host) {
		d.next.acls.networks--
	}
}

func aclOf(r *record.AccessControlEntryRecord) *ACL {
	pattern := acl.Pattern{Resource: acl.ResourceType(r.ResourceType),
		Type: acl.PatternType(r.PatternType), Name: r.ResourceName}
	return &ACL{ID: r.ID, Entry: acl.Entry{Pattern: pattern, Principal: r.Principal, Host: r.Host,
		Operation: acl.Operation(r.Operation), Permission: acl.Permission(r.PermissionType)}}
}

func compareACLs(a, b *ACL) int {
	if order := a.Compare(&b.Entry); order != 0 {
		return order
	}
	return bytes.Compare(a.ID[:], b.ID[:])
}

func comparePrincipals(a, b *ACL) int {
	if a.Principal != b.Principal {
		return strings.Compare(a.Principal, b.Principal)
	}
	return compareACLs(a, b)
}
