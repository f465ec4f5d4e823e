package image

import (
	"fmt"
	"testing"

	"odradek/core/acl"
	"odradek/core/kafka"
	"odradek/core/metadata/record"
)

// BenchmarkACLs measures an authorization, and the addition of one entry, with 100,000 ACLs.
func BenchmarkACLs(b *testing.B) {
	with := func(before *Image, i int) *Image {
		delta := before.Begin()
		delta.addACL(&record.AccessControlEntryRecord{ResourceType: int8(acl.Topic), Host: "*",
			ID: record.UUID{byte(i), byte(i >> 8), byte(i >> 16)}, PatternType: int8(acl.Prefixed),
			ResourceName: fmt.Sprintf("team-%d.", i/10), Principal: fmt.Sprint("User:", i%1000),
			Operation: int8(acl.Read), PermissionType: int8(acl.Allow)})
		next, _, err := delta.Finish(Provenance{})
		if err != nil {
			b.Fatal(err)
		}
		return next
	}
	img := Empty()
	for i := range 100_000 {
		img = with(img, i)
	}
	b.Run("decision", func(b *testing.B) {
		a, subject := acl.Authorizer{Entries: img.ACLs()}, acl.NewSubject(kafka.User("321"), "10.0.0.1")
		action := acl.Action{Operation: acl.Read, Resource: acl.Topic, Name: "team-5432.orders"}
		for b.Loop() {
			if !a.Authorize(&subject, action).Allowed {
				b.Fatal("denied")
			}
		}
	})
	b.Run("image", func(b *testing.B) {
		for b.Loop() {
			with(img, 100_000)
		}
	})
}
