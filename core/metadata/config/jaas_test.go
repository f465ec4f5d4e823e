package config

import (
	"errors"
	"os"
	"reflect"
	"slices"
	"strings"
	"testing"
)

const plainListener = `listeners=OUT://:1
listener.security.protocol.map=OUT:SASL_PLAINTEXT
sasl.enabled.mechanisms=PLAIN`

// plainUsers lists the users of listener OUT as name=password.
func plainUsers(file JAASFile, flags ...Entry) (string, error) {
	static, _, err := Load(Sources{File: plainListener, JAAS: file, Flags: flags})
	if err != nil {
		return "nobody", err
	}
	node, _ := StaticLayers(static).Node()
	var users []string
	for user, password := range node.Listeners[0].SASL.Passwords {
		users = append(users, user+"="+password)
	}
	slices.Sort(users)
	return strings.Join(users, " "), nil
}

type jaasCase struct{ kind, text, want string }

func jaasCases(t testing.TB) (cases []jaasCase) {
	data, err := os.ReadFile("testdata/jaas.txt")
	if err != nil {
		t.Fatal(err)
	}
	expand := strings.NewReplacer("PLM", plainModule, "SLM", scramModule, "¶", "\n")
	for line := range strings.Lines(string(data)) {
		fields := strings.Split(strings.TrimSpace(line), " => ")
		if kind, text, _ := strings.Cut(fields[0], " "); kind != "#" {
			cases = append(cases, jaasCase{kind, expand.Replace(text), fields[len(fields)-1]})
		}
	}
	return cases
}

func TestJAASParsingMatchesKafka(t *testing.T) {
	properties := map[string]string{"p": "v", "empty": "", "nested": "${p}"}
	for _, c := range jaasCases(t) {
		got, err := plainUsers(JAASFile{Text: c.text, Properties: properties})
		if c.kind == "value" {
			got, err = plainUsers(JAASFile{Properties: properties},
				Entry{MechanismSetting("OUT", MechanismPlain, SASLJAAS), c.text})
		}
		if got != c.want {
			t.Errorf("%s\ngot %s (%v), want %s", c.text, got, err, c.want)
		}
	}
}

func TestJAASPrecedence(t *testing.T) {
	const section = `KafkaServer { PlainLoginModule required user_file="1"; };`
	own := MechanismSetting("OUT", MechanismPlain, SASLJAAS)
	for _, c := range []struct {
		file                  JAASFile
		setting, option, want string
	}{
		{JAASFile{Text: "out." + section}, own, "user_setting", "setting=2"},
		{JAASFile{Text: "{"}, own, "user_setting", "setting=2"},
		{JAASFile{Text: "out." + section}, SASLJAAS, "user_setting", "file=1"},
		{JAASFile{Text: "other." + section}, SASLJAAS, "user_setting", "setting=2"},
		{JAASFile{Text: section}, SASLJAAS, "username", "file=1"},
		{JAASFile{Text: section}, SASLJAAS, "user_setting", "different PLAIN users"},
		{JAASFile{Text: "\n{"}, SASLJAAS, "user_setting", "line 2"},
		{JAASFile{Err: errors.New("missing")}, SASLJAAS, "user_setting", "setting=2"},
	} {
		got, err := plainUsers(c.file, Entry{c.setting, "PlainLoginModule required " + c.option + "=2;"})
		if got != c.want && (err == nil || !strings.Contains(err.Error(), c.want)) {
			t.Errorf("%+v: got %s, %v", c, got, err)
		}
	}
}

// FuzzJAAS checks that a section survives printing and reparsing, and that text in a comment or a
// property is never parsed as syntax.
func FuzzJAAS(f *testing.F) {
	for _, c := range jaasCases(f) {
		f.Add(c.text)
	}
	f.Fuzz(func(t *testing.T, text string) {
		_, _ = JAASFile{Text: text}.serverSections() // must not panic
		sections, _ := parseJAASFile(text)
		for _, section := range sections {
			printed, _ := JAASSection(text, section.name)
			again, err := parseJAASValue(printed)
			if err != nil || !reflect.DeepEqual(again, section.modules) {
				t.Errorf("%q is read as %q (%v), want %q", printed, again, err, section.modules)
			}
		}
		file := JAASFile{Properties: map[string]string{"p": text},
			Text: `KafkaServer { PlainLoginModule required user_a="x${p}"//` + splitLines(text)[0] + "\n;};"}
		if got, err := plainUsers(file); got != "a=x"+text {
			t.Errorf("got %q, %v", got, err)
		}
	})
}
