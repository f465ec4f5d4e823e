package image_test

import (
	"errors"
	"fmt"
	"pgregory.net/rapid"
	"reflect"
	"testing"

	"odradek/core/kafka"
	"odradek/core/metadata/image"
	"odradek/core/metadata/record"
)

func checkReplicaCounts(t *rapid.T, img *image.Image) {
	want := map[kafka.BrokerID]int{}
	for topic := range img.Topics() {
		for _, p := range topic.Partitions() {
			for _, id := range p.Replicas {
				want[id]++
			}
		}
	}
	for id := range kafka.BrokerID(10) {
		if got := img.ReplicaCount(id); got != want[id] {
			t.Fatalf("broker %d has %d replicas, want %d", id, got, want[id])
		}
	}
}

// The changes between two images turn the quotas of the first into those of the second.
//
//soak:random
func TestChangedQuotas(t *testing.T) {
	rapid.Check(t, func(t *rapid.T) {
		img, values := image.Empty(), map[string]int64{}
		for range 8 {
			delta := img.Begin()
			for _, n := range rapid.SliceOf(rapid.IntRange(0, 119)).Draw(t, "changes") {
				name := fmt.Sprint(n / 3)
				err := errors.Join(
					delta.Apply(&record.ClientQuotaRecord{Name: name, Value: int64(n % 3), Remove: n%3 == 0}),
					delta.Apply(&record.UserScramCredentialRecord{Name: name}),
					delta.Apply(&record.AccessControlEntryRecord{ID: record.UUID{byte(n)}}))
				if err != nil {
					t.Fatal(err)
				}
			}
			next, _, _ := delta.Finish(image.Provenance{})
			for old, q := range next.ChangedQuotas(img) {
				if q == nil {
					delete(values, old.Name)
				} else {
					values[q.Name] = q.Value
				}
			}
			img = next
			want := map[string]int64{}
			for q := range img.Quotas() {
				want[q.Name] = q.Value
			}
			if !reflect.DeepEqual(values, want) || img.Usage().Quotas != len(want) {
				t.Fatalf("got %v and %+v, want %v", values, img.Usage(), want)
			}
		}
	})
}

func TestTokenCounts(t *testing.T) {
	img := image.Empty()
	for _, step := range []struct {
		change   record.Record
		own, all int
	}{
		{&record.DelegationTokenRecord{TokenID: "1", Requester: "User:a"}, 1, 1},
		{&record.DelegationTokenRecord{TokenID: "2", Requester: "User:b"}, 1, 2},
		{&record.DelegationTokenRecord{TokenID: "1", Requester: "User:a", MaxTimestamp: 1}, 1, 2},
		{&record.RemoveDelegationTokenRecord{TokenID: "1"}, 0, 1},
	} {
		delta := img.Begin()
		err := delta.Apply(step.change)
		if err == nil {
			img, _, err = delta.Finish(image.Provenance{})
		}
		if err != nil {
			t.Fatal(err)
		}
		if own, all := img.TokenCount("User:a"), img.Usage().Tokens; own != step.own || all != step.all {
			t.Errorf("after %+v: %d of %d tokens", step.change, own, all)
		}
	}
}
