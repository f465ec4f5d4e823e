package s3

import (
	"errors"
	"fmt"
	"net/http"
	"os"
	"strings"
	"sync/atomic"
	"testing"

	"odradek/connect"
)

func TestInvalidSettings(t *testing.T) {
	f := newFixture(t)
	for _, settings := range []string{
		"s3.bucket.name=a/b", "s3.region=a/b", "store.url=" + f.settings["store.url"] + "/bucket",
		"topics.dir=a/../b", "flush.size=0", "timezone=Nowhere", "format.class=AvroFormat",
		"path.format=YYYY", "s3.compression.type=gzip format.class=ParquetFormat",
		"path.format=../YYYY partitioner.class=TimeBasedPartitioner partition.duration.ms=1",
		"aws.secret.access.key=", "aws.access.key.id=a aws.credentials.file=b", "s3.sse.kms.key.id=k",
	} {
		name, _, _ := strings.Cut(settings, "=")
		if _, err := Sink().Configure(f.with(settings)); !strings.HasPrefix(fmt.Sprint(err), name+": ") {
			t.Errorf("%s: got %v", settings, err)
		}
	}
}

func TestEndpointMustBeAllowed(t *testing.T) {
	f := newFixture(t)
	task := f.task("store.url=" + f.serve(func(http.ResponseWriter, *http.Request) {
		t.Error("the server received a request")
	}))
	task.Access = f.task("").Access
	if _, err := open(t.Context(), task); !errors.Is(err, connect.ErrNotAllowed) {
		t.Errorf("got %v", err)
	}
}

func TestCredentials(t *testing.T) {
	f, dir := newFixture(t), t.TempDir()
	t.Chdir(dir)
	check(t, os.WriteFile("keys", []byte("[default]\r\naws_access_key_id = first\r\n"+
		"aws_secret_access_key = s\r\n[b]\naws_access_key_id=second\naws_secret_access_key=s"), 0o600))
	var authorization atomic.Value
	f.settings = f.with("aws.access.key.id= aws.secret.access.key= store.url=" +
		f.serve(func(w http.ResponseWriter, r *http.Request) {
			authorization.Store(r.Header.Get("Authorization"))
			w.WriteHeader(http.StatusNotFound)
		}))
	t.Setenv("AWS_SECRET_ACCESS_KEY", "s")
	t.Setenv("AWS_SESSION_TOKEN", "")
	for _, c := range []struct{ settings, environment, allowed, want string }{
		{"", "", dir, "environment lacks"},
		{"", "env", dir, "does not exist; create it"},
		{"", "env", dir, "Credential=env/"},
		{"aws.access.key.id=own aws.secret.access.key=s", "env", dir, "Credential=own/"},
		{"aws.credentials.file=keys", "env", dir, "Credential=first/"},
		{"aws.credentials.file=keys aws.profile=b", "env", dir, "Credential=second/"},
		{"aws.credentials.file=keys aws.profile=c", "env", dir, `profile "c" of keys lacks`},
		{"aws.credentials.file=keys", "env", t.TempDir(), "--allow-dir"},
	} {
		t.Setenv("AWS_ACCESS_KEY_ID", c.environment)
		authorization.Store("")
		_, err := open(t.Context(), f.task(c.settings, c.allowed))
		if got := fmt.Sprint(err, authorization.Load()); !strings.Contains(got, c.want) {
			t.Errorf("%+v: got %s", c, got)
		}
	}
}
