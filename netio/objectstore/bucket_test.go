package objectstore

import (
	"bytes"
	"encoding/pem"
	"errors"
	"fmt"
	"io"
	"log"
	"net/http"
	"net/http/httptest"
	"os"
	"strings"
	"sync/atomic"
	"testing"

	"odradek/core/env"
	"odradek/core/kafka"
	"odradek/core/metadata/config"
	"odradek/core/task"
	"odradek/dev/testkit/suite"
	"odradek/jepsen/testserver"
	"odradek/netio/objectstore/s3client"
)

func TestResponsesAreClassifiedAndNotRetried(t *testing.T) {
	for _, c := range []struct {
		verbs  string
		status int
		code   string // empty for a proxy's page
		want   error
		text   string
	}{
		{"get", 404, "NoSuchKey", env.ErrNotExist, "get s3://bucket/some/prefix/a/b"},
		{"swap", 404, "NoSuchKey", env.ErrConflict, ""},
		{"delete", 404, "NoSuchKey", nil, ""},
		{"put swap get list delete", 404, "NoSuchBucket", env.ErrDenied, "create the bucket"},
		{"put swap get list delete", 404, "", env.ErrUnavailable, "not from an S3 server"},
		{"put list", 200, "", env.ErrUnavailable, "not from an S3 server"},
		{"get", 200, "", env.ErrUnavailable, ""},
		{"swap", 412, "PreconditionFailed", env.ErrConflict, ""},
		{"swap", 409, "ConditionalRequestConflict", env.ErrThrottled, ""},
		{"put get", 403, "SignatureDoesNotMatch", env.ErrDenied, "credentials are valid"},
		{"get", 400, "ExpiredToken", env.ErrDenied, "renew the temporary keys"},
		{"get", 301, "PermanentRedirect", env.ErrDenied, "the bucket is in north"},
		{"put", 307, "TemporaryRedirect", env.ErrDenied, "s3.region"},
		{"get", 403, "InvalidObjectState", env.ErrArchived, "archive class"},
		{"put get", 400, "KMS.ThrottlingException", env.ErrThrottled, ""},
		{"swap", 501, "NotImplemented", env.ErrDenied, "conditional writes"},
		{"put get", 503, "SlowDown", env.ErrThrottled, ""},
		{"put", 507, "XMinioStorageFull", errFull, "add space"},
		{"put", 403, "QuotaExceeded", errFull, "quota"},
		{"put", 403, "AccessDenied", env.ErrDenied, EncryptionSetting},
		{"put", 400, "KMS.NotFoundException", env.ErrDenied, KMSKeySetting},
		{"put delete", 503, "", env.ErrUnavailable, "HTTP 503"},
		{"swap list", 500, "InternalError", env.ErrUnavailable, ""},
		{"put", 400, "BadDigest", env.ErrUnavailable, ""},
	} {
		t.Run(fmt.Sprint(c.status, c.code), func(t *testing.T) {
			t.Parallel() // the client pauses after an error that it would retry
			var requests atomic.Int32
			s := open(t, serve(t, http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
				if r.Method != http.MethodHead { // the first conflict is checked
					requests.Add(1)
				}
				w.Header().Set("X-Amz-Bucket-Region", "north")
				if w.WriteHeader(c.status); c.code == "" {
					fmt.Fprint(w, "<html></html>")
				} else {
					fmt.Fprintf(w, "<Error><Code>%s</Code><Message>Text.</Message></Error>", c.code)
				}
			})))
			for _, verb := range strings.Fields(c.verbs) {
				if expect(t, do(t, s, verb), c.want, c.text); requests.Swap(0) != 1 {
					t.Errorf("%s did not make exactly one request", verb)
				}
			}
		})
	}
}

func TestBodiesMustBeComplete(t *testing.T) {
	for _, c := range []struct {
		length, body string // without a length, the body is chunked
		abort        bool
		want         error
	}{
		{"5", "123", true, env.ErrUnavailable}, {"", "123", true, env.ErrUnavailable},
		{"", "1234567890", false, nil}, {"", "12345678901", false, env.ErrTooLarge},
	} {
		s := open(t, serve(t, http.HandlerFunc(func(w http.ResponseWriter, _ *http.Request) {
			w.Header().Set("ETag", `"a"`)
			w.Header().Set("Last-Modified", "Mon, 02 Jan 2006 15:04:05 GMT")
			if c.length != "" {
				w.Header().Set("Content-Length", c.length)
			}
			fmt.Fprint(w, c.body)
			if w.(http.Flusher).Flush(); c.abort {
				panic(http.ErrAbortHandler)
			}
		})))
		run(t, s, func(main *task.Task, objects env.ObjectStore) {
			got, err := objects.Get(main, env.GetRequest{Key: "a", BytesMax: 10, Deadline: kafka.Never})
			if expect(t, err, c.want, ""); err == nil && string(got.Data) != c.body {
				t.Errorf("got %q", got.Data)
			}
		})
	}
}

// A repeated request would fail with a conflict although the write took effect.
func TestLostResponseIsAnUnknownOutcome(t *testing.T) {
	backend := fakeS3(t)
	s := open(t, serve(t, http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		if r.Method == http.MethodPut {
			backend.ServeHTTP(httptest.NewRecorder(), r)
			panic(http.ErrAbortHandler)
		}
		backend.ServeHTTP(w, r)
	})))
	suite.NoError(t, do(t, s, "list")) // the HTTP client retries some requests on a reused connection
	run(t, s, func(main *task.Task, objects env.ObjectStore) {
		_, err := objects.Put(main,
			env.PutRequest{Key: "a/b", Data: []byte("x"), IfAbsent: true, Deadline: kafka.Never})
		expect(t, err, env.ErrUnavailable, "")
	})
	suite.NoError(t, do(t, s, "get"))
}

// A purge would never finish if it listed an object that it cannot delete.
func TestListingOmitsInvalidKeys(t *testing.T) {
	s := open(t, serve(t, http.HandlerFunc(func(w http.ResponseWriter, _ *http.Request) {
		fmt.Fprint(w, "<ListBucketResult><Name>bucket</Name>")
		for _, key := range []string{"", "a/", "a/.DS_Store", "a//b", "a/b"} {
			fmt.Fprintf(w, "<Contents><Key>some/prefix/%s</Key></Contents>", key)
		}
		fmt.Fprint(w, "</ListBucketResult>")
	})))
	run(t, s, func(main *task.Task, objects env.ObjectStore) {
		page, err := objects.List(main, env.ListRequest{Limit: 10, Deadline: kafka.Never})
		if err != nil || len(page.Entries) != 1 || page.Entries[0].Key != "a/b" {
			t.Errorf("got %v, %v", page, err)
		}
	})
}

func TestAbandonedListingIsCancelled(t *testing.T) {
	received, cancelled := make(chan struct{}), make(chan struct{})
	s := open(t, serve(t, http.HandlerFunc(func(_ http.ResponseWriter, r *http.Request) {
		close(received)
		<-r.Context().Done()
		close(cancelled)
	})))
	run(t, s, func(main *task.Task, objects env.ObjectStore) {
		main.Loop().Spawn("list", func(t *task.Task) {
			_, _ = objects.List(t, env.ListRequest{Limit: 1, Deadline: kafka.Never}) // never returns
		})
		main.Yield()
		<-received
	})
	<-cancelled
}

// clearEnvironment removes the variables that would select credentials or servers.
func clearEnvironment(t *testing.T) {
	for _, variable := range os.Environ() {
		if name, _, _ := strings.Cut(variable, "="); strings.HasPrefix(name, "AWS_") {
			t.Setenv(name, "")
		}
	}
}

func TestSettingsShapeRequests(t *testing.T) {
	clearEnvironment(t)
	t.Chdir(t.TempDir())
	const keys = "[b]\naws_access_key_id=file\naws_secret_access_key=s"
	suite.NoError(t, os.WriteFile("keys", []byte(keys), 0o600))
	var headers atomic.Value
	base := serve(t, http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		headers.Store(fmt.Sprint(r.URL.Path, r.Header))
		w.Header().Set("ETag", `"a"`)
	}))
	t.Setenv("AWS_ACCESS_KEY_ID", "env")
	t.Setenv("AWS_SECRET_ACCESS_KEY", "s")
	t.Setenv("AWS_REGION", "north")
	for want, settings := range map[string]config.RemoteS3{
		"/bucket/some/prefix/a/b":                {},
		"Credential=env/":                        {},
		"/north/s3/":                             {},
		"/south/s3/":                             {Region: "south"},
		"Credential=own/":                        {AccessKeyID: "own", SecretAccessKey: "s"},
		"Credential=file/":                       {CredentialsFile: "keys", Profile: "b"},
		"X-Amz-Checksum-Crc32c:[YpRLAw==]":       {Checksum: "crc32c"},
		"Content-Md5:[jhP/yf2damdhIxp2S98Qaw==]": {},
	} {
		settings.Endpoint = base.S3.Endpoint
		suite.NoError(t, do(t, open(t, config.RemoteStorage{URL: base.URL, S3: settings}), "put"))
		if got := headers.Load().(string); !strings.Contains(got, want) {
			t.Errorf("%s is missing from %s", want, got)
		}
	}
}

func TestInvalidSettings(t *testing.T) {
	clearEnvironment(t)
	for want, settings := range map[string]config.RemoteS3{
		"environment lacks AWS_ACCESS_KEY_ID": {},
		"s3.endpoint: must be":                {Endpoint: "https://user:hidden@host"},
		"s3.region: must be":                  {Region: "a/b"},
		"s3.secret.access.key: is required":   {AccessKeyID: "hidden"},
		"s3.access.key.id: is required":       {SecretAccessKey: "hidden"},
		"s3.credentials.file: is required":    {Profile: "a"},
		"s3.credentials.file: open":           {CredentialsFile: t.TempDir() + "/missing"},
		"needs " + s3client.TokenVariable:     {CredentialsSource: "web"},
		"has no certificate":                  {CAFile: "doc.go"},
		"set only one of":                     {CredentialsSource: "instance", CredentialsFile: "a"},
	} {
		_, err := Open(config.RemoteStorage{URL: "s3://bucket", S3: settings})
		if got := fmt.Sprint(err); !strings.Contains(got, want) || strings.Contains(got, "hidden") {
			t.Errorf("got %s, want %s", got, want)
		}
	}
}

func TestRejectedWebIdentityIsDenied(t *testing.T) {
	clearEnvironment(t)
	var requests atomic.Int32
	settings := serve(t, http.HandlerFunc(func(w http.ResponseWriter, _ *http.Request) {
		requests.Add(1)
		w.WriteHeader(http.StatusForbidden)
		fmt.Fprint(w, `<ErrorResponse xmlns="https://sts.amazonaws.com/doc/2011-06-15/"><Error>
			<Type>Sender</Type><Code>AccessDenied</Code><Message>untrusted</Message>
			</Error></ErrorResponse>`)
	}))
	settings.S3 = config.RemoteS3{Endpoint: settings.S3.Endpoint}
	t.Setenv("AWS_ENDPOINT_URL_STS", settings.S3.Endpoint)
	t.Setenv(s3client.TokenVariable, "doc.go")
	s := open(t, settings)
	if requests.Load() != 0 {
		t.Error("Open made a request")
	}
	expect(t, do(t, s, "get"), env.ErrDenied, "untrusted")
}

func TestPrivateAuthority(t *testing.T) {
	clearEnvironment(t)
	server := httptest.NewUnstartedServer(fakeS3(t))
	server.Config.ErrorLog = log.New(io.Discard, "", 0)
	server.StartTLS()
	defer server.Close()
	file := t.TempDir() + "/ca.pem"
	authority := pem.EncodeToMemory(&pem.Block{Type: "CERTIFICATE", Bytes: server.Certificate().Raw})
	suite.NoError(t, os.WriteFile(file, authority, 0o600))
	settings := config.RemoteStorage{URL: "s3://bucket",
		S3: config.RemoteS3{Endpoint: server.URL, CredentialsSource: "none"}}
	expect(t, do(t, open(t, settings), "put"), env.ErrDenied, "private CA")
	t.Setenv("AWS_CA_BUNDLE", file)
	suite.NoError(t, do(t, open(t, settings), "put"))
	t.Setenv("AWS_CA_BUNDLE", "missing")
	settings.S3.CAFile = file
	suite.NoError(t, do(t, open(t, settings), "get"))
}

// corruptingTransport flips a bit of each request's body.
type corruptingTransport struct{ base http.RoundTripper }

func (t corruptingTransport) RoundTrip(r *http.Request) (*http.Response, error) {
	body, err := io.ReadAll(r.Body)
	if err = errors.Join(err, r.Body.Close()); err != nil {
		return nil, err
	}
	body[0] ^= 1
	r = r.Clone(r.Context())
	r.Body = io.NopCloser(bytes.NewReader(body))
	return t.base.RoundTrip(r)
}

func TestSeaweedFSErrors(t *testing.T) {
	server := testserver.S3(t)
	missing, unknown := settingsOf(server), settingsOf(server)
	missing.URL, unknown.S3.SecretAccessKey = "s3://missing", "wrong"
	for _, verb := range verbs {
		expect(t, do(t, open(t, unknown), verb), env.ErrDenied, "SignatureDoesNotMatch")
	}
	for _, verb := range []string{"get", "list", "delete"} { // a Put would create the bucket
		expect(t, do(t, open(t, missing), verb), env.ErrDenied, "NoSuchBucket")
	}
	settings := settingsOf(server)
	s := open(t, settings)
	b := s.backend.(*bucket)
	client, err := b.client.Through(corruptingTransport{b.transport})
	suite.NoError(t, err)
	b.client.Core = client
	expect(t, do(t, s, "put"), env.ErrUnavailable, "BadDigest")
	expect(t, do(t, open(t, settings), "get"), env.ErrNotExist, "")
}

// Segments are larger than the chunks of SeaweedFS, which affects its ETags.
func TestSeaweedFSParallelSegments(t *testing.T) {
	const count, size = 16, 9 << 20
	s := open(t, settingsOf(testserver.S3(t)))
	// For its first 15 seconds the server delays a single write, and fails concurrent ones.
	suite.NoError(t, do(t, s, "put"))
	run(t, s, func(main *task.Task, objects env.ObjectStore) {
		task.Each(main, "segment", count, count, func(own *task.Task, i int) {
			key, data := fmt.Sprint(i), bytes.Repeat([]byte{byte(i)}, size)
			version, putErr := objects.Put(own,
				env.PutRequest{Key: key, Data: data, Deadline: kafka.Never})
			got, err := objects.Get(own, env.GetRequest{Key: key, BytesMax: size, Deadline: kafka.Never})
			if err := errors.Join(putErr, err); err != nil || got.Version != version ||
				!bytes.Equal(got.Data, data) {
				t.Errorf("%s: wrote version %s, read %s with %d bytes: %v",
					key, version, got.Version, len(got.Data), err)
			}
		})
	})
}
