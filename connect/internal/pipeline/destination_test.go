package pipeline

import (
	"testing"

	"odradek/connect"
)

func TestDestination(t *testing.T) {
	source := connect.Plugin{Name: "source", Settings: []connect.Setting{
		{Name: "topic"}, {Name: "topic.prefix"}, {Name: "database.server.name"}, {Name: "host"}}}
	const stored = "adc6fbe0cc9a0b00" // a change would make moved sources start over
	for _, c := range []struct {
		settings     string
		same, mayUse bool
	}{
		{"topic.prefix=shop", true, true},
		{"database.server.name=shop; host=other; tasks.max=2", true, true},
		{"topic.prefix=shop; transforms=a; transforms.a.type=Filter", true, true},
		{"topic.prefix=shop; transforms=a; transforms.a.type=TimestampRouter", false, true},
		{"topic.prefix=trial", false, false},
		{"topic=shop.order", false, false},
		{"topic=shop.orders", false, true},
		{"host=other", false, true},
	} {
		spec, err := Parse(source, pairs(c.settings), nil)
		if err != nil {
			t.Fatal(err)
		}
		got, mayUse := spec.Destination(), spec.MayUse("shop.orders")
		if (got == stored) != c.same || mayUse != c.mayUse {
			t.Errorf("%s: got %s and %t", c.settings, got, mayUse)
		}
	}
}

func TestDestinationDependsOnWhatARouterMatches(t *testing.T) {
	digests := map[string]bool{}
	for _, regex := range []string{"a(.*)", "b(.*)"} {
		spec, err := Parse(connect.Plugin{Name: "source"}, pairs("transforms=r; "+
			"transforms.r.type=RegexRouter; transforms.r.replacement=$1; transforms.r.regex="+regex), nil)
		if err != nil {
			t.Fatal(err)
		}
		digests[spec.Destination()] = true
	}
	if len(digests) != 2 {
		t.Error("two routers that write to different topics have one digest")
	}
}
