package pipeline

import (
	"context"
	"encoding/json"
	"fmt"
	"maps"
	"os"
	"regexp"
	"strings"
	"testing"
	"time"

	"odradek/connect"
	"odradek/connect/internal/convert"
	"odradek/connect/internal/transform"
)

func TestJavaTranscript(t *testing.T) {
	for _, name := range []string{"java.txt", "java-2.7.txt"} {
		t.Run(name, func(t *testing.T) { checkTranscript(t, "testdata/"+name) })
	}
}

func checkTranscript(t *testing.T, path string) {
	text, err := os.ReadFile(path)
	if err != nil {
		t.Fatal(err)
	}
	lines, inputs, use := strings.Split(string(text), "\n"), map[string]string{}, ""
	for i, line := range lines {
		switch verb, rest, _ := strings.Cut(line, " "); verb {
		case "let":
			name, input, _ := strings.Cut(rest, " ")
			inputs[name] = input
		case "use":
			use = rest
		case "in":
			want, differs := strings.CutPrefix(lines[i+2], "ours ")
			if !differs {
				want = strings.TrimPrefix(lines[i+1], "java ")
			}
			input := rest
			if name, argument, _ := strings.Cut(rest, " "); inputs[name] != "" {
				input = strings.ReplaceAll(inputs[name], "@", argument)
			}
			got := replay(t, use, input)
			if sortMembers(got) != sortMembers(want) {
				t.Errorf("line %d: %s: %s\n got %s\nwant %s", i+1, use, rest, got, want)
			}
		}
	}
}

// sortMembers normalizes a schemaless object, which Java writes in hash order.
func sortMembers(result string) string {
	parts := strings.Split(result, " | ")
	for i, part := range parts {
		var members map[string]json.RawMessage
		if json.Unmarshal([]byte(part), &members) == nil && members["schema"] == nil {
			parts[i] = fmt.Sprintf("%s", members)
		}
	}
	return strings.Join(parts, " | ")
}

func transcriptConfig(use, input string) map[string]string {
	values := pairs("topics=t; key.converter=String; value.converter.replace.null.with.default=false")
	values["value.converter.schemas.enable"] = fmt.Sprint(strings.Contains(input, `"payload"`))
	class, settings, _ := strings.Cut(use, "; ")
	if strings.Contains(class, "Logical") {
		values["key.converter"] = "Json"
	}
	prefix := "value.converter."
	if predicate, ok := strings.CutPrefix(class, "predicates."); ok {
		prefix = "predicates.p."
		maps.Copy(values, pairs("transforms=t; transforms.t.type=Filter; transforms.t.predicate=p; "+
			"predicates=p; predicates.p.type="+predicate))
	} else if !strings.HasSuffix(class, "Converter") {
		prefix = "transforms.t."
		maps.Copy(values, pairs("transforms=t; transforms.t.type="+class))
	}
	// These select Java's defaults.
	values["value.converter.ignore.unknown.fields"] = "true"
	for _, c := range transform.Classes {
		_, declared := declaration(c.Settings, "replace.null.with.default")
		if declared && simpleName(c.Name) == simpleName(class) {
			values[prefix+"replace.null.with.default"] = "true"
		}
	}
	if strings.HasPrefix(class, "MaskField") {
		values[prefix+"optional.fields"] = pairs(settings)["fields"]
	}
	for name, value := range pairs(settings) {
		values[prefix+name] = value
	}
	return values
}

// replay passes a record through a pipeline and returns the result. It does so twice, to check that
// the pipeline's caches do not change the result.
func replay(t *testing.T, use, input string) string {
	spec, err := Parse(testSink, transcriptConfig(use, input), nil)
	if err != nil {
		return "error"
	}
	origin := connect.Origin{TopicPartition: connect.TopicPartition{Topic: "db.orders", Partition: 3},
		Offset: 17, Time: time.UnixMilli(1700000000123), Key: []byte("k"),
		Headers: []connect.Header{{Key: "h", Value: []byte("1")}}}
	if input != "nil" {
		origin.Value = []byte(input)
	}
	if strings.Contains(use, "Logical") {
		origin.Key = []byte(`{"schema":{"type":"struct","fields":[{"type":"int32","field":"k"}]},` +
			`"payload":{"k":1}}`)
	}
	in, out := spec.New(), spec.New()
	if out.steps = nil; use == "StringConverter" {
		out.value = spec.New().key
	}
	first := roundTrip(in, out, origin)
	if second := roundTrip(in, out, origin); second != first {
		t.Errorf("%s: first %s, then %s", use, first, second)
	}
	if v, err := in.value.local.Decode(origin.Value); err == nil {
		before := string(convert.AppendText(nil, v))
		_, _ = in.transform(t.Context(), &connect.Record{Key: v, Value: v}, &origin)
		if after := string(convert.AppendText(nil, v)); after != before {
			t.Errorf("%s changed its input from %s to %s", use, before, after)
		}
	}
	return first
}

func roundTrip(in, out *Pipeline, origin connect.Origin) string {
	r := connect.SinkRecord{Origin: origin}
	if keep, err := in.Decode(context.Background(), &r); err != nil {
		return "error"
	} else if !keep {
		return "dropped"
	}
	key, value, _, err := out.Encode(context.Background(), &r.Record)
	if err != nil {
		return "error"
	}
	text := func(b []byte) string {
		if b == nil {
			return "nil"
		}
		return string(b)
	}
	parts := []string{r.Topic, text(key), text(value)}
	for _, h := range r.Headers {
		parts = append(parts, h.Key+"="+text(h.Value))
	}
	if len(in.steps) > 0 && strings.HasSuffix(in.steps[0].class, "EventRouter") {
		var partition any = "null"
		if r.HasPartition {
			partition = r.Partition
		}
		parts = append(parts, fmt.Sprintf("partition %v at %d", partition, r.Time.UnixMilli()))
	}
	return strings.Join(parts, " | ")
}

// FuzzTransforms checks that no configuration or record causes a panic or fails replay's checks.
func FuzzTransforms(f *testing.F) {
	text, err := os.ReadFile("testdata/java.txt")
	if err != nil {
		f.Fatal(err)
	}
	inputs := regexp.MustCompile(`(?m)^let \w+ (.*)`).FindAllStringSubmatch(string(text), -1)
	for _, use := range regexp.MustCompile(`(?m)^use (.*)`).FindAllStringSubmatch(string(text), -1) {
		for _, input := range inputs {
			f.Add(use[1], strings.ReplaceAll(input[1], "@", `"{\"a\":[{\"b\":1},null]}"`))
		}
	}
	f.Fuzz(func(t *testing.T, use, input string) { replay(t, use, input) })
}
