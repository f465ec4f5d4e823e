package objectstore

import (
	"context"
	"crypto/rand"
	"errors"
	"fmt"
	"net/http"
	"net/http/httptest"
	"path/filepath"
	"strings"
	"testing"

	"github.com/johannesboyne/gofakes3"
	"github.com/johannesboyne/gofakes3/backend/s3mem"

	"odradek/core/env"
	"odradek/core/env/envtest"
	"odradek/core/kafka"
	"odradek/core/metadata/config"
	"odradek/core/task"
	"odradek/dev/testkit/suite"
	"odradek/jepsen/testserver"
)

func TestDirectoryContract(t *testing.T) {
	envtest.ObjectStoreSuite(t, func(t *testing.T, body envtest.ObjectStoreBody) {
		run(t, openPath(t, filepath.Join(t.TempDir(), "store")), body)
	})
}

func TestFakeS3Contract(t *testing.T) {
	envtest.ObjectStoreSuite(t, func(t *testing.T, body envtest.ObjectStoreBody) {
		run(t, open(t, serve(t, fakeS3(t))), body)
	}, envtest.RepeatsDirectories)
}

func TestContractUnderAPolicyForThePrefix(t *testing.T) {
	envtest.ObjectStoreSuite(t, func(t *testing.T, body envtest.ObjectStoreBody) {
		run(t, open(t, serve(t, testserver.LimitToPrefix(fakeS3(t), "some/prefix/"))), body)
	}, envtest.RepeatsDirectories)
}

func TestSeaweedFSContract(t *testing.T) {
	server := testserver.S3(t)
	envtest.ObjectStoreSuite(t, func(t *testing.T, body envtest.ObjectStoreBody) {
		run(t, open(t, settingsOf(server)), body)
	}, envtest.Unordered, envtest.KeepsDirectories)
}

func settingsOf(server *testserver.S3Server) config.RemoteStorage {
	return config.RemoteStorage{URL: "s3://" + server.Bucket + "/" + rand.Text(),
		S3: config.RemoteS3{Endpoint: server.Endpoint, Region: "us-east-1",
			AccessKeyID: server.AccessKey, SecretAccessKey: server.SecretKey}}
}

func fakeS3(t *testing.T) http.Handler {
	backend := s3mem.New()
	suite.NoError(t, backend.CreateBucket("bucket"))
	return gofakes3.New(backend).Server()
}

// serve starts a server, and returns the settings of a store on it.
func serve(t *testing.T, handler http.Handler) config.RemoteStorage {
	server := httptest.NewServer(handler)
	t.Cleanup(server.Close)
	return config.RemoteStorage{URL: "s3://bucket/some/prefix",
		S3: config.RemoteS3{Endpoint: server.URL, AccessKeyID: "id", SecretAccessKey: "secret"}}
}

func open(t *testing.T, settings config.RemoteStorage) *Store {
	t.Helper()
	s, err := Open(settings)
	suite.NoError(t, err)
	t.Cleanup(s.Close)
	return s
}

func openPath(t *testing.T, path string) *Store {
	return open(t, config.RemoteStorage{URL: "file://" + path})
}

func run(t *testing.T, s *Store, body envtest.ObjectStoreBody) {
	suite.NoError(t, Run(context.Background(), s, func(t *task.Task, objects *Client) error {
		body(t, objects)
		return nil
	}))
}

// expect checks that err wraps want, and no other error of the contract, and contains text.
func expect(t *testing.T, err, want error, text string) {
	t.Helper()
	ok := errors.Is(err, want) && strings.Contains(fmt.Sprint(err), text)
	for _, other := range []error{env.ErrNotExist, env.ErrConflict, env.ErrDenied, env.ErrThrottled,
		env.ErrUnavailable, env.ErrTooLarge} {
		ok = ok && errors.Is(err, other) == errors.Is(want, other)
	}
	if !ok {
		t.Errorf("got %v, want %v with %q", err, want, text)
	}
}

// do makes one request, for a key in the directory "a". A Put writes its verb.
func do(t *testing.T, s *Store, verb string) error { return doKey(t, s, verb, "a/b") }

func doKey(t *testing.T, s *Store, verb, key string) error {
	return Run(t.Context(), s, func(t *task.Task, c *Client) (err error) {
		put := env.PutRequest{Key: key, Data: []byte(verb), Deadline: kafka.Never}
		switch verb {
		case "get":
			_, err = c.Get(t, env.GetRequest{Key: key, BytesMax: 10, Deadline: kafka.Never})
		case "range":
			_, err = c.GetRange(t, env.RangeRequest{Key: key, Length: 1, Deadline: kafka.Never})
		case "list":
			prefix := key[:strings.LastIndex(key, "/")+1]
			_, err = c.List(t, env.ListRequest{Prefix: prefix, Limit: 10, Deadline: kafka.Never})
		case "delete":
			err = c.Delete(t, env.DeleteRequest{Key: key, Deadline: kafka.Never})
		case "swap":
			put.IfVersion = "version"
			fallthrough
		default:
			_, err = c.Put(t, put)
		}
		return err
	})
}

var verbs = []string{"put", "swap", "get", "range", "list", "delete"}
