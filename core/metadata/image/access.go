package image

import (
	"cmp"
	"fmt"
	"iter"
	"slices"
	"strings"

	"odradek/core/metadata/image/internal/tree"
	"odradek/core/metadata/record"
)

// accessKey identifies an ACL, SCRAM credential, delegation token or client quota.
type accessKey struct {
	kind record.Key
	// name is unique among the records of one kind.
	name string
}

func (k accessKey) compare(other accessKey) int {
	return cmp.Or(cmp.Compare(k.kind, other.kind), strings.Compare(k.name, other.name))
}

// Access yields the records of all ACLs, SCRAM credentials, delegation tokens and client quotas.
func (i *Image) Access() iter.Seq[record.Record] { return values(tree.All(i.access)) }

// setAccess applies a record that adds or removes an ACL, SCRAM credential, delegation token or
// client quota. It returns false for any other record.
func (d *Delta) setAccess(entry record.Record) (ok bool) {
	switch r := entry.(type) {
	case *record.AccessControlEntryRecord:
		d.addACL(r)
	case *record.RemoveAccessControlEntryRecord:
		d.removeACL(r.ID)
	case *record.UserScramCredentialRecord:
		d.storeAccess(r, credentialName(r.Name, r.Mechanism))
	case *record.RemoveUserScramCredentialRecord:
		d.deleteAccess(record.KeyUserScramCredential, credentialName(r.Name, r.Mechanism))
	case *record.DelegationTokenRecord:
		d.storeAccess(r, r.TokenID)
	case *record.RemoveDelegationTokenRecord:
		d.deleteAccess(record.KeyDelegationToken, r.TokenID)
	case *record.ClientQuotaRecord:
		if r.Remove {
			d.deleteAccess(record.KeyClientQuota, quotaName(r))
		} else {
			d.storeAccess(r, quotaName(r))
		}
	default:
		return false
	}
	return true
}

func (d *Delta) storeAccess(entry record.Record, name string) {
	key := accessKey{entry.Key(), name}
	d.releaseAccess(key)
	d.next.usage.countAccess(entry, 1)
	d.next.countToken(entry, 1)
	d.next.access = tree.Set(d.next.access, key, entry)
}

func (d *Delta) deleteAccess(kind record.Key, name string) {
	key := accessKey{kind, name}
	d.releaseAccess(key)
	d.next.access = tree.Delete(d.next.access, key)
}

// releaseAccess accounts for an entry that is about to be set or removed.
func (d *Delta) releaseAccess(key accessKey) {
	old, _ := tree.Get(d.next.access, key)
	d.next.usage.countAccess(old, -1)
	d.next.countToken(old, -1)
	if key.kind == record.KeyUserScramCredential || key.kind == record.KeyDelegationToken {
		d.next.credentials = new(byte)
	}
}

func credentialName(user string, mechanism int8) string {
	return fmt.Sprintf("%s/%d", user, mechanism)
}

// quotaName identifies a quota by its entity and key, regardless of the order of the entity's
// components.
func quotaName(r *record.ClientQuotaRecord) string {
	var parts []string
	for _, e := range r.Entity {
		name := "default"
		if e.Name != nil {
			name = fmt.Sprintf("%q", *e.Name)
		}
		parts = append(parts, fmt.Sprintf("%q=%s", e.Type, name))
	}
	slices.Sort(parts)
	return fmt.Sprintf("%s %q", strings.Join(parts, ","), r.Name)
}

func (i *Image) putAccess(put func(record.Record), kind record.Key) {
	for key, entry := range tree.All(i.access) {
		if key.kind == kind {
			put(entry)
		}
	}
}
