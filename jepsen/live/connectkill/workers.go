package connectkill

import (
	"context"
	"errors"
	"fmt"
	"maps"
	"math/rand/v2"
	"os/exec"
	"path/filepath"
	"strings"
	"time"

	"odradek/client/connectapi"
	"odradek/jepsen/process"
	"odradek/netio/loopback"
)

const (
	sourceConnector, upsertSink, appendSink = "source", "upserts", "appends"

	sessionTimeout = 6 * time.Second // the shortest that brokers accept by default
	requestTimeout = 20 * time.Second
)

type worker struct {
	id, address string
	process     *process.Process // nil while killed
}

func (w *worker) kill() {
	w.process.Kill()
	w.process = nil
}

// startWorkers starts the workers that are not running.
func (r *run) startWorkers() (err error) {
	for len(r.workers) < r.Workers {
		r.workers = append(r.workers, &worker{id: fmt.Sprint("worker-", len(r.workers)+1)})
	}
	for _, w := range r.workers {
		if w.process != nil {
			continue
		}
		if w.address, err = loopback.FreeAddress(); err != nil {
			return err
		}
		command := exec.Command(r.Binary, "connect", "worker", "--id", w.id, "--listen", w.address,
			"--bootstrap", strings.Join(r.bootstrap, ","), "--session-timeout", sessionTimeout.String(),
			"--replication-factor", fmt.Sprint(brokerCount))
		if w.process, err = r.startProcess(w.id, command); err != nil {
			return err
		}
	}
	return nil
}

// startProcess starts a command whose log is NAME.log in the run's directory.
func (r *run) startProcess(name string, command *exec.Cmd) (*process.Process, error) {
	return process.Start(command,
		process.Options{Name: name, LogPath: filepath.Join(r.Dir, name+".log")})
}

// victim chooses the worker to kill or pause: in odd rounds the worker that runs the source task,
// and otherwise a random worker.
func (r *run) victim() *worker {
	ctx, cancel := context.WithTimeout(r.ctx, requestTimeout)
	defer cancel()
	status, _ := r.api().Status(ctx, sourceConnector) // on error, a random worker is chosen
	for _, w := range r.workers {
		if r.round%2 == 1 && len(status.Tasks) > 0 && w.id == status.Tasks[0].Worker {
			return w
		}
	}
	return r.workers[rand.N(len(r.workers))]
}

func (r *run) createConnectors() error {
	sink := func(own map[string]string) map[string]string {
		maps.Copy(own, map[string]string{"connector.class": "postgres-sink", "tasks.max": "2",
			"connection.url": r.target.URL(database), "collection.name.format": "${source.table}"})
		return own
	}
	for name, config := range map[string]map[string]string{
		appendSink: sink(map[string]string{"topics": topicOf(historyTable)}),
		upsertSink: sink(map[string]string{"topics": strings.Join(topicsOf(keyedTables()), ","),
			"insert.mode": "upsert", "primary.key.mode": "record_key", "delete.enabled": "true"}),
		sourceConnector: {"connector.class": "postgres-source", "topic.prefix": topicPrefix,
			"database.hostname": "127.0.0.1", "database.port": fmt.Sprint(r.source.Port),
			"database.user": r.source.User, "database.password": r.source.Password,
			"database.dbname": database},
	} {
		for _, converter := range []string{"key.converter", "value.converter"} {
			config[converter] = "org.apache.kafka.connect.json.JsonConverter"
			config[converter+".schemas.enable"] = "false"
		}
		put := func(api *connectapi.Client, ctx context.Context, name string) error {
			return api.Put(ctx, name, config)
		}
		if err := r.send(put, name); err != nil {
			return err
		}
	}
	return nil
}

// send repeats an idempotent request about a connector until it succeeds.
func (r *run) send(request func(*connectapi.Client, context.Context, string) error,
	connector string) error {
	return r.await(func() error {
		ctx, cancel := context.WithTimeout(r.ctx, requestTimeout)
		defer cancel()
		return request(r.api(), ctx, connector)
	})
}

// api returns a client of a random running worker. Its requests fail if there is none.
func (r *run) api() *connectapi.Client {
	for _, i := range rand.Perm(len(r.workers)) {
		if w := r.workers[i]; w.process != nil {
			return &connectapi.Client{URL: "http://" + w.address}
		}
	}
	return &connectapi.Client{}
}

// statuses returns the state of the connectors, as detail for a timeout.
func (r *run) statuses() error {
	ctx, cancel := context.WithTimeout(r.ctx, requestTimeout)
	defer cancel()
	connectors, err := r.api().Connectors(ctx)
	for _, connector := range connectors {
		err = errors.Join(err, fmt.Errorf("%+v", connector.Status))
	}
	return err
}
