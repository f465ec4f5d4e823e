package statetopic

import (
	"slices"
	"testing"

	"github.com/twmb/franz-go/pkg/kmsg"
)

func TestOf(t *testing.T) {
	for _, test := range []struct {
		name, setting string
		want          Kind
	}{
		{"orders", "", ""},
		{"_schemas", "", Schemas},
		{"east._schemas", "", ""},
		{"odradek-connect-run-offsets-a-changelog", "", ConnectorOffsets},
		{"shop-totals-changelog", "", Changelog},
		{"shop-totals-changelog", None, ""},
		{"product-changelog", "", ""},
		{"registry", "schemas", Schemas},
		{"orders", "offsets", ""},
		{"__consumer_offsets", None, Offsets},
	} {
		if got := Of(test.name, test.setting); got != test.want {
			t.Errorf("Of(%q, %q) = %q, want %q", test.name, test.setting, got, test.want)
		}
	}
}

func TestOnlyAnUnusualNameIsMarked(t *testing.T) {
	for name, want := range map[string]Kind{SchemasTopic: "", "registry": Schemas} {
		topic := kmsg.CreateTopicsRequestTopic{Topic: name}
		Mark(&topic, Schemas)
		if got := Marked(&topic); got != want {
			t.Errorf("%s is marked as %q, want %q", name, got, want)
		}
	}
}

func TestManifests(t *testing.T) {
	want := []string{"shop-streams-manifest", "shop-eu-streams-manifest"}
	if got := Manifests("shop-eu-totals-changelog"); !slices.Equal(got, want) {
		t.Errorf("got %q, want %q", got, want)
	}
}
