package connectapi

import (
	"fmt"
	"testing"
)

func TestARepeatedListMustNotRevealData(t *testing.T) {
	for _, c := range []struct {
		name, first, second string
		fails               bool
	}{
		{"column.exclude.list", "t.ssn", "t.email", true},
		{"column.exclude.list", "t.ssn", "", true},
		{"column.exclude.list", "t.ssn", "t.email, t.ssn", false},
		{"column.mask.with.3.chars", "t.ssn", "t.email", true},
		{"field.exclude.list", "ssn", "email", true},
		{"transforms.a.fields", "ssn", "email", true},
		{"transforms.a.exclude", "ssn", "email", true},
		{"transforms.b.fields", "ssn", "email", false},
		{"groups.exclude", "a", "b", false},
		{"topics", "a", "b", false},
	} {
		_, err := ParseProperties(
			fmt.Sprintf("%s=%s\n%[1]s=%[3]s\ntransforms.a.type=MaskField$Key", c.name, c.first, c.second))
		if (err != nil) != c.fails {
			t.Errorf("properties %v: %v", c, err)
		}
		const object = `{%q:%q,"n":1,%[1]q:%[3]q,"transforms.a.type":"MaskField$Key"}`
		err = Decode(fmt.Appendf(nil, object, c.name, c.first, c.second), &Config{})
		if (err != nil) != c.fails {
			t.Errorf("JSON %v: %v", c, err)
		}
	}
}
