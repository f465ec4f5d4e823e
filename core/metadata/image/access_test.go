package image_test

import (
	"slices"
	"testing"

	"github.com/google/go-cmp/cmp"

	"odradek/core/metadata/image"
	"odradek/core/metadata/record"
)

// ACLs, credentials, tokens and quotas survive a snapshot unless a record has removed them.
func TestAccessIsKept(t *testing.T) {
	ann := "ann"
	quota := func(value int64, remove bool, entity ...record.QuotaEntity) record.Record {
		return &record.ClientQuotaRecord{Entity: entity, Name: "rate", Value: value, Remove: remove}
	}
	user := record.QuotaEntity{Type: "user", Name: &ann}
	client := record.QuotaEntity{Type: "client-id"}
	entry := func(id byte) record.Record {
		return &record.AccessControlEntryRecord{ID: record.UUID{id}}
	}
	credential := &record.UserScramCredentialRecord{Name: ann, Mechanism: 2}
	all := []record.Record{
		// These two records name the same entity with its parts in different orders, so the second
		// replaces the first.
		quota(1, false, user, client), quota(2, false, client, user),
		quota(3, false, user), quota(4, false, record.QuotaEntity{Type: "user"}),
		quota(0, true, user),
		entry(1), entry(2), &record.RemoveAccessControlEntryRecord{ID: record.UUID{1}},
		&record.UserScramCredentialRecord{Name: ann, Mechanism: 1}, credential,
		&record.RemoveUserScramCredentialRecord{Name: ann, Mechanism: 1},
		&record.DelegationTokenRecord{TokenID: "1"}, &record.DelegationTokenRecord{TokenID: "2"},
		&record.RemoveDelegationTokenRecord{TokenID: "1"},
	}
	want := []record.Record{&record.DelegationTokenRecord{TokenID: "2"}, credential,
		quota(2, false, client, user), quota(4, false, record.QuotaEntity{Type: "user"}), entry(2)}
	first, err := load(slices.Values(all), image.Provenance{})
	if err != nil {
		t.Fatal(err)
	}
	second, err := load(first.Records(), image.Provenance{})
	if err != nil {
		t.Fatal(err)
	}
	for _, i := range []*image.Image{first, second} {
		if diff := cmp.Diff(want, slices.Collect(i.Access())); diff != "" {
			t.Error(diff)
		}
	}
}
