package cluster

import (
	"bufio"
	"cmp"
	"context"
	"errors"
	"fmt"
	"io"
	"log/slog"
	"os"
	"os/exec"
	"path/filepath"
	"runtime"
	"strings"
	"sync"
	"syscall"
	"time"

	"github.com/spf13/cobra"
	"github.com/twmb/franz-go/pkg/kgo"
	"github.com/twmb/franz-go/pkg/kmsg"

	"odradek/cmd/internal/cli"
	"odradek/cmd/odradek/internal/clierr"
	"odradek/cmd/odradek/internal/servers"
	"odradek/core/metadata/config"
	"odradek/jepsen/live"
	"odradek/node/logging"
)

// controllerPortOffset is the distance from a node's client port to its controller port.
const controllerPortOffset = 1000

// NodesMax is the size limit of a cluster that runs on one machine.
const NodesMax = 15

// localCluster holds the flags of `odradek cluster start`.
type localCluster struct {
	console  *cli.Console
	nodes    int
	port     int
	dir      string
	store    string // the URL for tiered storage
	web      *servers.EmbeddedConsole
	registry *servers.EmbeddedRegistry
}

func startCommand(c *cli.Console) *cobra.Command {
	s := &localCluster{console: c}
	command := &cobra.Command{
		Use:   "start [flags]",
		Short: "Run a local multi-node cluster for testing",
		Long: `Run a local cluster for testing, with one process per node. The nodes share the CPU cores,
elect an active controller and replicate topics. Kill a node to watch a failover.
Each node's controller listens on the node's port plus 1000. Tiered topics are stored in the
subdirectory "remote", which all nodes share.

Ctrl-C stops all nodes. Their data is kept and reused at the next start.`,
		Example: cli.Examples(
			"odradek cluster start",
			"odradek cluster start --console 127.0.0.1:8080 --registry 127.0.0.1:8081",
			"odradek cluster start --nodes 5 --dir /tmp/cluster --port 19092",
		),
		Args: cli.Args(0, 0, "nothing"),
		RunE: func(command *cobra.Command, _ []string) error {
			if s.nodes < 2 || s.nodes > NodesMax {
				return cli.Usagef("--nodes must be between 2 and %d; use `odradek serve` for a single node",
					NodesMax)
			}
			if s.port < 1 || s.port+controllerPortOffset+s.nodes > 65535 {
				return cli.Usagef("--port must be between 1 and %d", 65535-controllerPortOffset-s.nodes)
			}
			if err := s.chooseStore(); err != nil {
				return err
			}
			if err := s.web.Listen(command.Context()); err != nil {
				return err
			}
			defer s.web.Close()
			if err := s.registry.Listen(); err != nil {
				return err
			}
			defer s.registry.Close()
			if err := s.checkServers(); err != nil {
				return err
			}
			return s.run(command.Context())
		},
	}
	flags := command.Flags()
	flags.IntVar(&s.nodes, "nodes", 3, "run `N` nodes")
	flags.IntVar(&s.port, "port", 9092, "`PORT` of the first node; the others use the following ports")
	flags.StringVar(&s.dir, "dir", "odradek-cluster", "keep the data of all nodes in `DIRECTORY`")
	flags.StringVar(&s.store, config.RemoteStorageURL, "",
		"store tiered topics at `URL`, such as s3://bucket/prefix")
	s.web, s.registry = servers.EmbedConsole(c, flags), servers.EmbedRegistry(flags)
	return command
}

// chooseStore selects a shared directory for tiered storage, unless the flag or the environment,
// which the nodes inherit, names a store.
func (c *localCluster) chooseStore() error {
	const variable = "REMOTE_STORAGE_URL"
	if c.store != "" || os.Getenv(config.EnvironmentPrefix+variable) != "" ||
		os.Getenv(config.KafkaEnvironmentPrefix+variable) != "" {
		return nil
	}
	dir, err := filepath.Abs(filepath.Join(c.dir, "remote"))
	if err != nil {
		return clierr.Wrap("locate the cluster directory", err)
	}
	c.store = "file://" + dir
	return nil
}

// checkServers rejects a web console or a schema registry that is exposed to the network or uses a
// node's port.
func (c *localCluster) checkServers() error {
	urls := map[string]string{"console": c.web.URL(), "registry": c.registry.URL()}
	for node := range c.nodes {
		for _, port := range []int{c.port + node, c.port + controllerPortOffset + node} {
			for flag, url := range urls {
				if strings.HasSuffix(url, fmt.Sprint(":", port)) {
					return cli.Usagef("node %d needs port %d; choose another for --%s", node+1, port, flag)
				}
			}
		}
	}
	return cmp.Or(c.web.CheckPlaintext(), c.registry.CheckPlaintext())
}

// member returns the ID and addresses of a node. IDs start at 1.
func (c *localCluster) member(node int) live.Member {
	at := func(port int) string { return fmt.Sprint("127.0.0.1:", port+node-1) }
	return live.Member{ID: node, Clients: at(c.port),
		Peers: at(c.port + controllerPortOffset)}
}

// arguments returns the command line of a node.
func (c *localCluster) arguments(node int) []string {
	var all []live.Member
	for n := 1; n <= c.nodes; n++ {
		all = append(all, c.member(n))
	}
	arguments := []string{"serve", "--log.dirs", filepath.Join(c.dir, fmt.Sprint("node-", node))}
	if c.store != "" {
		arguments = append(arguments, "--"+config.RemoteStorageURL, c.store)
	}
	return append(arguments, c.member(node).Arguments(all...)...)
}

// shellCommand returns the command line of a node, quoted for a shell.
func (c *localCluster) shellCommand(node int) string {
	return fmt.Sprintf("GOMAXPROCS=%d odradek %s", c.cores(), cli.Quote(c.arguments(node)...))
}

// cores returns the number of cores per node. If every node ran a shard on every core, the shards
// would compete for CPU, and each would flush its own journal.
func (c *localCluster) cores() int { return (runtime.GOMAXPROCS(0) + c.nodes - 1) / c.nodes }

// run starts the nodes, prints their addresses, and waits until all have exited.
func (c *localCluster) run(ctx context.Context) error {
	self, err := os.Executable()
	if err != nil {
		return clierr.Wrap("locate the odradek executable", err)
	}
	if err := os.MkdirAll(c.dir, 0o755); err != nil {
		return clierr.Wrap("create the cluster directory", err)
	}
	var all sync.WaitGroup
	var lock sync.Mutex
	var exitErrors []error
	for n := 1; n <= c.nodes; n++ {
		node := exec.CommandContext(ctx, self, c.arguments(n)...)
		node.Env = append(os.Environ(), fmt.Sprint("GOMAXPROCS=", c.cores()))
		node.Cancel = func() error { return node.Process.Signal(syscall.SIGTERM) }
		node.SysProcAttr = &syscall.SysProcAttr{Setpgid: true} // so that only the parent receives Ctrl-C
		out, in := io.Pipe()
		node.Stdout, node.Stderr = in, in
		if err := node.Start(); err != nil {
			return clierr.Wrap(fmt.Sprintf("start node %d", n), err)
		}
		lock.Lock()
		fmt.Fprintf(c.console.Err, "node %d has PID %d\n", n, node.Process.Pid)
		lock.Unlock()
		all.Add(2)
		go func() { // exits when the pipe closes
			defer all.Done()
			c.relay(out, n, &lock)
		}()
		go func() { // exits when the node does
			defer all.Done()
			err := node.Wait()
			in.Close()
			lock.Lock()
			defer lock.Unlock()
			if ctx.Err() == nil {
				fmt.Fprintf(c.console.Err, "node %d exited: %v\n", n, err)
				fmt.Fprintf(c.console.Err, "to restart it, run in this directory:\n  %s\n", c.shellCommand(n))
				exitErrors = append(exitErrors, err)
			}
		}()
	}
	running, stop := context.WithCancel(ctx)
	defer stop()
	go func() { // exits after the last node has exited
		all.Wait()
		stop()
	}()
	c.announce(running, &lock)
	<-running.Done()
	c.registry.Close() // it would log the shutdown of the nodes as an outage
	all.Wait()
	if ctx.Err() == nil {
		return clierr.Wrap("run the cluster", errors.Join(exitErrors...))
	}
	return nil
}

// relay copies a node's output to stderr, prefixing each line with the node ID.
func (c *localCluster) relay(out io.Reader, node int, lock *sync.Mutex) {
	for lines := bufio.NewScanner(out); lines.Scan(); {
		lock.Lock()
		fmt.Fprintf(c.console.Err, "node %d | %s\n", node, lines.Text())
		lock.Unlock()
	}
}

// awaitBrokers waits until every node lists all the others. A node accepts connections before it
// has registered, and a topic that is created by then gets too few replicas.
func awaitBrokers(ctx context.Context, addresses []string) error {
	client, err := kgo.NewClient(kgo.SeedBrokers(addresses...))
	if err != nil {
		return err
	}
	defer client.Close()
	for pending := client.SeedBrokers(); len(pending) > 0 && ctx.Err() == nil; {
		request := kmsg.MetadataRequest{Topics: []kmsg.MetadataRequestTopic{}}
		response, err := request.RequestWith(ctx, pending[0])
		if err == nil && len(response.Brokers) >= len(addresses) {
			pending = pending[1:]
		} else {
			time.Sleep(100 * time.Millisecond)
		}
	}
	return ctx.Err()
}

// announce starts the console and the registry and explains how to connect, once all nodes serve.
func (c *localCluster) announce(ctx context.Context, lock *sync.Mutex) {
	var addresses []string
	for n := 1; n <= c.nodes; n++ {
		addresses = append(addresses, c.member(n).Clients)
	}
	if err := awaitBrokers(ctx, addresses); err != nil {
		return // the nodes are stopping
	}
	if url := c.registry.URL(); url != "" {
		c.web.UseRegistry(url, c.registry.Transport())
	}
	logger := slog.New(logging.New(c.console.Err, logging.Options{Now: c.console.Now}))
	err := cmp.Or(c.registry.StartPlaintext(addresses, filepath.Join(c.dir, "node-1"), logger),
		c.web.StartPlaintext(ctx, addresses))
	lock.Lock()
	defer lock.Unlock()
	fmt.Fprintf(c.console.Out, `
%d nodes are listening. Use any or all of them as bootstrap brokers:
  export ODRADEK_BOOTSTRAP=%s
Try:
  odradek topics create orders --partitions 3 && odradek topics describe orders
  kill -9 a node (the PIDs are above), then describe the topic again

`, c.nodes, strings.Join(addresses, ","))
	if err != nil {
		fmt.Fprintln(c.console.Err, "odradek:", clierr.Format(err))
		return
	}
	if url := c.registry.URL(); url != "" {
		fmt.Fprintf(c.console.Out, "Schema registry: %s\n\n", url)
	}
	if url := c.web.URL(); url != "" {
		fmt.Fprintf(c.console.Out, "Console: %s\n\n", url)
	}
}
