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
	"odradek/dev/testkit/suite"
	"odradek/node/nodeopts"
)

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

func TestStandaloneNodeKeepsADefaultStoreThatIsInUse(t *testing.T) {
	dir, done := filepath.Join(t.TempDir(), "data"), make(chan error, 1)
	suite.MustSucceed(os.Mkdir(dir+"-remote", 0o700))
	_, err := startWithTask(t,
		map[string]string{"log.dirs": dir, "remote.log.storage.system.enable": "true"}, nil)
	if !errors.Is(err, ErrConfig) || !strings.Contains(fmt.Sprint(err), "set remote.storage.url") {
		t.Errorf("with an empty directory: %v", err)
	}
	suite.MustSucceed(os.WriteFile(dir+"-remote/object", nil, 0o600))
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
