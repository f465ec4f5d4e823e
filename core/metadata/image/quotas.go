package image

import (
	"iter"

	"odradek/core/metadata/image/internal/tree"
	"odradek/core/metadata/record"
)

// Quotas yields the client quotas, grouped by entity. An unchanged quota has the same pointer in
// later images.
func (i *Image) Quotas() iter.Seq[*record.ClientQuotaRecord] {
	return func(yield func(*record.ClientQuotaRecord) bool) {
		for _, entry := range tree.From(i.access, accessKey{kind: record.KeyClientQuota}) {
			if quota, is := entry.(*record.ClientQuotaRecord); !is || !yield(quota) {
				return
			}
		}
	}
}

// ChangedQuotas yields the old and new record of each quota that differs from an earlier image. The
// old record is nil for an added quota, and the new one for a removed quota. It does not visit the
// quotas that the images share.
func (i *Image) ChangedQuotas(
	before *Image) iter.Seq2[*record.ClientQuotaRecord, *record.ClientQuotaRecord] {
	first, end := accessKey{kind: record.KeyClientQuota}, accessKey{kind: record.KeyClientQuota + 1}
	return func(yield func(old, next *record.ClientQuotaRecord) bool) {
		for key, entry := range tree.Unshared(i.access, before.access, first, end) {
			found, _ := tree.Get(before.access, key)
			old, _ := found.(*record.ClientQuotaRecord)
			next := entry.(*record.ClientQuotaRecord)
			if (old == nil || old.Value != next.Value) && !yield(old, next) {
				return
			}
		}
		for key, entry := range tree.Unshared(before.access, i.access, first, end) {
			_, kept := tree.Get(i.access, key)
			if !kept && !yield(entry.(*record.ClientQuotaRecord), nil) {
				return
			}
		}
	}
}

// Quota returns the quota that a record would replace or remove, or nil.
func (i *Image) Quota(r *record.ClientQuotaRecord) *record.ClientQuotaRecord {
	entry, _ := tree.Get(i.access, accessKey{record.KeyClientQuota, quotaName(r)})
	quota, _ := entry.(*record.ClientQuotaRecord)
	return quota
}

// SharesAccess reports, in constant time, whether two images are known to have the same ACLs,
// credentials, tokens and quotas. False means that they may differ.
func (i *Image) SharesAccess(other *Image) bool { return tree.Same(i.access, other.access) }
