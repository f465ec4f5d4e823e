package integration

import (
	"context"
	"encoding/json"
	"os"
	"os/exec"
	"path/filepath"
	"syscall"
	"testing"
	"time"

	"odradek/client/connectapi"
	"odradek/dev/testkit/suite"
	"odradek/jepsen/process"
	"odradek/netio/loopback"
)

const (
	upgradePollInterval = 200 * time.Millisecond
	upgradeTimeout      = 3 * time.Minute
)

var releasedBinary, currentBinary = os.Getenv("RELEASED_BIN"), os.Getenv("ODRADEK_BIN")

// stopAll is set for a release that supports neither a rolling upgrade nor a downgrade.
var stopAll = os.Getenv("STOP_ALL") != ""

func TestUpgradeStoppedRuns(t *testing.T) { upgradeRuns(t, (*upgradeSite).stop) }

func TestUpgradeKilledRuns(t *testing.T) {
	upgradeRuns(t, func(_ *upgradeSite, p *process.Process) { p.Kill() })
}

// upgradeRuns starts the current version twice: the second start checks the identities that the
// first one recorded.
func upgradeRuns(t *testing.T, end func(*upgradeSite, *process.Process)) {
	s := newUpgradeSite(t)
	args := []string{"run"}
	for name, config := range s.connectors() {
		text, err := json.Marshal(map[string]any{"name": name, "config": config})
		suite.NoError(s.t, err)
		path := filepath.Join(s.dir, name+".json")
		suite.NoError(s.t, os.WriteFile(path, text, 0o600))
		args = append(args, path)
	}
	for round, binary := range []string{releasedBinary, currentBinary, currentBinary} {
		if round == 2 {
			s.sql("ALTER TABLE numbers RENAME card TO pan")
		}
		s.write()
		p := s.start(binary, args...)
		s.verify()
		s.write()
		s.verify()
		s.write() // in flight when the process ends
		end(s, p)
	}
}

func TestUpgradeWorkers(t *testing.T) {
	s := newUpgradeSite(t)
	s.write()
	a, api := s.startWorker(releasedBinary, "a")
	b, _ := s.startWorker(releasedBinary, "b")
	for name, config := range s.connectors() {
		suite.NoError(s.t, api.Put(t.Context(), name, config))
	}
	s.verify()

	s.write()
	s.stop(a)
	if stopAll {
		b.Kill()
	}
	_, api = s.startWorker(currentBinary, "a")
	s.write()
	s.verify()

	s.write()
	b.Kill()
	s.startWorker(currentBinary, "b")
	s.write()
	s.verify()

	connectors, err := api.Connectors(t.Context())
	if err != nil || len(connectors) != len(s.connectors()) {
		t.Errorf("the workers have the connectors %v: %v", connectors, err)
	}
}

// start runs an `odradek connect` command, and prints its log if the test fails.
func (s *upgradeSite) start(binary string, args ...string) *process.Process {
	command := exec.Command(binary, append([]string{"connect"}, args...)...)
	command.Args = append(command.Args, "--bootstrap", s.local.Addr(1))
	log := filepath.Join(s.t.TempDir(), "log")
	p, err := process.Start(command, process.Options{LogPath: log})
	suite.NoError(s.t, err)
	s.t.Cleanup(func() {
		if p.Kill(); s.t.Failed() {
			text, err := os.ReadFile(log)
			s.t.Logf("%v (%v):\n%s", command, err, text)
		}
	})
	return p
}

func (s *upgradeSite) stop(p *process.Process) {
	suite.NoError(s.t, p.Stop(syscall.SIGTERM, upgradeTimeout))
}

func (s *upgradeSite) startWorker(binary, id string) (*process.Process, *connectapi.Client) {
	address, err := loopback.FreeAddress()
	suite.NoError(s.t, err)
	p := s.start(binary, "worker", "--id", id, "--listen", address,
		"--allow-dir", s.dir, "--allow-host", "127.0.0.1")
	api := &connectapi.Client{URL: "http://" + address}
	responds := func(ctx context.Context) error {
		_, err := api.Connectors(ctx)
		return err
	}
	suite.NoError(s.t, p.Await(s.t.Context(), upgradePollInterval, upgradeTimeout, responds))
	return p, api
}
