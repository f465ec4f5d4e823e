package worker_test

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
	"odradek/dev/testkit/suite"
	"odradek/node/nodetest"
)

// restFixture is a worker with its own broker.
type restFixture struct {
	*testing.T
	url, dir string
}

func startWorker(t *testing.T, plugins ...connect.Plugin) restFixture {
	listener, err := net.Listen("tcp", "127.0.0.1:0")
	suite.NoError(t, err)
	dir, err := filepath.EvalSymlinks(t.TempDir())
	suite.NoError(t, err)
	access, err := connect.NewAccess([]string{dir}, nil)
	suite.NoError(t, err)
	var level slog.LevelVar
	level.Set(slog.LevelWarn)
	config := worker.Config{Plugins: plugins, ID: "$WORKER", Access: access,
		ClientOptions: []kgo.Opt{kgo.SeedBrokers(nodetest.Start(t, nodetest.Topic("lines", 1)).Addr(1))},
		Logger:        slog.New(slog.NewTextHandler(t.Output(), &slog.HandlerOptions{Level: &level}))}
	done, api := make(chan error), worker.API{SetLogLevel: level.Set}
	go func() { done <- worker.Serve(t.Context(), listener, config, api) }()
	t.Cleanup(func() { suite.NoError(t, <-done) })
	return restFixture{t, "http://" + listener.Addr().String(), dir}
}

// send sends "METHOD PATH BODY" and returns "STATUS BODY".
func (f restFixture) send(line string) string {
	parts := strings.SplitN(strings.ReplaceAll(line, "$DIR", f.dir)+" ", " ", 3)
	request, err := http.NewRequest(parts[0], f.url+parts[1], strings.NewReader(parts[2]))
	suite.NoError(f.T, err)
	response, err := http.DefaultClient.Do(request)
	suite.NoError(f.T, err)
	defer response.Body.Close()
	body, err := io.ReadAll(response.Body)
	suite.NoError(f.T, err)
	text := fmt.Sprintf("%d %s", response.StatusCode, body)
	return strings.TrimSpace(strings.ReplaceAll(text, f.dir, "$DIR"))
}

// await is like send, but repeats a GET until accept returns true or a minute has passed.
func (f restFixture) await(line string, accept func(response string) bool) string {
	ctx, cancel := context.WithTimeout(f.Context(), time.Minute)
	defer cancel()
	for {
		response := f.send(line)
		if accept(response) || !strings.HasPrefix(line, "GET") || ctx.Err() != nil {
			return response
		}
	}
}
