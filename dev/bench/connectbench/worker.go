package main

import (
	"bytes"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"maps"
	"net/http"
	"os"
	"path/filepath"
	"syscall"

	"github.com/twmb/franz-go/pkg/kadm"
	"github.com/twmb/franz-go/pkg/kgo"

	"odradek/jepsen/measure"
	"odradek/netio/loopback"
)

// javaProperties configures a Kafka Connect worker in distributed mode, the only mode that supports
// exactly-once sources.
const javaProperties = `bootstrap.servers=%s
listeners=http://%s
group.id=java-connect
config.storage.topic=java-connect-configs
config.storage.replication.factor=1
offset.storage.topic=java-connect-offsets
offset.storage.replication.factor=1
offset.storage.partitions=1
status.storage.topic=java-connect-status
status.storage.replication.factor=1
status.storage.partitions=1
key.converter=org.apache.kafka.connect.json.JsonConverter
value.converter=org.apache.kafka.connect.json.JsonConverter
exactly.once.source.support=enabled
plugin.discovery=service_load
session.timeout.ms=60000
producer.batch.size=262144
`

// worker is one side's Connect worker, and a consumer of its output.
type worker struct {
	side, broker, dir string
	binary            string // of the Go side
	address           string
	process           *measure.Process
	output            *kgo.Client
	// onResume, if set, is the first step of each round.
	onResume func(context.Context) error
}

func (w *worker) start(ctx context.Context, b *bench) (err error) {
	if w.address, err = loopback.FreeAddress(); err != nil {
		return err
	}
	command, quit := []string{w.binary, "connect", "worker", "--bootstrap", w.broker,
		"--listen", w.address, "--session-timeout", "60s",
		"--allow-dir", w.dir, "--allow-host", "127.0.0.1"}, syscall.SIGTERM
	if w.side == javaSide {
		path := filepath.Join(w.dir, "worker.properties")
		properties := fmt.Appendf(nil, javaProperties, w.broker, w.address)
		if err := os.WriteFile(path, properties, 0o600); err != nil {
			return err
		}
		command, quit = b.JavaCommand("-cp", b.ClassPath+":"+b.debeziumJars,
			"org.apache.kafka.connect.cli.ConnectDistributed", path), syscall.SIGKILL
	}
	w.output, err = kgo.NewClient(kgo.SeedBrokers(w.broker),
		kgo.FetchIsolationLevel(kgo.ReadCommitted()))
	if err != nil {
		return err
	}
	if w.process, err = measure.Start(command, quit); err != nil {
		return err
	}
	return w.runUntil(ctx, func(ctx context.Context) (bool, error) {
		return w.request(ctx, http.MethodGet, "/health", nil) == nil, nil
	})
}

func (w *worker) stop() {
	if w.process != nil {
		w.process.Stop()
	}
	if w.output != nil {
		w.output.Close()
	}
}

// runUntil resumes the paused worker process, lets it run until done returns true, and pauses it
// again. Its resource usage is not recorded.
func (w *worker) runUntil(ctx context.Context, done func(context.Context) (bool, error)) error {
	if _, err := w.process.Round(ctx, done); err != nil {
		return fmt.Errorf("%s: %w", w.side, err)
	}
	return nil
}

// createOutput creates the topic SIDE.NAME, and subscribes the output consumer to it.
func (w *worker) createOutput(ctx context.Context, name string, partitions int32) error {
	_, err := kadm.NewClient(w.output).CreateTopic(ctx, partitions, 1, nil, w.side+"."+name)
	w.output.AddConsumeTopics(w.side + "." + name)
	return err
}

// createConnector creates a connector on the worker, which must be running. The settings in
// javaTuning are added to config only on the Java side.
func (w *worker) createConnector(
	ctx context.Context, name string, config, javaTuning map[string]string,
) error {
	if w.side == javaSide {
		maps.Copy(config, javaTuning)
		// The default, one transaction for each poll, would commit more often than Odradek does.
		config["transaction.boundary"], config["transaction.boundary.interval.ms"] = "interval", "100"
	}
	body, err := json.Marshal(config)
	if err != nil {
		return err
	}
	return w.request(ctx, http.MethodPut, "/connectors/"+name+"/config", body)
}

func (w *worker) request(ctx context.Context, method, path string, body []byte) error {
	url := "http://" + w.address + path
	request, err := http.NewRequestWithContext(ctx, method, url, bytes.NewReader(body))
	if err != nil {
		return err
	}
	request.Header.Set("Content-Type", "application/json")
	// Do not reuse the connection: after being paused, the worker would close it as idle.
	request.Close = true
	response, err := http.DefaultClient.Do(request)
	if err != nil {
		return err
	}
	defer response.Body.Close()
	if response.StatusCode < http.StatusMultipleChoices {
		return nil
	}
	text, err := io.ReadAll(response.Body)
	return errors.Join(fmt.Errorf("%s %s: %s: %s", method, path, response.Status, text), err)
}

// round resumes the worker, lets it run until it has committed the expected output, and returns its
// resource usage.
func (w *worker) round(ctx context.Context, want *digest) (measure.Usage, error) {
	got, first := newDigest(), w.onResume
	return w.process.Round(ctx, func(ctx context.Context) (done bool, err error) {
		if first != nil {
			err, first = first(ctx), nil
			return false, err
		}
		if err := got.consume(ctx, w.output, want.records); err != nil || got.records < want.records {
			return false, err
		}
		return true, got.check(want)
	})
}
