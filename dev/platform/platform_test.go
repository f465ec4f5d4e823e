package platform

import (
	"encoding/json"
	"errors"
	"fmt"
	"os"
	"strings"
	"testing"

	"odradek/dev/testkit/suite"
	"odradek/streams"
)

func TestPlatform(t *testing.T) {
	released, current := os.Getenv("RELEASED_BIN"), os.Getenv("ODRADEK_BIN")
	if released == "" || current == "" {
		t.Skip("needs RELEASED_BIN and ODRADEK_BIN; run make platform")
	}
	p := newPipeline(t, released)
	p.write()
	p.verify("released version")
	p.awaitRows("remote describe "+ordersTopic, func(r row) bool { return isZero(r.Lag) })
	p.upgrade(current)
	p.loseNode()
	p.loseAllDisks()
	p.loseRecords()
}

func (p *pipeline) upgrade(binary string) {
	p.binary = binary
	for node := range nodeCount {
		p.write()
		p.stop(nodeName(node))
		p.write()
		p.startNode(node)
		p.awaitHealthy()
	}
	p.write()
	for _, name := range []string{"registry", "worker", "queue"} {
		p.stop(name)
	}
	p.startRegistry()
	p.startWorker()
	p.startQueue()
	p.write()
	p.verify("rolling upgrade")
	p.setLossWindow("2000")
}

func (p *pipeline) setLossWindow(millis string) {
	p.run("configs", "alter", "brokers", "remote.storage.loss.window.ms="+millis, "--yes")
}

func (p *pipeline) loseNode() {
	p.write()
	p.loseDisk(0)
	p.write()
	p.verify("lost node")
	p.startNode(0)
	p.write()
	p.awaitHealthy()
	p.verify("replaced node")
}

// loseAllDisks loses a cluster that has uploaded everything, including a backlog of the stream.
func (p *pipeline) loseAllDisks() {
	p.awaitQueue()
	repeated := p.repeatedJobs()
	p.stopStream()
	p.write()
	p.await(func() error {
		archived, err := p.archived()
		if len(archived) != len(p.sql(selectOrders)) {
			return fmt.Errorf("the bucket has %d orders: %v", len(archived), err)
		}
		return nil
	})
	p.awaitUploads()
	p.restore()
	p.write()
	// The new schema must not get the ID of an old one.
	p.sql("ALTER TABLE orders ADD COLUMN note text")
	p.write()
	p.startApplications()
	p.verify("restore")
	if now := p.repeatedJobs(); now != repeated {
		p.t.Errorf("the queue has repeated %d acknowledged jobs", now-repeated)
	}
	_, err := p.try("stranger", "consume", "charges")
	if err == nil || !strings.Contains(err.Error(), "TOPIC_AUTHORIZATION_FAILED") {
		p.t.Errorf("a restored user without ACLs gets: %v", err)
	}
}

// loseRecords loses a cluster whose last orders have reached the targets but not the bucket. The
// source and the stream must stop. After their remedies, new orders reuse the lost offsets.
func (p *pipeline) loseRecords() {
	p.awaitUploads()
	p.setLossWindow("3600000")
	p.run("configs", "alter", "topic", ordersTopic, "segment.ms=1h", "local.retention.ms=1h", "--yes")
	p.write()
	p.verify("before the second loss")
	p.awaitQueue()
	p.stopStream()
	p.awaitStateUploads()
	p.restore()
	p.startApplications()
	p.acceptLossInSource()
	p.acceptLossInStream()
	p.write()
	p.write()
	p.verify("restore with lost records")
}

// acceptLossInSource continues without a snapshot, because the targets have every row.
func (p *pipeline) acceptLossInSource() {
	connect := func(args ...string) (string, error) {
		return p.try("admin", append([]string{"connect"}, append(args, "--url", p.api.URL)...)...)
	}
	p.await(func() error {
		status, err := connect("status", "capture", "--json")
		if !strings.Contains(status, "odradek connect offsets reset capture") {
			return fmt.Errorf("the source names no remedy: %s: %v", status, err)
		}
		return nil
	})
	config := p.connectors()["capture"]
	config["snapshot.mode"] = "no_data"
	suite.NoError(p.t, p.api.Put(p.t.Context(), "capture", config))
	for _, step := range []string{"stop capture", "offsets reset capture --yes", "resume capture"} {
		_, err := connect(strings.Fields(step)...)
		suite.NoError(p.t, err)
	}
	p.await(func() error {
		offsets, err := connect("offsets", "show", "capture")
		if !strings.Contains(offsets, "lsn") {
			return fmt.Errorf("the source has not started: %v", err)
		}
		return nil
	})
}

// acceptLossInStream keeps the sums, which include the lost orders.
func (p *pipeline) acceptLossInStream() {
	p.await(func() error {
		if len(p.streamExit) == 0 {
			return errors.New("the stream application runs although its input is lost")
		}
		return nil
	})
	err := <-p.streamExit
	if !errors.Is(err, streams.ErrIncompatible) || !strings.Contains(err.Error(), "--accept-restore") {
		p.t.Fatalf("the stream application names no remedy: %v", err)
	}
	p.run("streams", "reset", "billing", "--accept-restore", "--execute")
	p.startStream()
}

// restore replaces all nodes. The registry keeps running, and creates its topics again.
func (p *pipeline) restore() {
	p.kill("worker")
	p.kill("queue")
	for node := range nodeCount {
		p.loseDisk(node)
	}
	p.startEmpty()
	p.await(func() error {
		_, err := p.try("admin", "topics", "describe", "_schemas")
		return err
	})
	p.run("remote", "restore", "--all", "--yes", "--encryption-key-file", p.path("password"))
	p.awaitHealthy()
}

// row has the fields of the commands that the test waits for. A nil number is unknown.
type row struct {
	Backup                string
	Backlog, Lag, Records *int64
}

func isZero(n *int64) bool { return n != nil && *n == 0 }

// awaitQueue waits until every job is acknowledged.
func (p *pipeline) awaitQueue() {
	p.awaitRows("queues list", func(r row) bool { return isZero(r.Backlog) })
}

// awaitUploads waits until `remote describe` shows that a disaster would lose nothing.
func (p *pipeline) awaitUploads() {
	p.awaitRows("remote describe", func(r row) bool { return isZero(r.Records) })
}

func (p *pipeline) awaitStateUploads() {
	p.awaitRows("remote describe",
		func(r row) bool { return isZero(r.Records) || r.Backup == "tiered" })
}

// awaitRows repeats a command until all its rows are ready.
func (p *pipeline) awaitRows(command string, ready func(row) bool) {
	p.await(func() error {
		rows, err := p.try("admin", strings.Fields(command+" --json")...)
		for line := range strings.Lines(rows) {
			var r row
			suite.NoError(p.t, json.Unmarshal([]byte(line), &r))
			if !ready(r) {
				return fmt.Errorf("%s shows %s", command, line)
			}
		}
		return err
	})
}
