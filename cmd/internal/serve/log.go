package serve

import (
	"errors"
	"fmt"
	"os"
	"os/signal"
	"strings"
	"syscall"
	"time"

	"odradek/cmd/internal/cli"
	"odradek/core/env"
	"odradek/core/metadata/config"
	"odradek/node/logging"
)

// logCloseTimeout is how long an exiting process waits for a blocked stderr.
const logCloseTimeout = 5 * time.Second

// stderrLog is the log of `odradek serve`.
type stderrLog struct {
	// Handler is nil until open is called.
	*logging.Handler
	console    *cli.Console
	queue      *logging.Queue
	brokenPipe chan os.Signal
	json       bool
	// served is set once the node has served clients.
	served bool
}

// open creates the log handler. It implements nodeopts.Options.OpenLog.
func (l *stderrLog) open(layers config.Layers) *logging.Handler {
	format, _, _ := layers.BrokerValue(config.LoggerFormat)
	l.json = format == "json"
	l.queue = logging.NewQueue(l.console.Err, func(lines int) {
		l.Always(env.LevelWarn, "log lines dropped because stderr was blocked", "count", lines)
	})
	l.Handler = logging.New(l.queue, logging.Options{JSON: l.json, Now: l.console.Now})
	// Catch SIGPIPE so that the node keeps running if stderr is a pipe whose reader has exited. By
	// default, a Go program exits when it writes to such a pipe.
	l.brokenPipe = make(chan os.Signal, 1)
	signal.Notify(l.brokenPipe, syscall.SIGPIPE)
	return l.Handler
}

// close logs the error that stopped the node, if any, and flushes the log. In text format, a
// startup error is not logged but returned, so that it is printed like any other command's error.
func (l *stderrLog) close(err error) error {
	if l.Handler == nil {
		return err
	}
	defer signal.Stop(l.brokenPipe)
	l.Flush()
	logged := err != nil && !errors.Is(err, cli.ErrInterrupted) && (l.json || l.served)
	if logged {
		text := "node failed: " + cli.FormatWith(err, cli.ExplainSystem)
		for line := range strings.SplitSeq(text, "\n") {
			l.Always(env.LevelError, line)
		}
	}
	if flushed := l.queue.Close(logCloseTimeout); logged || err != nil && !flushed {
		return errors.Join(cli.ErrLogged, err)
	}
	return err
}

// announceContainer prints the lines that Apache Kafka logs when it is ready, which container tools
// wait for.
func (l *stderrLog) announceContainer(node *config.Node) {
	text := fmt.Sprintf(containerReady, node.NodeID, node.NodeID)
	if !l.json {
		go fmt.Fprint(l.console.Out, text) // a blocked stdout must not prevent shutdown
		return
	}
	for line := range strings.Lines(text) {
		l.Always(env.LevelInfo, strings.TrimSpace(line))
	}
}
