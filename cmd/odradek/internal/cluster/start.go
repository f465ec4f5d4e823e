package cluster

import (
	"bufio"
	"context"
	"errors"
	"fmt"
	"io"
	"net"
	"os"
	"os/exec"
	"path/filepath"
	"runtime"
	"strings"
	"sync"
	"syscall"
	"time"

	"github.com/spf13/cobra"

	"odradek/cmd/odradek/internal/clierr"
	"odradek/cmd/odradek/internal/cmdline"
	"odradek/cmd/odradek/internal/console"
	"odradek/jepsen/live"
)

// controllerPortsFrom is how far the ports for controllers are above those for clients.
const controllerPortsFrom = 1000

// NodesMax is more nodes than a machine is tried with.
const NodesMax = 15

// clusterStart is what `odradek cluster start` was asked for.
type clusterStart struct {
	console *console.Console
	nodes   int
	port    int
	dir     string
}

func clusterStartCommand(c *console.Console) *cobra.Command {
	s := &clusterStart{console: c}
	command := &cobra.Command{
		Use:   "start [flags]",
		Short: "Run several nodes on this machine, as a cluster to try",
		Long: `Run several nodes on this machine, each a process of its own, as a cluster to try.
They divide its cores, elect an active controller and copy topics from each other: kill one, and
the others go on.
Ctrl-C stops all of them. Their data stay, and the next start goes on with them.`,
		Example: cmdline.Examples(
			"odradek cluster start",
			"odradek cluster start --nodes 5 --dir /tmp/cluster --port 19092",
		),
		Args: cmdline.Args(0, 0, "nothing"),
		RunE: func(command *cobra.Command, _ []string) error {
			if s.nodes < 2 || s.nodes > NodesMax {
				return clierr.Usagef("--nodes is 2 to %d; for one node there is `odradek serve`", NodesMax)
			}
			if s.port < 1 || s.port+controllerPortsFrom+s.nodes > 65535 {
				return clierr.Usagef("--port is 1 to %d", 65535-controllerPortsFrom-s.nodes)
			}
			return s.run(command.Context())
		},
	}
	flags := command.Flags()
	flags.IntVar(&s.nodes, "nodes", 3, "run `N` nodes")
	flags.IntVar(&s.port, "port", 9092, "the first node listens at `PORT`, the others behind it")
	flags.StringVar(&s.dir, "dir", "odradek-cluster", "keep the data of all nodes in `DIRECTORY`")
	return command
}

// member is a node as the others know it; nodes count from 1.
func (s *clusterStart) member(node int) live.Member {
	at := func(port int) string { return fmt.Sprint("127.0.0.1:", port+node-1) }
	return live.Member{ID: node, Clients: at(s.port),
		Peers: at(s.port + controllerPortsFrom)}
}

// arguments are those of a node's process.
func (s *clusterStart) arguments(node int) []string {
	var all []live.Member
	for n := 1; n <= s.nodes; n++ {
		all = append(all, s.member(n))
	}
	return append([]string{"serve", "--log.dirs", filepath.Join(s.dir, fmt.Sprint("node-", node))},
		s.member(node).Arguments(all...)...)
}

// cores is a node's share of the machine. With a shard for every core in each node they would
// wait for each other, and have a journal each to flush.
func (s *clusterStart) cores() int { return (runtime.GOMAXPROCS(0) + s.nodes - 1) / s.nodes }

// run starts the nodes, tells how to reach them, and waits until all have ended.
func (s *clusterStart) run(ctx context.Context) error {
	self, err := os.Executable()
	if err != nil {
		return clierr.Wrap("find this program", err)
	}
	if err := os.MkdirAll(s.dir, 0o755); err != nil {
		return clierr.Wrap("make the directory of the cluster", err)
	}
	var all sync.WaitGroup
	var lock sync.Mutex
	var ended []error
	for n := 1; n <= s.nodes; n++ {
		node := exec.CommandContext(ctx, self, s.arguments(n)...)
		node.Env = append(os.Environ(), fmt.Sprint("GOMAXPROCS=", s.cores()))
		node.Cancel = func() error { return node.Process.Signal(syscall.SIGTERM) }
		node.SysProcAttr = &syscall.SysProcAttr{Setpgid: true} // Ctrl-C is for this process alone
		out, in := io.Pipe()
		node.Stdout, node.Stderr = in, in
		if err := node.Start(); err != nil {
			return clierr.Wrap(fmt.Sprintf("start node %d", n), err)
		}
		all.Add(2)
		go func() { // ends with the node's output
			defer all.Done()
			s.relay(out, n, &lock)
		}()
		go func() { // ends with the node
			defer all.Done()
			err := node.Wait()
			in.Close()
			lock.Lock()
			defer lock.Unlock()
			if ctx.Err() == nil {
				fmt.Fprintf(s.console.Err, "node %d has ended: %v\n", n, err)
				ended = append(ended, err)
			}
		}()
	}
	go s.greet(ctx, &lock) // ends when the nodes serve, or with the context
	all.Wait()
	if ctx.Err() == nil {
		return clierr.Wrap("run the cluster", errors.Join(ended...))
	}
	return nil
}

// relay prints what a node says, with its number before each line.
func (s *clusterStart) relay(out io.Reader, node int, lock *sync.Mutex) {
	for lines := bufio.NewScanner(out); lines.Scan(); {
		lock.Lock()
		fmt.Fprintf(s.console.Err, "node %d | %s\n", node, lines.Text())
		lock.Unlock()
	}
}

// greet says how to connect and what to try, once all nodes take connections.
func (s *clusterStart) greet(ctx context.Context, lock *sync.Mutex) {
	var addresses []string
	for n := 1; n <= s.nodes; n++ {
		addresses = append(addresses, s.member(n).Clients)
	}
	for up := 0; up < s.nodes; time.Sleep(100 * time.Millisecond) {
		if ctx.Err() != nil {
			return
		}
		for up < s.nodes {
			conn, err := net.DialTimeout("tcp", addresses[up], time.Second)
			if err != nil {
				break
			}
			conn.Close()
			up++
		}
	}
	lock.Lock()
	defer lock.Unlock()
	fmt.Fprintf(s.console.Out, `
%d nodes listen. Connect to any of them, or say all:
  export ODRADEK_BOOTSTRAP=%s
Try:
  odradek topics create orders --partitions 3 && odradek topics describe orders
  kill -9 one of them, and look again
`, s.nodes, strings.Join(addresses, ","))
}
