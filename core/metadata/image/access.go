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

// accessKey identifies a record about who may do what, or how much of it.
type accessKey struct {
	kind record.Key
	// name is unique among those of the kind.
	name string
}

func (k accessKey) compare(other accessKey) int {
	return cmp.Or(cmp.Compare(k.kind, other.kind), strings.Compare(k.name, other.name))
}

// Access yields the records that say who may do what, and how much of it: access control
// entries, SCRAM credentials, delegation tokens, client quotas. They are kept for who reads the
// metadata; the image knows nothing of what they mean.
func (i *Image) Access() iter.Seq[record.Record] { return values(tree.All(i.access)) }

// setAccess takes in a record about access; ok is false when it is of another kind.
func (d *Delta) setAccess(entry record.Record) (ok bool) {
	switch r := entry.(type) {
	case *record.AccessControlEntryRecord:
		d.addACL(r)
	case *record.RemoveAccessControlEntryRecord:
		d.removeACL(r.ID)
	case *record.UserScramCredentialRecord:
		d.keepAccess(r, credentialName(r.Name, r.Mechanism))
	case *record.RemoveUserScramCredentialRecord:
		d.dropAccess(record.KeyUserScramCredential, credentialName(r.Name, r.Mechanism))
	case *record.DelegationTokenRecord:
		d.keepAccess(r, r.TokenID)
	case *record.RemoveDelegationTokenRecord:
		d.dropAccess(record.KeyDelegationToken, r.TokenID)
	case *record.ClientQuotaRecord:
		if r.Remove {
			d.dropAccess(record.KeyClientQuota, quotaName(r))
		} else {
			d.keepAccess(r, quotaName(r))
		}
	default:
		return false
	}
	return true
}

func (d *Delta) keepAccess(entry record.Record, name string) {
	d.next.access = tree.Set(d.next.access, accessKey{entry.Key(), name}, entry)
}

func (d *Delta) dropAccess(kind record.Key, name string) {
	d.next.access = tree.Delete(d.next.access, accessKey{kind, name})
}

func credentialName(user string, mechanism int8) string {
	return fmt.Sprintf("%s/%d", user, mechanism)
}

// quotaName is the same for two records about one bound of the same clients, however their
// entities are ordered.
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
