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

// The digests are stored, and differ exactly where the topics can differ.
func TestDestinationOfRouters(t *testing.T) {
	const (
		regex = "RegexRouter; transforms.r.replacement=$1; transforms.r.regex="
		when  = regex + "a(.*); transforms.r.predicate=p; predicates=p; " +
			"predicates.p.type=HasHeaderKey; predicates.p.name="
	)
	for _, c := range []struct{ want, router string }{
		{"72899cbf30662ccc", regex + "a(.*)"},
		{"68358c3f0a4b103f", regex + "b(.*)"},
		{"9b878f960c893fcb", when + "x"},
		{"c5e92153ec8f406b", when + "y"},
		{"a326510d174f0c05", when + "y; transforms.r.negate=true"},
		{"b54333a1fa19c9dc", "EventRouter"},
		{"b54333a1fa19c9dc", "EventRouter; transforms.r.route.by.field=aggregatetype"},
		{"25ca8309c3285653", "ExtractNewRecordState"},
		{"1871fecbf088a8ab", "ExtractNewRecordState; transforms.r.route.by.field=a"},
		{"edbb51e6b70335dc", "ExtractNewRecordState; transforms.r.route.by.field=b"},
	} {
		values := pairs("transforms=r; transforms.r.type=" + c.router)
		spec, err := Parse(connect.Plugin{Name: "source"}, values, nil)
		if err != nil {
			t.Fatal(err)
		}
		if got := spec.Destination(); got != c.want {
			t.Errorf("%s: got %s, want %s", c.router, got, c.want)
		}
	}
}
