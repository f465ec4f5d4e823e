package client_test

import (
	"errors"
	"fmt"
	"net/http"
	"net/http/httptest"
	"strings"
	"testing"

	"github.com/google/go-cmp/cmp"

	"odradek/schema"
	"odradek/schema/client"
)

// instance starts a server with one response, and records the requests.
func instance(t *testing.T, requests *[]string, status int, body string) string {
	server := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		*requests = append(*requests, fmt.Sprint(status, " ", r.Method, " ", r.RequestURI))
		w.Header().Set("Location", "/elsewhere")
		w.WriteHeader(status)
		fmt.Fprint(w, body)
	}))
	t.Cleanup(server.Close)
	return server.URL
}

func mustNew(t *testing.T, urls ...string) *client.Client {
	c, err := client.New(client.Config{URLs: strings.Join(urls, ", ")})
	if err != nil {
		t.Fatal(err)
	}
	return c
}

func TestOnlyARegistryJudgesASchema(t *testing.T) {
	for _, c := range []struct {
		status int
		body   string
		want   error
	}{
		{404, `{"error_code":40401,"message":"no subject"}`, schema.ErrNotFound},
		{409, `{"error_code":409,"message":"incompatible"}`, schema.ErrRejected},
		{422, `{"error_code":42201,"message":"invalid"}`, schema.ErrRejected},
		{401, ``, schema.ErrDenied},
		{403, `{"error_code":40301,"message":"no ACL"}`, schema.ErrDenied},
		{404, `<html>no backend</html>`, schema.ErrUnavailable},
		{404, `{"error_code":404,"message":"no route"}`, schema.ErrUnavailable},
		{400, `Client sent an HTTP request to an HTTPS server.`, schema.ErrUnavailable},
		{302, ``, schema.ErrUnavailable},
		{429, `{"error_code":42901}`, schema.ErrUnavailable},
		{500, `{"error_code":50002}`, schema.ErrUnavailable},
		{200, `<html>sign in</html>`, schema.ErrUnavailable},
		{200, `{}`, schema.ErrUnavailable},
	} {
		client := mustNew(t, instance(t, new([]string), c.status, c.body))
		_, lookup := client.ByID(t.Context(), "", 1)
		_, register := client.Register(t.Context(), "s", schema.Definition{Text: `"int"`}, false)
		if !errors.Is(lookup, c.want) || !errors.Is(register, c.want) {
			t.Errorf("%d %s: got %v and %v, want %v", c.status, c.body, lookup, register, c.want)
		}
	}
}

func TestFailoverKeepsTheInstanceThatResponded(t *testing.T) {
	var requests []string
	client := mustNew(t, instance(t, &requests, 503, "")+"/contexts/.test",
		instance(t, &requests, 200, `{"schema":"\"int\""}`)+"/contexts/.test")
	for _, subject := range []string{"a/b c", ".."} {
		if _, err := client.ByVersion(t.Context(), subject, 2); err != nil {
			t.Fatal(err)
		}
	}
	want := []string{
		"503 GET /contexts/.test/subjects/a%2Fb%20c/versions/2?deleted=true",
		"200 GET /contexts/.test/subjects/a%2Fb%20c/versions/2?deleted=true",
		"200 GET /contexts/.test/subjects/%2E%2E/versions/2?deleted=true",
	}
	if diff := cmp.Diff(want, requests); diff != "" {
		t.Errorf("requests (-want +got):\n%s", diff)
	}
}

func TestErrorsOmitThePassword(t *testing.T) {
	url := strings.Replace(instance(t, new([]string), 500, ""), "//", "//ann:hunter2@", 1)
	_, requestErr := mustNew(t, url).ByID(t.Context(), "", 1)
	_, parseErr := client.New(client.Config{URLs: url + ":x"})
	for _, err := range []error{requestErr, parseErr} {
		if err == nil || strings.Contains(err.Error(), "hunter2") {
			t.Errorf("got %v", err)
		}
	}
}
