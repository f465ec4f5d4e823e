package s3

import (
	"encoding/pem"
	"errors"
	"fmt"
	"net/http"
	"net/http/httptest"
	"os"
	"strings"
	"sync/atomic"
	"testing"

	"odradek/connect"
	"odradek/dev/testkit/suite"
	"odradek/netio/objectstore/s3client"
)

func TestInvalidSettings(t *testing.T) {
	f := newFixture(t)
	for _, settings := range []string{
		"s3.bucket.name=a/b", "s3.region=a/b", "store.url=" + f.settings["store.url"] + "/bucket",
		"topics.dir=a/../b", "flush.size=0", "timezone=Nowhere", "format.class=AvroFormat",
		"locale=de path.format=MMM partitioner.class=TimeBasedPartitioner partition.duration.ms=1",
		"partition.field.name= partitioner.class=FieldPartitioner", "behavior.on.null.values=write",
		"keys.format.class=AvroFormat store.kafka.keys=true", "file.delim=/", "s3.proxy.url=ftp://a",
		"s3.sse.customer.key=AAAA s3.ssea.name=AES256", tagPairs + "=a s3.object.tagging=true",
		providerClass + "=InstanceProfileCredentialsProvider aws.access.key.id= aws.secret.access.key=",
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
	suite.NoError(t, os.WriteFile("keys", []byte("[default]\r\naws_access_key_id = first\r\n"+
		"aws_secret_access_key = s\r\n[b]\naws_access_key_id=second\naws_secret_access_key=s"), 0o600))
	var authorization atomic.Value
	f.settings = f.with("aws.access.key.id= aws.secret.access.key= store.url=" +
		f.serve(func(w http.ResponseWriter, r *http.Request) {
			authorization.Store(r.Header.Get("Authorization"))
			w.WriteHeader(http.StatusNotFound)
		}))
	t.Setenv("AWS_SECRET_ACCESS_KEY", "s")
	t.Setenv("AWS_SESSION_TOKEN", "")
	t.Setenv(s3client.TokenVariable, "")
	t.Setenv("AWS_SHARED_CREDENTIALS_FILE", "keys")
	for _, c := range []struct{ settings, environment, allowed, want string }{
		{"", "", dir, "environment lacks"},
		{"", "env", dir, "does not exist; create it"},
		{"", "env", dir, "Credential=env/"},
		{"aws.access.key.id=own aws.secret.access.key=s", "env", dir, "Credential=own/"},
		{"aws.credentials.file=keys", "env", dir, "Credential=first/"},
		{"aws.credentials.file=keys aws.profile=b", "env", dir, "Credential=second/"},
		{"aws.credentials.file=keys aws.profile=c", "env", dir, `profile "c" of keys lacks`},
		{providerClass + "=a.ProfileCredentialsProvider aws.profile=b", "", dir, "Credential=second/"},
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

func TestRoleAssumedWithWebIdentity(t *testing.T) {
	f := newFixture(t)
	t.Chdir(t.TempDir())
	suite.NoError(t, os.WriteFile("token", []byte("jwt\n"), 0o600))
	var got []string
	endpoint := f.serve(func(w http.ResponseWriter, r *http.Request) {
		_, key, _ := strings.Cut(strings.Split(r.Header.Get("Authorization"), "/")[0], "=")
		got = append(got, key+r.FormValue("WebIdentityToken"))
		fmt.Fprintf(w, `<%[1]sResponse xmlns="https://sts.amazonaws.com/doc/2011-06-15/"><%[1]sResult>
			<Credentials><AccessKeyId>%[2]s</AccessKeyId><SecretAccessKey>s</SecretAccessKey>
			<Expiration>2100-01-01T00:00:00Z</Expiration></Credentials></%[1]sResult></%[1]sResponse>`,
			r.FormValue("Action"), r.FormValue("RoleArn"))
	})
	for name, value := range map[string]string{"AWS_ENDPOINT_URL_STS": endpoint,
		"AWS_ACCESS_KEY_ID": "", s3client.TokenVariable: "token", "AWS_ROLE_ARN": "pod"} {
		t.Setenv(name, value)
	}
	f.open("aws.access.key.id= aws.secret.access.key= sts.role.arn=writer store.url=" + endpoint)
	if fmt.Sprint(got) != "[jwt pod writer]" {
		t.Errorf("authenticated as %v", got)
	}
}

func TestPrivateAuthority(t *testing.T) {
	f := newFixture(t)
	server := httptest.NewTLSServer(f.backend)
	defer server.Close()
	t.Chdir(t.TempDir())
	authority := pem.EncodeToMemory(&pem.Block{Type: "CERTIFICATE", Bytes: server.Certificate().Raw})
	suite.NoError(t, os.WriteFile("ca.pem", authority, 0o600))
	f.settings["store.url"] = server.URL
	if _, err := open(t.Context(), f.task("")); !strings.Contains(fmt.Sprint(err), "private CA") {
		t.Errorf("got %v", err)
	}
	_, err := open(t.Context(), f.task("s3.ssl.truststore.location=ca.pem", "."))
	suite.NoError(t, err)
	t.Setenv("AWS_CA_BUNDLE", "ca.pem")
	suite.NoError(t, f.open("flush.size=1").consume(0, 1))
	f.expectEachOnce(1)
}

// The store in this test is its own proxy, and supports neither tags nor conditional writes.
func TestAttributesThroughAProxy(t *testing.T) {
	f := newFixture(t)
	var got string
	endpoint := f.serve(func(w http.ResponseWriter, r *http.Request) {
		h := r.Header.Get
		if h("Proxy-Authorization") != "Basic dTpw" ||
			strings.HasSuffix(r.URL.Path, ".json") && h("X-Amz-Server-Side-Encryption-Customer-Key") == "" {
			t.Errorf("%s %s has the headers %v", r.Method, r.URL, r.Header)
		}
		if optional := h("X-Amz-Tagging") + h("If-None-Match"); optional != "" {
			got += h("X-Amz-Acl") + " " + optional
			w.WriteHeader(http.StatusNotImplemented)
		} else {
			f.backend.ServeHTTP(w, r)
		}
	})
	suite.NoError(t, f.open("flush.size=2 s3.acl.canned=private s3.object.tagging=true "+
		tagPairs+"=a:b "+
		"s3.ssea.name=AES256 s3.sse.customer.key="+strings.Repeat("A", 43)+"= s3.proxy.user=u "+
		"s3.proxy.password=p s3.proxy.url="+endpoint+" store.url="+endpoint).consume(0, 2))
	if want := "private a=b&endOffset=1&recordCount=2&startOffset=0 *"; got != want {
		t.Errorf("got %q, want %q", got, want)
	}
}
