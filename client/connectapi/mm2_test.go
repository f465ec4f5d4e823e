package connectapi_test

import (
	"fmt"
	"strings"
	"testing"

	"odradek/client/connectapi"
)

const oneWay = "clusters=A,B A.bootstrap.servers=a:1 B.bootstrap.servers=b:1 A->B.enabled=true "

func properties(text string) map[string]string {
	values := map[string]string{}
	for pair := range strings.FieldsSeq(text) {
		key, value, _ := strings.Cut(pair, "=")
		values[key] = value
	}
	return values
}

func TestRecognize(t *testing.T) {
	for text, want := range map[string]bool{oneWay: true, oneWay + "connector.class=c": true,
		"A->B.enabled=true": true, "clusters=A,B connector.class=c": false, "group.id=g": false} {
		if connectapi.RecognizeMM2(properties(text)) != want {
			t.Errorf("%s: want %v", text, want)
		}
	}
}

func TestFlows(t *testing.T) {
	const quiet, forward = "emit.heartbeats.enabled=false ", "mm2-A-B-source mm2-A-B-checkpoint "
	for text, want := range map[string]string{
		"":                                forward + "mm2-A-B-heartbeat mm2-B-A-heartbeat-for-A-B []",
		quiet + "enabled=true":            forward + "[]",
		quiet + "B->A.enabled=TRUE":       forward + "mm2-B-A-source mm2-B-A-checkpoint []",
		quiet + "B.group.id=g":            "g-A-B-source g-A-B-checkpoint []",
		quiet + "a->B.topics=t x=1":       forward + "[a->B.topics x]",
		quiet + "A->B.x.enabled=true":     forward + "[A->B.x.enabled]",
		"A->B.enabled=false":              "no flow is enabled",
		"B->A.enabled=false#passive":      "mm2-A-B-heartbeat mm2-B-A-heartbeat-for-A-B []",
		"B->A.enabled=true":               "mm2-B-A-checkpoint mm2-B-A-heartbeat []",
		"A->B.enabled=false enabled=true": "mm2-A-B-heartbeat-for-B-A mm2-B-A-source",
		"B->A.enabled=yes":                "B->A.enabled must be true or false",
		"clusters=A,B,C":                  "C.bootstrap.servers is required",
		"clusters=A;B":                    "clusters must list",
	} {
		plan, err := connectapi.TranslateMM2(properties(oneWay + text))
		var got string
		for _, flow := range plan.Flows {
			for _, config := range flow.Connectors {
				got += config["name"] + " "
			}
		}
		if got += fmt.Sprint(plan.Unused, err); !strings.Contains(got, want) {
			t.Errorf("%s: got %s, want %s", text, got, want)
		}
	}
}

func TestPrecedence(t *testing.T) {
	for _, c := range [][3]string{
		{"topics=top A.topics=cluster", "topics", "top"},
		{"topics=top A->B.topics=flow B->A.topics=back", "topics", "flow"},
		{"sync.group.offsets.enabled=true", "sync.group.offsets.enabled", ""},
		{"topics.blacklist=old", "topics.blacklist", "old"},
		{"A->B.topics.blacklist=old topics.exclude=new", "topics.blacklist", ""},
		{"source.cluster.alias=", "source.cluster.alias", ""},
		{"A.alias=east source.cluster.alias=top", "source.cluster.alias", "east"},
		{"consumer.auto.offset.reset=latest", "consumer.auto.offset.reset", ""},
		{"A.consumer.auto.offset.reset=latest", "source.consumer.auto.offset.reset", "latest"},
		{"ssl.x=top B.ssl.x=b", "source.consumer.ssl.x", "top"},
		{"ssl.x=top A.ssl.x=a A->B.source.cluster.ssl.x=flow", "source.consumer.ssl.x", "a"},
		{"ssl.x=top B.ssl.x=b B.producer.ssl.x=producer", "ssl.x", "producer"},
		{"B.producer.compression.type=lz4", "producer.override.compression.type", "lz4"},
		{"producer.override.max.request.size=9", "producer.override.max.request.size", "9"},
		{"offset.storage.topic=top B.offset.storage.topic=b", "mirrormaker.offsets.topics", "top"},
	} {
		plan, err := connectapi.TranslateMM2(properties(oneWay + c[0]))
		if err != nil {
			t.Fatal(err)
		}
		if got := plan.Flows[0].Connectors[0][c[1]] + plan.Flows[0].Client[c[1]]; got != c[2] {
			t.Errorf("%s: %s is %q, want %q", c[0], c[1], got, c[2])
		}
	}
}

func FuzzTranslate(f *testing.F) {
	f.Add(oneWay)
	f.Fuzz(func(t *testing.T, text string) {
		plan, _ := connectapi.TranslateMM2(properties(text))
		for _, flow := range plan.Flows {
			if flow.Client["bootstrap.servers"] == "" || flow.Source == flow.Target {
				t.Errorf("unusable flow %v", flow)
			}
		}
	})
}
