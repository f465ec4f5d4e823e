package schema

import (
	"errors"
	"fmt"
	"strings"
	"testing"

	"github.com/google/go-cmp/cmp"
)

// refs returns references to version 1 of the subjects, each named after its subject.
func refs(subjects ...string) (references []Reference) {
	for _, subject := range subjects {
		_, name := SplitSubject(subject)
		references = append(references, Reference{name, subject, 1})
	}
	return references
}

func resolve(subject string, root []Reference, stored map[string]Definition) (Source, error) {
	return Resolve(subject, Definition{References: root}, func(s string, _ int) (Definition, error) {
		if d, ok := stored[s]; ok {
			return d, nil
		}
		return Definition{}, ErrNotFound
	})
}

func TestResolveOrdersImportsAndKeepsContexts(t *testing.T) {
	source, err := resolve(":.test:root", refs("left", ":.:right"), map[string]Definition{
		":.test:left": {Text: "left", References: refs("base")},
		":.test:base": {Text: "base in test"},
		"right":       {Text: "right", References: refs("base", "other")},
		"base":        {Text: "base"},
		"other":       {Text: "other"},
	})
	want := []Import{{"base", "base in test"}, {"left", "left"},
		{"other", "other"}, {"right", "right"}}
	if diff := cmp.Diff(want, source.Imports); err != nil || diff != "" {
		t.Errorf("error %v, imports (-want +got):\n%s", err, diff)
	}
}

func TestResolveRejects(t *testing.T) {
	stored := map[string]Definition{
		"ping":  {References: refs("pong")},
		"pong":  {References: refs("ping")},
		"proto": {Type: Protobuf},
		"large": {Text: strings.Repeat(" ", ImportBytesMax+1)},
	}
	var many []Reference
	for i := range ImportsMax + 1 {
		stored[fmt.Sprint("chain", i)] = Definition{References: refs(fmt.Sprint("chain", i+1))}
		stored[fmt.Sprint("leaf", i)] = Definition{}
		many = append(many, refs(fmt.Sprint("leaf", i))...)
	}
	for _, c := range []struct {
		root  []Reference
		class error
		text  string
	}{
		{refs("ping"), ErrReference, "refers to itself"},
		{refs("proto"), ErrReference, "its type is PROTOBUF, not AVRO"},
		{refs("large"), ErrReference, "exceed"},
		{refs("chain0"), ErrReference, "references in all"},
		{many, ErrReference, "references in all"},
		{refs("absent"), ErrNotFound, `subject "absent", version 1`},
	} {
		_, err := resolve("root", c.root, stored)
		if !errors.Is(err, c.class) || !strings.Contains(err.Error(), c.text) {
			t.Errorf("%s: got %v, want %q", c.root[0].Subject, err, c.text)
		}
	}
}

func TestSplitSubject(t *testing.T) {
	for subject, want := range map[string][2]string{
		"orders":      {".", "orders"},
		":orders":     {".", ":orders"},
		":.:orders":   {".", "orders"},
		":.test:a:b":  {".test", "a:b"},
		":.test:":     {".test", ""},
		":.test":      {".test", ""},
		"a:.test:b.c": {".", "a:.test:b.c"},
	} {
		if context, name := SplitSubject(subject); [2]string{context, name} != want {
			t.Errorf("SplitSubject(%q) = %q, %q; want %q", subject, context, name, want)
		}
	}
}
