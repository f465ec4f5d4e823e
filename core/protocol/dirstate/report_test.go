package dirstate

import (
	"slices"
	"testing"

	"github.com/twmb/franz-go/pkg/kmsg"

	"odradek/core/protocol/wiretag"
)

func TestEveryPrefixOfAFieldYieldsAPrefixOfTheReport(t *testing.T) {
	want := Report{{"/disk1", Full}, {Node, Stalled}, {"/disk2", Full | Stalled}}
	var tags kmsg.Tags
	want.Write(&tags)
	if got := Read(&tags); !slices.Equal(got, want) {
		t.Fatalf("got %v, want %v", got, want)
	}
	tags.Each(func(_ uint32, field []byte) {
		for length := range field {
			var short kmsg.Tags
			short.Set(wiretag.DirStates, field[:length])
			if got := Read(&short); len(got) == len(want) || !slices.Equal(got, want[:len(got)]) {
				t.Errorf("%d bytes yield %v", length, got)
			}
		}
	})
}
