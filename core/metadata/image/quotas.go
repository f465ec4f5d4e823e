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

// Quota returns the quota that a record would replace or remove, or nil.
func (i *Image) Quota(r *record.ClientQuotaRecord) *record.ClientQuotaRecord {
	entry, _ := tree.Get(i.access, accessKey{record.KeyClientQuota, quotaName(r)})
	quota, _ := entry.(*record.ClientQuotaRecord)
	return quota
}

// SharesAccess reports, in constant time, whether two images are known to have the same ACLs,
// credentials, tokens and quotas. False means that they may differ.
func (i *Image) SharesAccess(other *Image) bool { return tree.Same(i.access, other.access) }
