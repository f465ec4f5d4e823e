package config_test

import (
	"os"
	"slices"
	"strconv"
	"strings"
	"testing"

	"odradek/core/metadata/config"
)

func TestTablesAreOrdered(t *testing.T) {
	byName := func(a, b config.Definition) int { return strings.Compare(a.Name, b.Name) }
	if !slices.IsSortedFunc(config.Topics(), byName) {
		t.Error("topic settings are not in the order of their names")
	}
	if !slices.IsSortedFunc(config.Groups(), byName) {
		t.Error("group settings are not in the order of their names")
	}
	if !slices.IsSortedFunc(config.Brokers(), byName) {
		t.Error("node settings are not in the order of their names")
	}
}

// TestDefinitionsAreValid checks that every setting has a valid canonical default, can be looked
// up, has existing synonyms and is documented.
func TestDefinitionsAreValid(t *testing.T) {
	check := func(d config.Definition) {
		if d.Unset {
			if d.Default != "" {
				t.Errorf("%s has a default and is unset", d.Name)
			}
		} else if canonical, err := d.Canonical(d.Default); err != nil || canonical != d.Default {
			t.Errorf("%s: default %q: %q, %v", d.Name, d.Default, canonical, err)
		}
		if !strings.HasSuffix(d.Doc, ".") {
			t.Errorf("%s: its explanation is no sentence: %q", d.Name, d.Doc)
		}
		if d.Type == config.Int && !d.IsChecked() && !strings.Contains(d.Doc, "-1") && !d.Unset {
			t.Errorf("%s: nothing bounds it", d.Name)
		}
		for _, synonym := range d.Synonyms {
			if _, ok := config.Broker(synonym.Name); !ok {
				t.Errorf("%s: there is no %s", d.Name, synonym.Name)
			}
		}
		if d.Inert && !strings.Contains(d.Doc, "no effect") {
			t.Errorf("%s has no effect and does not say so", d.Name)
		}
	}
	for _, d := range config.Topics() {
		check(d)
		if found, ok := config.Topic(d.Name); !ok || found.Name != d.Name {
			t.Errorf("topic setting %s is not found", d.Name)
		}
	}
	for _, d := range config.Groups() {
		check(d)
		if found, ok := config.Group(d.Name); !ok || found.Name != d.Name {
			t.Errorf("group setting %s is not found", d.Name)
		}
		if len(d.Synonyms) == 0 {
			continue
		}
		follows, _ := config.Broker(d.Synonyms[0].Name)
		if follows.Default != d.Default || follows.Type != d.Type {
			t.Errorf("%s and %s have other defaults", d.Name, follows.Name)
		}
	}
	for _, d := range config.Brokers() {
		check(d)
		if found, ok := config.Broker(d.Name); !ok || found.Name != d.Name {
			t.Errorf("node setting %s is not found", d.Name)
		}
	}
	if _, ok := config.Topic("retention"); ok {
		t.Error("there is no topic setting called retention")
	}
}

// TestTopicValuesAgainstKafka validates each recorded value and compares the result with Kafka's.
func TestTopicValuesAgainstKafka(t *testing.T) {
	raw, err := os.ReadFile("testdata/topic-values.txt")
	if err != nil {
		t.Fatal(err)
	}
	var definition *config.Definition
	compared := 0
	for line := range strings.Lines(string(raw)) {
		line = strings.TrimSuffix(line, "\n")
		switch {
		case strings.HasPrefix(line, "#"):
			continue
		case !strings.HasPrefix(line, "  "):
			var ok bool
			if definition, ok = config.Topic(line); !ok {
				t.Fatalf("there is no setting %s", line)
			}
			continue
		}
		quoted, err := strconv.QuotedPrefix(line[2:])
		if err != nil {
			t.Fatal(err)
		}
		value, _ := strconv.Unquote(quoted)
		want := strings.TrimPrefix(line[2+len(quoted):], " ")
		if isKnownDifference(definition.Name, value, want) {
			continue
		}
		compared++
		_, err = definition.Canonical(value)
		if strings.HasPrefix(want, "ok") {
			if err != nil {
				t.Errorf("%s=%q: %v, and Kafka takes it", definition.Name, value, err)
			}
		} else if err == nil || "40 "+err.Error() != want {
			t.Errorf("%s=%q:\n got %v\nwant %s", definition.Name, value, err, want)
		}
	}
	if compared < 1000 {
		t.Errorf("only %d values were compared", compared)
	}
}

// isKnownDifference reports whether Odradek deliberately differs from Kafka's recorded result,
// want. There are two differences: the controller, not the setting's definition, rejects remote
// storage, and error messages show a double above 2^63 without an exponent.
func isKnownDifference(name, value, want string) bool {
	return name == config.RemoteStorageEnable && strings.Contains(want, "Tiered Storage") ||
		name == config.MinCleanableDirtyRatio && strings.Contains(want, "Value must be no more") &&
			strings.ContainsAny(strings.Fields(want)[3], "E")
}

// TestListsAreDeduplicated compares canonical lists with those of Kafka 4.3.
func TestListsAreDeduplicated(t *testing.T) {
	const rejected = "refused"
	for _, c := range []struct{ setting, value, want string }{
		{"log.cleanup.policy", "compact,compact", "compact"},
		{"log.cleanup.policy", " delete ,compact\t, delete", "delete,compact"},
		{"log.cleanup.policy", "", ""},
		{"log.cleanup.policy", ",", rejected},
		{"log.cleanup.policy", "compact,,compact", rejected},
		{"log.cleanup.policy", "compact,", rejected},
		{config.Listeners, "PLAINTEXT://:1, PLAINTEXT://:1", "PLAINTEXT://:1"},
		{config.LogDirs, "/a,/a", "/a"},
		{config.ConsumerAssignors, "range,range,uniform", "range,uniform"},
	} {
		definition, _ := config.Broker(c.setting)
		got, err := definition.Canonical(c.value)
		if err != nil {
			got = rejected
		}
		if got != c.want {
			t.Errorf("%s=%q is %q (%v), want %q", c.setting, c.value, got, err, c.want)
		}
	}
	throttled, _ := config.Topic(config.LeaderThrottledReplicas)
	if got, err := throttled.Canonical("0:1, 0:1,,1:1"); got != "0:1,0:1,,1:1" || err != nil {
		t.Errorf("throttled replicas are kept as they are written, not %q, %v", got, err)
	}
}
