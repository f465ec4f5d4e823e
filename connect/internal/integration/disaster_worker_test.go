package integration

import (
	"context"
	"errors"
	"fmt"
	"log/slog"
	"net"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/twmb/franz-go/pkg/kgo"

	"odradek/client/connectapi"
	"odradek/connect"
	"odradek/connect/file"
	"odradek/connect/httpsink"
	"odradek/connect/mirror"
	"odradek/connect/postgres"
	"odradek/connect/worker"
	"odradek/core/metadata/config"
	"odradek/dev/testkit/suite"
	"odradek/node/nodetest"
)

// The group's name does not identify its topics as state topics.
const workerGroup, offsetTopic = "fleet", "fleet-offsets"

// disasterProcess is a worker or a run, with one connector named "in".
type disasterProcess struct {
	*disasterSite
	api  connectapi.Client
	log  *suite.Log
	stop func()
}

func (s *disasterSite) spawn(run func(context.Context, worker.Config) error) *disasterProcess {
	ctx, cancel := context.WithCancel(s.Context())
	var running sync.WaitGroup
	p := &disasterProcess{disasterSite: s, log: new(suite.Log)}
	p.stop = func() {
		cancel()
		running.Wait()
	}
	config := worker.Config{ID: "a", SessionTimeout: 5 * time.Second,
		Access: connect.UnrestrictedAccess(), ClientOptions: []kgo.Opt{s.seeds()},
		Plugins: []connect.Plugin{httpsink.Sink(),
			file.Source(), file.Sink(), postgres.Source(), mirror.Source(), mirror.Checkpoint()},
		Logger: slog.New(slog.NewTextHandler(p.log, nil))}
	running.Go(func() {
		if err := run(ctx, config); err != nil && !errors.As(err, new(*connect.HaltError)) {
			s.Errorf("the process has exited: %v", err)
		}
	})
	s.Cleanup(func() {
		p.stop()
		if s.Failed() {
			s.Log(p.log)
		}
	})
	return p
}

// worker starts a worker and, if there are settings, creates the connector.
func (s *disasterSite) worker(settings ...string) *disasterProcess {
	listener := suite.Must(net.Listen("tcp", "127.0.0.1:0"))
	p := s.spawn(func(ctx context.Context, config worker.Config) error {
		config.Group = workerGroup
		return worker.Serve(ctx, listener, config, worker.API{})
	})
	p.api.URL = "http://" + listener.Addr().String()
	p.awaitLog("joined the group")
	if len(settings) > 0 {
		suite.NoError(s, p.api.Put(s.Context(), "in", settingsOf(settings)))
	}
	return p
}

func (s *disasterSite) run(settings ...string) *disasterProcess {
	return s.spawn(func(ctx context.Context, config worker.Config) error {
		return worker.RunConnector(ctx, config, settingsOf(settings), nil)
	})
}

func settingsOf(pairs []string) map[string]string {
	settings := map[string]string{"name": "in"}
	for _, pair := range pairs {
		name, value, _ := strings.Cut(pair, "=")
		settings[name] = value
	}
	return settings
}

func (p *disasterProcess) awaitLog(text string) {
	p.Helper()
	suite.Await(p, disasterTimeout, "the log message "+text,
		func() bool { return strings.Contains(p.log.String(), text) })
}

// awaitHalt waits for a halt, and checks that a restart does not end it.
func (p *disasterProcess) awaitHalt(text string) {
	p.Helper()
	halted := func() error {
		status, err := p.api.Status(p.Context(), "in")
		if len(status.Tasks) == 0 || !status.Tasks[0].Halted ||
			!strings.Contains(status.Tasks[0].Trace, text) {
			return errors.Join(err, fmt.Errorf("the status is %+v, want a halt with %q", status, text))
		}
		return nil
	}
	p.eventually(halted)
	suite.NoError(p, p.api.RestartTask(p.Context(), "in", 0))
	p.eventually(halted)
}

// reset and accept are the remedies that a halt names.
func (p *disasterProcess) reset() {
	suite.NoError(p, p.api.Stop(p.Context(), "in"))
	suite.NoError(p, p.api.ResetOffsets(p.Context(), "in"))
	suite.NoError(p, p.api.Resume(p.Context(), "in"))
}

func (p *disasterProcess) accept() {
	suite.NoError(p, p.api.Stop(p.Context(), "in"))
	shown := suite.Must(p.api.Offsets(p.Context(), "in"))
	suite.NoError(p, p.api.AlterOffsets(p.Context(), "in", shown))
	suite.NoError(p, p.api.Resume(p.Context(), "in"))
}

func TestRehearsalHoldsRestoredConnectors(t *testing.T) {
	s := newDisasterSite(t)
	lines, other := s.newFile("lines", 1, tieredConfig), s.newFile("other", 1, tieredConfig)
	otherSettings := append(other.settings, "name=other")
	s.worker(lines.settings...)
	s.run(otherSettings...)
	lines.commit("a")
	other.commit("a")
	s.awaitUploads()

	production := "file://" + s.store
	scratch := startDisasterSite(t, nodetest.Setting(config.RemoteRehearsalURL, production))
	scratch.restoreFrom(
		config.RemoteStorage{URL: "file://" + scratch.store, RehearsalURL: production}, nil)
	lines.write("b")
	other.write("b")
	w := scratch.worker(lines.settings...) // the same settings do not release it
	w.awaitHalt("odradek connect resume in")
	scratch.run(otherSettings...).awaitLog("run.in.rehearsal=true")
	scratch.expect("lines", "a")
	scratch.expect("other", "a")

	suite.NoError(t, w.api.Resume(t.Context(), "in"))
	scratch.run(append(otherSettings, "run.in.rehearsal=true")...)
	scratch.expect("lines", "a b")
	scratch.expect("other", "a b")
}
