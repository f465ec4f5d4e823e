package scenario

import (
	"slices"
	"strings"
	"testing"

	"odradek/core/metadata/config"
	"odradek/dev/testkit/suite"
	"odradek/lab/protocols"
)

func waiving(name string) func(*protocols.Protocol) {
	return func(p *protocols.Protocol) { p.Waived = append(p.Waived, name) }
}

func withSetting(text string) func(*protocols.Protocol) {
	return func(p *protocols.Protocol) { p.Settings = append(p.Settings, text) }
}

func TestCheckVariants(t *testing.T) {
	valid := protocols.WaiveISR
	for want, own := range map[string][]protocols.Variant{
		`invalid name ""`:                        {{Apply: valid}},
		`invalid name "a+b"`:                     {{Name: "a+b", Apply: valid}},
		`invalid name "a,b"`:                     {{Name: "a,b", Apply: valid}},
		"a built-in variant has this name":       {{Name: "majority", Apply: valid}},
		"two variants have this name":            {{Name: "a", Apply: valid}, {Name: "a", Apply: valid}},
		"set Apply":                              {{Name: "a"}},
		`listed earlier: unknown variant "raft"`: {{Name: "a", Base: "raft"}},
		`listed earlier: unknown variant "a"`:    {{Name: "a", Base: "a"}},
		`listed earlier: unknown variant "b"`:    {{Name: "a", Base: "b"}, {Name: "b", Base: "a"}},

		"did you mean I-StrongISR?":     {{Name: "a", Apply: waiving("StrongISR")}},
		"expected NAME=VALUE":           {{Name: "a", Apply: withSetting("min.insync.replicas")}},
		"mean min.insync.replicas?":     {{Name: "a", Apply: withSetting("min.isync.replicas=2")}},
		`"min.insync.replicas=x"`:       {{Name: "a", Apply: withSetting("min.insync.replicas=x")}},
		`"listeners" cannot be changed`: {{Name: "a", Apply: withSetting("listeners=x")}},
	} {
		if err := CheckVariants(own); err == nil || !strings.Contains(err.Error(), want) {
			t.Errorf("%v, want %s", err, want)
		}
	}
}

func TestOwnVariants(t *testing.T) {
	const lag = "replica.lag.time.max.ms"
	own := []protocols.Variant{
		{Name: "short-lag", Summary: "a short lag", Base: "kafka-4", Apply: withSetting(lag + "=5s")},
		{Name: "both", Base: "majority+short-lag"},
	}
	suite.NoError(t, CheckVariants(own))

	text := "variant both+no-pre-vote\nset " + lag + "=7s\nexpect lost == 0 fails-under=short-lag"
	scope := suite.Must(Parse("test", text, nil, own...)).Scope
	p := scope.Protocol
	if p.Commit == nil || !p.NoPreVote || !p.Has("both") || p.Has("majority") {
		t.Errorf("the protocol is %+v", p)
	}
	settings := scope.BrokerSettings()
	want := []config.Entry{{Name: lag, Value: "5000"}, {Name: lag, Value: "7000"}}
	if !slices.Equal(settings[len(settings)-2:], want) {
		t.Errorf("the settings are %v, want them to end with %v", settings, want)
	}

	_, err := Parse("test", "variant bth", nil, own...)
	if err == nil || !strings.HasSuffix(err.Error(), "short-lag           a short lag\n  both") {
		t.Errorf("the error does not list the program's variants: %v", err)
	}
	if _, err := Parse("test", "variant both", nil); err == nil {
		t.Error("a variant outlives the call that has received it")
	}
}

func TestBasesAreAppliedFirstAndOnce(t *testing.T) {
	var applied []string
	variant := func(name, base string) protocols.Variant {
		note := func(*protocols.Protocol) { applied = append(applied, name) }
		return protocols.Variant{Name: name, Base: base, Apply: note}
	}
	known := []protocols.Variant{variant("base", ""), variant("a", "base"), variant("b", "base"),
		variant("c", "")}
	for names, want := range map[string]string{"a+b": "base a b", "c+b": "base c b"} {
		applied = nil
		suite.Must(findProtocol(names, known))
		if got := strings.Join(applied, " "); got != want {
			t.Errorf("%s applies %q, want %q", names, got, want)
		}
	}
}
