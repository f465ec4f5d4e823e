package deploy

import (
	"bytes"
	"cmp"
	"fmt"
	"io"
	"net/http"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"strings"
	"syscall"
	"testing"
	"time"

	"odradek/dev/testkit/suite"
	"odradek/jepsen/process"
	"odradek/jepsen/testserver"
	"odradek/netio/loopback"
	"odradek/netio/wait"
)

// cluster stands in for a container engine.
type cluster struct {
	t     *testing.T
	nodes []*container
	// addresses maps each host:port of the deployment to a loopback address.
	addresses map[string]string
	// volumes maps HOST/VOLUME to a directory.
	volumes map[string]string
}

// container is a node as the deployment describes it.
type container struct {
	*cluster
	host         string
	command, env []string
	// mounts holds pairs of a path in the container and the local directory that stands for it.
	mounts []string
	// live and ready are the URLs of the probes.
	live, ready string
	process     *process.Process
}

func newCluster(t *testing.T) *cluster {
	return &cluster{t: t, addresses: map[string]string{}, volumes: map[string]string{}}
}

func (c *cluster) add(host string, ports ...string) *container {
	n := &container{cluster: c, host: host}
	n.expose(ports...)
	c.nodes = append(c.nodes, n)
	return n
}

func (c *cluster) startAll() {
	for _, n := range c.nodes {
		n.start()
	}
	c.awaitReady()
}

func (c *cluster) killAll() {
	for _, n := range c.nodes {
		n.process.Kill()
	}
}

func (c *cluster) awaitReady() {
	for _, n := range c.nodes {
		n.awaitProbe(n.ready, "200")
	}
}

func (n *container) expose(ports ...string) {
	for _, port := range ports {
		if address := n.host + ":" + port; n.addresses[address] == "" {
			n.addresses[address] = loopback.MustFreeAddress(n.t)
		}
	}
}

// mount returns the directory of a volume, which it creates if necessary.
func (n *container) mount(volume, path string) string {
	key := n.host + "/" + volume
	if n.volumes[key] == "" {
		n.volumes[key] = n.t.TempDir()
	}
	dir := n.volumes[key]
	n.mounts = append([]string{path, dir}, n.mounts...) // a later path may extend an earlier one
	return dir
}

var hostPort = regexp.MustCompile(`([\w.-]*):(\d{4,5})\b`)

// localize replaces the deployment's addresses and paths in text with their local equivalents. An
// address without a host, such as :9092, refers to this container.
func (n *container) localize(text string) string {
	text = hostPort.ReplaceAllStringFunc(text, func(address string) string {
		host, port, _ := strings.Cut(address, ":")
		local, ok := n.addresses[cmp.Or(host, n.host)+":"+port]
		if !ok {
			n.t.Fatalf("%s uses %s, which the deployment does not provide", n.host, address)
		}
		return local
	})
	return strings.NewReplacer(n.mounts...).Replace(text)
}

// exec returns a command that has the container's environment.
func (n *container) exec(line ...string) *exec.Cmd {
	command := exec.Command(line[0])
	command.Dir, command.Env = n.t.TempDir(), []string{"PATH=" + os.Getenv("PATH")}
	for _, arg := range line[1:] {
		command.Args = append(command.Args, n.localize(arg))
	}
	for _, variable := range n.env {
		command.Env = append(command.Env, n.localize(variable))
	}
	return command
}

// shell repeats a script in the container until it succeeds, and returns its output.
func (n *container) shell(script string) (out string) {
	n.t.Helper()
	eventually(n.t, func() (err error) {
		out, err = output(n.exec("sh", "-ec", script))
		return err
	})
	return out
}

func (n *container) start() { n.process = start(n.t, n.exec(n.command...)) }

// stop shuts the node down, and fails the test unless it exits cleanly.
func (n *container) stop() { suite.NoError(n.t, n.process.Stop(syscall.SIGTERM, 2*time.Minute)) }

// awaitProbe waits for a response whose status code and body begin with want.
func (n *container) awaitProbe(url, want string) {
	n.t.Helper()
	eventually(n.t, func() error {
		suite.NoError(n.t, n.process.Err())
		status, body, err := get(n.localize(url))
		if got := fmt.Sprintf("%d %s", status, body); !strings.HasPrefix(got, want) {
			return fmt.Errorf("%s of %s: got %q (%v), want %q", url, n.host, got, err, want)
		}
		return nil
	})
}

// start runs a server until the test ends, and prints its log if the test fails.
func start(t *testing.T, command *exec.Cmd) *process.Process {
	server, err := process.Start(command, process.Options{})
	suite.NoError(t, err)
	t.Cleanup(func() {
		if server.Kill(); t.Failed() {
			t.Logf("%s: %v; its log ends with: %s", command.Path, server.State(), server.Log())
		}
	})
	return server
}

func needTools(t *testing.T) {
	if !testserver.Enabled() {
		t.Skip("needs helm, docker-compose, prometheus and promtool; run `make deploy`")
	}
	t.Parallel()
}

func run(t *testing.T, name string, args ...string) string {
	t.Helper()
	out, err := output(exec.Command(name, args...))
	suite.NoError(t, err)
	return out
}

func output(command *exec.Cmd) (string, error) {
	var stderr bytes.Buffer
	command.Stderr = &stderr
	out, err := command.Output()
	if err != nil {
		err = fmt.Errorf("%s: %w\n%s%s", command, err, out, &stderr)
	}
	return string(out), err
}

func get(url string) (status int, body []byte, _ error) {
	response, err := (&http.Client{Timeout: 15 * time.Second}).Get(url)
	if err != nil {
		return 0, nil, err
	}
	defer response.Body.Close()
	body, err = io.ReadAll(response.Body)
	return response.StatusCode, body, err
}

// eventually polls a condition. Each check may start a program, so it polls slowly.
func eventually(t *testing.T, condition func() error) {
	t.Helper()
	suite.NoError(t, wait.For(t.Context(), 100*time.Millisecond, 4*suite.WaitTimeout, condition))
}

func readFile(t *testing.T, path string) string {
	text, err := os.ReadFile(path)
	suite.NoError(t, err)
	return string(text)
}

func writeFile(t *testing.T, dir, name, text string) string {
	path := filepath.Join(dir, name)
	suite.NoError(t, os.WriteFile(path, []byte(text), 0o600))
	return path
}

func expectText(t *testing.T, got string, wants ...string) {
	t.Helper()
	for _, want := range wants {
		if !strings.Contains(got, want) {
			t.Errorf("%q is missing from:\n%s", want, got)
		}
	}
}
