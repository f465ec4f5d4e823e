package node

import (
	"context"
	"errors"
	"fmt"
	"net/http"
	"net/http/httptest"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"odradek/core/env"
	"odradek/core/kafka"
	"odradek/core/task"
	"odradek/internal/nodeopts"
	"odradek/internal/testing/suite"
)

func TestDefaultStoreStaysOnAVolume(t *testing.T) {
	for _, c := range []struct {
		name                string
		parent, logs, store uint64 // devices
		inUse, rejected     bool
	}{
		{name: "one file system", parent: 1, logs: 1},
		{name: "first start", parent: 1},
		{name: "missing parent"},
		{name: "log volume", parent: 1, logs: 2, rejected: true},
		{name: "log volume and an empty mount point", parent: 1, logs: 2, store: 1, rejected: true},
		{name: "two volumes", parent: 1, logs: 2, store: 3},
		{name: "two volumes of one device", parent: 1, logs: 2, store: 2},
		{name: "logs moved to a volume", parent: 1, logs: 2, store: 1, inUse: true},
	} {
		parent := t.TempDir()
		logs, store := filepath.Join(parent, "data"), filepath.Join(parent, "data-remote")
		if c.store != 0 {
			suite.MustSucceed(os.Mkdir(store, 0o700))
		}
		if c.inUse {
			suite.MustSucceed(os.WriteFile(filepath.Join(store, "cluster"), nil, 0o600))
		}
		devices := map[string]uint64{parent: c.parent, logs: c.logs, store: c.store}
		err := checkDefaultStore(store, logs, func(path string) uint64 { return devices[path] })
		if (err != nil) != c.rejected {
			t.Errorf("%s: got %v", c.name, err)
		}
	}
}

// startWithTask starts a node with two shards, and runs body in a task on the second.
func startWithTask(
	t *testing.T, settings map[string]string, body func(*task.Task, env.ObjectStore),
) (*Node, error) {
	settings["listeners"], settings["shards"] = "PLAINTEXT://127.0.0.1:0", "2"
	return Start(nodeopts.With(context.Background(), nodeopts.Options{NoReserve: true,
		JournalFileBytes: 8 << 20, Boot: func(w *env.World) {
			if w.Shards.Self() == 1 {
				w.Loop.Spawn(t.Name(), func(t *task.Task) { body(t, w.Objects) })
			}
		}}), Config{Settings: settings})
}

func TestStandaloneNodeHasADirectoryStore(t *testing.T) {
	dir, done := filepath.Join(t.TempDir(), "data"), make(chan error, 1)
	n := suite.Must(startWithTask(t, map[string]string{"log.dirs": dir},
		func(t *task.Task, objects env.ObjectStore) {
			_, err := objects.Put(t, env.PutRequest{Key: "a/b", Data: []byte("x"), Deadline: kafka.Never})
			done <- err
		}))
	suite.MustSucceed(errors.Join(<-done, n.Close()))
	if got := string(suite.Must(os.ReadFile(dir + "-remote/a/b"))); got != "x" {
		t.Errorf("got %q", got)
	}
}

func TestHungStoreDelaysNeitherStartupNorShutdown(t *testing.T) {
	checkLeaks(t)
	received := make(chan struct{}, 1)
	server := httptest.NewServer(http.HandlerFunc(func(_ http.ResponseWriter, r *http.Request) {
		if r.URL.Path == "/bucket/a" {
			received <- struct{}{}
		}
		<-r.Context().Done()
	}))
	defer server.Close() // waits until the node has cancelled its request
	n := suite.Must(startWithTask(t, map[string]string{"log.dirs": t.TempDir(),
		"remote.storage.url": "s3://bucket", "remote.storage.s3.endpoint": server.URL,
		"remote.storage.s3.credentials.source": "none"},
		func(task *task.Task, objects env.ObjectStore) {
			_, err := objects.Get(task, env.GetRequest{Key: "a", Deadline: kafka.Never})
			t.Errorf("the request returned %v", err)
		}))
	<-received
	suite.MustSucceed(n.Close())
}

func TestInvalidStoreSettingsFailStartup(t *testing.T) {
	_, err := startWithTask(t, map[string]string{"log.dirs": t.TempDir(),
		"remote.storage.url": "s3://bucket", "remote.storage.s3.endpoint": "no scheme"}, nil)
	if !errors.Is(err, ErrConfig) || !strings.Contains(fmt.Sprint(err), "s3.endpoint: must be http") {
		t.Errorf("got %v", err)
	}
}
