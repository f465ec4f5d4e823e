package worker_test

import (
	"context"
	"errors"
	"fmt"
	"strings"
	"sync"
	"testing"

	"odradek/client/connectapi"
	"odradek/connect"
	"odradek/dev/testkit/suite"
)

// carelessPlugin returns a plugin that quotes its secrets in errors. A task whose step setting is
// "edited" sends its settings, including the secrets, to opened.
func carelessPlugin(opened chan<- string) connect.Plugin {
	describe := func(c connect.Config) string {
		return c.String("step") + " " + c.String("pin") + " " + c.String("url")
	}
	return connect.Plugin{Name: "careless",
		Settings: []connect.Setting{{Name: "pin", Type: connect.Password}, {Name: "url"}, {Name: "step"}},
		Validate: func(c connect.Config) error {
			if c.String("step") == "invalid" {
				return errors.New(describe(c))
			}
			return nil
		},
		OpenSource: func(_ context.Context, task *connect.Task) (connect.Source, error) {
			if task.Config.String("step") == "edited" {
				select {
				case opened <- describe(task.Config):
				default:
				}
			}
			return nil, errors.New("denied: " + describe(task.Config))
		}}
}

func TestSecretsAreKeptButNeverReturned(t *testing.T) {
	t.Parallel()
	opened := make(chan string, 1)
	other := carelessPlugin(nil)
	other.Name, other.Settings[0].Type = "other", connect.String
	f := startWorker(t, carelessPlugin(opened), other)
	expect := func(request, part string) string {
		t.Helper()
		got := f.await(request, func(got string) bool { return strings.Contains(got, part) })
		if !strings.Contains(got, part) || strings.Contains(got, "SECRET") {
			t.Fatalf("%s\ngot %s\nwant %s and no secret", request, got, part)
		}
		return got
	}
	const (
		target   = "x://u:SECRET2@h/?sig=SECRET3"
		config   = `{"connector.class":"careless","pin":"SECRET1","url":"` + target + `","step":"first"}`
		put      = "PUT /connectors/c/config "
		validate = "PUT /connector-plugins/careless/config/validate "
	)
	expect(put+strings.Replace(config, "first", "invalid", 1), "400 ")
	expect(validate+strings.Replace(config, "first", "invalid", 1), "invalid [hidden]")
	expect(validate+strings.Replace(config, "pin", "pim", 1), "did you mean pin?")
	expect(put+config, "201 ")
	for _, path := range []string{"/c", "/c/tasks", "?expand=info"} {
		expect("GET /connectors"+path, "x://u:[hidden]@h/?sig=[hidden]")
	}
	for _, path := range []string{"/c/status", "/c/tasks/0/status", "?expand=status"} {
		expect("GET /connectors"+path, "denied")
	}

	expect(`PATCH /connectors/c/config {"step":"patched"}`, "200 ")
	expect(`PATCH /connectors/c/config {"connector.class":"other"}`, "pin: the value contains")
	masked := strings.TrimPrefix(expect("GET /connectors/c/config", "patched"), "200 ")
	expect(validate+masked, `"error_count":0`)
	expect(put+strings.Replace(masked, "@h/", "@elsewhere/", 1), "url: the value contains [hidden]")
	expect("PUT /connectors/d/config "+strings.Replace(masked, `"c"`, `"d"`, 1), "2 error(s)")
	expect(put+strings.Replace(masked, "patched", "edited", 1), "200 ")
	if got, want := <-opened, "edited SECRET1 "+target; got != want {
		t.Errorf("the task received %q, want %q", got, want)
	}
}

func TestSaltsAreKeptButNeverReturned(t *testing.T) {
	t.Parallel()
	const prefix = "hash.MD5.with.salt."
	var mutex sync.Mutex
	var salts string // as last validated
	f := startWorker(t, connect.Plugin{Name: "hashing",
		Settings: []connect.Setting{{Name: "hash.", Prefix: true}},
		Validate: func(c connect.Config) error {
			mutex.Lock()
			defer mutex.Unlock()
			salts = fmt.Sprint(c.Prefixed(prefix))
			if c.String(prefix+"SECRET1") == "invalid" {
				return &connect.SettingError{Name: prefix + "SECRET1", Message: "fix " + prefix + "SECRET1"}
			}
			return nil
		},
		OpenSource: func(_ context.Context, task *connect.Task) (connect.Source, error) {
			return nil, connect.Halt(fmt.Errorf("denied %s in %v", prefix+"SECRET1", task.Config))
		}})
	expect := func(request, part string) string {
		t.Helper()
		got := f.await(request, func(got string) bool { return strings.Contains(got, part) })
		if !strings.Contains(got, part) || strings.Contains(got, "SECRET") {
			t.Fatalf("%s\ngot %s\nwant %s and no secret", request, got, part)
		}
		return got
	}
	expectStored := func(want string) {
		t.Helper()
		expect(`PATCH /connectors/c/config {}`, "200 ")
		mutex.Lock()
		defer mutex.Unlock()
		if salts != want {
			t.Fatalf("the connector has %s, want %s", salts, want)
		}
	}
	const (
		rules    = `"` + prefix + `SECRET1":"a","` + prefix + `SECRET2":"b"`
		config   = `{"connector.class":"hashing",` + rules + `}`
		put      = "PUT /connectors/c/config "
		patch    = "PATCH /connectors/c/config "
		validate = "PUT /connector-plugins/hashing/config/validate "
	)
	expect(put+strings.Replace(config, `"a"`, `"invalid"`, 1), prefix+"[hidden]: fix")
	expect(put+strings.Replace(config, `"a"`, `["a"]`, 1), "is an array")
	expect(validate+strings.Replace(config, `"a"`, `"invalid"`, 1), `"error_count":1`)
	expect(validate+strings.Replace(config, "hash.", "hush.", 1), "unsupported setting")
	expect(put+config, "201 ")
	for _, path := range []string{"/c", "/c/tasks", "?expand=info"} {
		expect("GET /connectors"+path, prefix+"[hidden]")
	}
	expect("GET /connectors/c/status", "denied")
	expect("PUT /connectors/c/stop", "204") // from here on, only requests validate the config

	masked := strings.TrimPrefix(expect("GET /connectors/c/config", "200 "), "200 ")
	expect(validate+masked, `"error_count":0`)
	expect("PUT /connectors/d/config "+strings.Replace(masked, `"c"`, `"d"`, 1), "2 error(s)")
	expect(put+strings.Replace(masked, `"b"`, `"b,c"`, 1), "200 ")
	expectStored("map[SECRET1:a SECRET2:b,c]")
	expect(patch+`{"`+prefix+`SECRET1":null}`, "200 ")
	expect(put+masked, "stands for no stored setting")
	expect(patch+`{"`+prefix+`[hidden]":"d"}`, "200 ")
	expectStored("map[SECRET2:d]")
}

func TestNamesStayText(t *testing.T) {
	t.Parallel()
	client := connectapi.Client{URL: startWorker(t, carelessPlugin(nil)).url}
	for _, name := range []string{"a/config", "..", "50% ?#é"} {
		suite.NoError(t, client.Create(t.Context(), connectapi.CreateRequest{Name: name,
			InitialState: connectapi.Stopped, Config: connectapi.Config{"connector.class": "careless"}}))
		if status, err := client.Status(t.Context(), name); err != nil || status.Name != name {
			t.Errorf("status of %q: %+v, %v", name, status, err)
		}
		suite.NoError(t, client.Delete(t.Context(), name))
	}
}
