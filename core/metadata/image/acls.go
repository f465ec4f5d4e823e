package image

import (
	"bytes"
	"iter"
	"strings"

	"odradek/core/acl"
	"odradek/core/metadata/record"
)

// ACL is an access control entry, with the id by which it is removed.
type ACL struct {
	acl.Entry
	ID record.UUID
}

// ACLs are an image's access control entries, as an acl.Index. Images share all of it that is
// the same: an entry that is added or removed costs a logarithm, other records nothing.
type ACLs struct {
	byPattern, byPrincipal tree[*ACL, struct{}]
}

func newACLs() ACLs {
	return ACLs{newTree[*ACL, struct{}](compareACLs), newTree[*ACL, struct{}](comparePrincipals)}
}

// ACLs returns the access control entries.
func (i *Image) ACLs() *ACLs { return &i.acls }

// Len is how many entries there are.
func (a *ACLs) Len() int { return a.byPattern.len() }

// From yields the entries that are not less than first, in order.
func (a *ACLs) From(first acl.Entry) iter.Seq[*ACL] {
	return func(yield func(*ACL) bool) {
		for one := range a.byPattern.from(&ACL{Entry: first}) {
			if !yield(one) {
				return
			}
		}
	}
}

// After implements acl.Index.
func (a *ACLs) After(key acl.Entry) (least *acl.Entry) {
	for n := a.byPattern.root; n != nil; {
		if n.key.Compare(&key) > 0 {
			least, n = &n.key.Entry, n.left
		} else {
			n = n.right
		}
	}
	return least
}

// OfPrincipal implements acl.Index.
func (a *ACLs) OfPrincipal(principal string) iter.Seq[*acl.Entry] {
	return func(yield func(*acl.Entry) bool) {
		for one := range a.byPrincipal.from(&ACL{Entry: acl.Entry{Principal: principal}}) {
			if one.Principal != principal || !yield(&one.Entry) {
				return
			}
		}
	}
}

// addACL applies a record that adds an entry. It replaces one of the same id.
func (d *Delta) addACL(r *record.AccessControlEntryRecord) {
	d.removeACL(r.ID)
	d.keepAccess(r, string(r.ID[:]))
	a, one := d.next.acls, aclOf(r)
	d.next.acls = ACLs{a.byPattern.set(one, struct{}{}), a.byPrincipal.set(one, struct{}{})}
}

func (d *Delta) removeACL(id record.UUID) {
	old, ok := d.next.access.get(accessKey{record.KeyAccessControlEntry, string(id[:])})
	if !ok {
		return
	}
	d.dropAccess(record.KeyAccessControlEntry, string(id[:]))
	a, one := d.next.acls, aclOf(old.(*record.AccessControlEntryRecord))
	d.next.acls = ACLs{a.byPattern.delete(one), a.byPrincipal.delete(one)}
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
