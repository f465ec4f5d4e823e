package httpsink

import (
	"context"
	"encoding/pem"
	"fmt"
	"io"
	"net/http"
	"net/http/httptest"
	"os"
	"slices"
	"strings"
	"testing"

	"pgregory.net/rapid"

	"odradek/connect"
	"odradek/connect/data"
	_ "odradek/dev/testkit/suite/fixedseed"
)

// openSink opens a sink that may reach only server. The text "URL" in settings is replaced by the
// server's URL.
func openSink(server *httptest.Server, settings string, edits ...func(*connect.Task)) (
	*sink, error,
) {
	values := map[string]string{"http.api.url": server.URL, "retry.backoff.ms": "0"}
	for setting := range strings.FieldsSeq(settings) {
		name, value, _ := strings.Cut(setting, "=")
		values[name] = strings.ReplaceAll(value, "URL", server.URL)
	}
	task, err := Sink().NewTask("test", values)
	if err != nil {
		return nil, err
	}
	task.Access, err = connect.NewAccess([]string{"."}, []string{server.Listener.Addr().String()})
	if err != nil {
		return nil, err
	}
	for _, edit := range edits {
		edit(task)
	}
	opened, err := open(context.Background(), task)
	if err != nil {
		return nil, err
	}
	s := opened.(*sink)
	return s, s.Resume(context.Background(), []connect.SinkOffset{{Offset: connect.NoOffset}})
}

func serve(t *testing.T, handler http.HandlerFunc) *httptest.Server {
	server := httptest.NewServer(handler)
	t.Cleanup(server.Close)
	return server
}

func records(key any, values ...any) (all []connect.SinkRecord) {
	for i, v := range values {
		r := connect.Record{Topic: "t", Key: data.Value{Data: key}, Value: data.Value{Data: v}}
		all = append(all, connect.SinkRecord{Record: r, Origin: connect.Origin{Offset: int64(i)}})
	}
	return all
}

func send(server *httptest.Server, settings string, key any, values ...any) error {
	s, err := openSink(server, settings)
	if err != nil {
		return err
	}
	defer s.Close()
	return s.Write(context.Background(), records(key, values...))
}

// checkError checks that err contains want, or is nil if want is empty. It also fails if err
// contains a secret.
func checkError(t rapid.TB, err error, want string) {
	t.Helper()
	text := fmt.Sprint(err)
	if (err == nil) != (want == "") || !strings.Contains(text, want) ||
		strings.Contains(text, "s3cr") {
		t.Fatalf("got the error %v, want %q", err, want)
	}
}

func TestRequests(t *testing.T) {
	var got string
	server := serve(t, func(_ http.ResponseWriter, r *http.Request) {
		body, _ := io.ReadAll(r.Body)
		got += fmt.Sprintf("%s %s %s%s;", r.Method, r.RequestURI, r.Header.Get("Authorization"), body)
	})
	for settings, want := range map[string]string{
		"batch.max.size=1":                                        `POST / a;POST / [ 1 ];`,
		"batch.max.bytes=6":                                       `POST / a;POST / [ 1 ];`,
		"batch.prefix=< batch.suffix=>":                           `POST / <a,[ 1 ]>;`,
		"request.body.format=json":                                `POST / ["a",[1]];`,
		"auth.type=bearer bearer.token=T":                         `POST / Bearer Ta,[ 1 ];`,
		"headers=A:b|authorization:k:1| request.method=put":       `PUT / k:1a,[ 1 ];`,
		"request.body.format=json batch.json.as.array=false":      "POST / \"a\"\n[1]\n;",
		"auth.type=basic connection.user=u connection.password=p": `POST / Basic dTpwa,[ 1 ];`,
		"http.api.url=URL/${topic}/${key} behavior.on.null.values=delete": `POST /t/k%2F%20%3F a,[ 1 ];` +
			`DELETE /t/k%2F%20%3F ;`,
		`regex.patterns=^~(\d) regex.replacements=${topic}:~$1x`:      `POST / t:a,t:[ 1x ];`,
		"batching.enabled=true behavior.on.error=log":                 "POST / a\n[ 1 ]\n;",
		"http.authorization.type=static http.headers.authorization=S": "POST / Sa;POST / S[ 1 ];",
		"http.read.timeout.ms=60000 request.content.type=text/csv":    "POST / a,[ 1 ];",
		"http.proxy.host=URL": "POST " + server.URL + "/ a,[ 1 ];",
	} {
		got = ""
		if err := send(server, "batch.max.size=9 "+settings, "k/ ?", "a", "[ 1 ]", nil); got != want {
			t.Errorf("%s: got %q, %v, want %q", settings, got, err, want)
		}
	}
	for _, key := range []any{nil, "", "..", "a/../b", strings.Repeat("k", 5000)} {
		checkError(t, send(server, "http.api.url=URL/${key}", key, "a"), "${key}")
	}
}

func TestFailures(t *testing.T) {
	other := serve(t, func(http.ResponseWriter, *http.Request) { t.Error("reached another host") })
	server := serve(t, func(w http.ResponseWriter, r *http.Request) {
		status := http.StatusOK
		if _, _ = fmt.Sscanf(r.URL.Path, "/%d", &status); status == 0 {
			panic(http.ErrAbortHandler)
		}
		w.Header().Set("Location", r.FormValue("to"))
		w.WriteHeader(status)
		fmt.Fprint(w, "bad input ", r.URL, r.Header)
	})
	for path, want := range map[string]string{
		"/400/s3cret-path?k=s3cr%2Bt": "bad input", "/401": "check auth.type", "/404": "check the URL",
		"/503": "after 10 retries", "/0/s3cret": "after 10 retries", "/307?to=/204": "",
		"/302?to=/204": "final URL", "/307?to=" + other.URL: "final URL",
	} {
		checkError(t, send(server, "headers=Key:s3cr3t http.api.url=URL"+path, nil, "a"), want)
	}
	for setting, want := range map[string]string{
		"http.api.url=" + other.URL: "--allow-host", "http.api.url=s3cret": "must be a URL",
		"http.api.url=http://${key}/": "must be a URL", "http.api.url=URL/${a:b}": "only variables",
		"headers=s3cret": "NAME:VALUE", "bearer.token=s3cret": "requires auth.type",
		"retry.on.status.codes=5xx": "400 to 599", "behavior.on.null.values=delete": "${key}",
		"https.ssl.truststore.location=" + t.TempDir() + "/ca.pem": "--allow-dir",
	} {
		checkError(t, send(server, setting, nil, "a"), want)
	}
}

func TestOAuthOverTLS(t *testing.T) {
	var got []string
	server := httptest.NewTLSServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		if id, secret, _ := r.BasicAuth(); id+secret == "mes3cret" && r.URL.Path == "/token" {
			fmt.Fprintf(w, `{"access_token": "t%d", "expires_in": "3600", "other": %q}`,
				len(got), r.Header.Get("Tenant")+r.FormValue("grant_type"))
		} else if got = append(got, r.Header.Get("Authorization")); len(got) == 2 {
			w.WriteHeader(http.StatusUnauthorized)
		}
	}))
	defer server.Close()
	t.Chdir(t.TempDir())
	authority := pem.EncodeToMemory(&pem.Block{Type: "CERTIFICATE", Bytes: server.Certificate().Raw})
	checkError(t, os.WriteFile("ca.pem", authority, 0o600), "")
	checkError(t, send(server, "https.ssl.truststore.type=PEM", nil, "a"), "truststore.location")
	settings := "auth.type=oauth2 oauth2.token.url=URL/token oauth2.client.id=me " +
		"https.ssl.truststore.location=ca.pem oauth2.client.secret=s3cret"
	checkError(t, send(server, settings, nil, "a", "b"), "")
	if !slices.Equal(got, []string{"Bearer t0", "Bearer t0", "Bearer t2"}) {
		t.Errorf("got %q", got)
	}
	checkError(t, send(server, settings+"-wrong", nil, "a"), "without an access token")
	settings += " oauth2.token.property=other oauth2.client.headers=Tenant:x oauth2.grant.type=y"
	if checkError(t, send(server, settings, nil, "a"), ""); got[len(got)-1] != "Bearer xy" {
		t.Errorf("got %q", got)
	}
}

func TestVariables(t *testing.T) {
	var got string
	s, err := openSink(serve(t, func(_ http.ResponseWriter, r *http.Request) {
		body, _ := io.ReadAll(r.Body)
		got += fmt.Sprintf("%s %s;", r.RequestURI, body)
	}), "http.api.url=URL/${a.b} batch.max.size=9 batch.key.pattern=${key} "+
		"regex.patterns=.*b=(.).* regex.replacements=$1${key}")
	checkError(t, err, "")
	value := data.Map{{Key: "a", Value: data.Map{{Key: "b", Value: "x/y"}}}}
	all := records("$1", value, value, value, "text")
	all[2].Key.Data = "k"
	checkError(t, s.Write(t.Context(), all), "${a.b}: the value has no such field")
	if want := "/x%2Fy x$1,x$1;/x%2Fy xk;"; got != want {
		t.Errorf("got %q, want %q", got, want)
	}
}

func FuzzURLTemplate(f *testing.F) {
	f.Add("/a/${key}?t=${topic}", "b/${topic}?#")
	f.Add("", "")
	f.Fuzz(func(t *testing.T, text, key string) {
		got, err := newTemplate(text, anyVariable).expand(&records(key, nil)[0].Record, escapeURL)
		for _, delimiter := range []string{"/", "?", "&", "#"} {
			if err == nil && strings.Count(got, delimiter) != strings.Count(text, delimiter) {
				t.Fatalf("the key changed the structure of %q to %q", text, got)
			}
		}
	})
}
