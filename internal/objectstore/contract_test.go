package objectstore

import (
	"context"
	"crypto/rand"
	"net/http"
	"net/http/httptest"
	"path/filepath"
	"testing"

	"github.com/johannesboyne/gofakes3"
	"github.com/johannesboyne/gofakes3/backend/s3mem"

	"odradek/core/metadata/config"
	"odradek/core/task"
	"odradek/internal/objectstore/objecttest"
	"odradek/internal/testserver"
)

func TestDirectoryContract(t *testing.T) {
	objecttest.Suite(t, func(t *testing.T, body objecttest.Body) {
		run(t, openPath(t, filepath.Join(t.TempDir(), "store")), body)
	})
}

func TestFakeS3Contract(t *testing.T) {
	objecttest.Suite(t, func(t *testing.T, body objecttest.Body) {
		run(t, open(t, serve(t, fakeS3(t))), body)
	}, objecttest.RepeatsDirectories)
}

func TestSeaweedFSContract(t *testing.T) {
	server := testserver.S3(t)
	objecttest.Suite(t, func(t *testing.T, body objecttest.Body) {
		run(t, open(t, settingsOf(server)), body)
	}, objecttest.Unordered, objecttest.KeepsDirectories)
}

func settingsOf(server *testserver.S3Server) config.RemoteStorage {
	return config.RemoteStorage{URL: "s3://" + server.Bucket + "/" + rand.Text(),
		S3: config.RemoteS3{Endpoint: server.Endpoint, Region: "us-east-1",
			AccessKeyID: server.AccessKey, SecretAccessKey: server.SecretKey}}
}

func fakeS3(t *testing.T) http.Handler {
	backend := s3mem.New()
	check(t, backend.CreateBucket("bucket"))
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
	check(t, err)
	t.Cleanup(s.Close)
	return s
}

func openPath(t *testing.T, path string) *Store {
	return open(t, config.RemoteStorage{URL: "file://" + path})
}

func run(t *testing.T, s *Store, body objecttest.Body) {
	check(t, Run(context.Background(), s, func(t *task.Task, objects *Client) error {
		body(t, objects)
		return nil
	}))
}

func check(t *testing.T, err error) {
	t.Helper()
	if err != nil {
		t.Fatal(err)
	}
}
