package rest_test

import (
	"context"
	"fmt"
	"io"
	"log/slog"
	"net"
	"net/http"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"github.com/twmb/franz-go/pkg/kgo"

	"odradek/connect"
	"odradek/connect/worker"
	"odradek/node/nodetest"
)

// fixture is a worker with its own broker.
type fixture struct {
	*testing.T
	url, dir string
}

func startWorker(t *testing.T, plugins ...connect.Plugin) fixture {
	listener, err := net.Listen("tcp", "127.0.0.1:0")
	must(t, err)
	dir, err := filepath.EvalSymlinks(t.TempDir())
	must(t, err)
	access, err := connect.NewAccess([]string{dir}, nil)
	must(t, err)
	var level slog.LevelVar
	level.Set(slog.LevelWarn)
	config := worker.Config{Plugins: plugins, ID: "$WORKER", Access: access,
		ClientOptions: []kgo.Opt{kgo.SeedBrokers(nodetest.Start(t, nodetest.Topic("lines", 1)).Addr(1))},
		Logger:        slog.New(slog.NewTextHandler(t.Output(), &slog.HandlerOptions{Level: &level}))}
	done, api := make(chan error), worker.API{SetLogLevel: level.Set}
	go func() { done <- worker.Serve(t.Context(), listener, config, api) }()
	t.Cleanup(func() { must(t, <-done) })
	return fixture{t, "http://" + listener.Addr().String(), dir}
}

func must(t *testing.T, err error) {
	t.Helper()
	if err != nil {
		t.Fatal(err)
	}
}

// send sends "METHOD PATH BODY" and returns "STATUS BODY".
func (f fixture) send(line string) string {
	parts := strings.SplitN(strings.ReplaceAll(line, "$DIR", f.dir)+" ", " ", 3)
	request, err := http.NewRequest(parts[0], f.url+parts[1], strings.NewReader(parts[2]))
	must(f.T, err)
	response, err := http.DefaultClient.Do(request)
	must(f.T, err)
	defer response.Body.Close()
	body, err := io.ReadAll(response.Body)
	must(f.T, err)
	text := fmt.Sprintf("%d %s", response.StatusCode, body)
	return strings.TrimSpace(strings.ReplaceAll(text, f.dir, "$DIR"))
}

// await is like send, but repeats a GET until accept returns true or a minute has passed.
func (f fixture) await(line string, accept func(response string) bool) string {
	ctx, cancel := context.WithTimeout(f.Context(), time.Minute)
	defer cancel()
	for {
		response := f.send(line)
		if accept(response) || !strings.HasPrefix(line, "GET") || ctx.Err() != nil {
			return response
		}
	}
}
