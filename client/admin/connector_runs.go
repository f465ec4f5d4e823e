package admin

import (
	"cmp"
	"context"
	"encoding/json"
	"errors"
	"slices"
	"strings"
	"time"

	"github.com/twmb/franz-go/pkg/kadm"
	"github.com/twmb/franz-go/pkg/kgo"

	"odradek/client/connectapi"
	"odradek/core/protocol/statetopic"
	"odradek/netio/wait"
)

// The connectors of `connect run` are read from the config and status topics of their groups, whose
// records package connect/internal/herder defines.

const (
	// runSilenceMax is the age of its last report at which a run no longer counts as alive.
	runSilenceMax = 10 * time.Second
	// runSkewMax is how far a run's clock can be behind. A report that is not older than this, and
	// not recent either, is checked by waiting for the next one.
	runSkewMax = 2 * time.Minute
	// runWorker takes the place of the worker's ID.
	runWorker = "connect run"
)

// ConnectorRuns are the connectors that run or have run in the foreground.
type ConnectorRuns struct {
	// Connectors have only the setting connector.class. One is RUNNING while its process reports,
	// STOPPED if that has exited, and otherwise UNASSIGNED.
	Connectors map[string]connectapi.Connector
	// HasWorkers is set if workers are known to have used the cluster.
	HasWorkers bool
}

// ReadConnectorRuns reads the runs of all groups whose topics the client may describe.
func ReadConnectorRuns(ctx context.Context, client *kgo.Client) (ConnectorRuns, error) {
	m, err := ReadMetadata(ctx, client)
	if err != nil {
		return ConnectorRuns{}, err
	}
	runs := ConnectorRuns{Connectors: map[string]connectapi.Connector{}}
	var others []string
	for _, topic := range m.Topics.Names() {
		group, found := strings.CutSuffix(topic, "-configs")
		if !found {
			continue
		}
		if !isRunGroup(m.Topics, group) {
			others = append(others, topic)
			continue
		}
		connectors, err := readRunGroup(ctx, client, m.Topics[topic], m.Topics[group+"-status"])
		if err != nil {
			return runs, err
		}
		for _, c := range connectors {
			if runs.Connectors[c.Status.Name].Status.Connector.State != connectapi.Running {
				runs.Connectors[c.Status.Name] = c
			}
		}
	}
	for _, kind := range StateKinds(ctx, client, others...) {
		runs.HasWorkers = runs.HasWorkers || kind == statetopic.ConnectorConfigs
	}
	return runs, nil
}

// isRunGroup recognizes runs by their offset topics, of which each connector has its own.
func isRunGroup(topics kadm.TopicDetails, group string) bool {
	isOffsetTopic := func(name string) bool { return strings.HasPrefix(name, group+"-offsets-") }
	return topics.Has(group+"-status") && slices.ContainsFunc(topics.Names(), isOffsetTopic)
}

// storedRun is a record of the config topic.
type storedRun struct {
	Name   string
	Source bool
	Tasks  int
	// Config has the ID of the latest run as "run", and "successor" if another group has taken over.
	Config connectapi.Config
	Halts  []struct {
		Task        int
		Part, Cause string
	}
}

// storedTask is the key and the value of a record of the status topic.
type storedTask struct {
	key    struct{ Task int }
	record *kgo.Record
	Member string // the ID of the run
	Task   struct {
		State, Error              string
		Records, Rejected, Losses int64
		Failures                  int
		Halted                    bool
		Parts                     []connectapi.Part
	}
}

func readRunGroup(
	ctx context.Context, client *kgo.Client, configTopic, statusTopic kadm.TopicDetail,
) (connectors []connectapi.Connector, _ error) {
	configs, statuses := &table{topic: configTopic}, &table{topic: statusTopic}
	if err := configs.update(ctx, client); err != nil {
		return nil, err
	}
	if err := statuses.update(ctx, client); err != nil {
		return nil, err
	}
	var stored []storedRun
	for key, record := range configs.records {
		var r storedRun
		if !strings.HasPrefix(key, "v1/connector/") || json.Unmarshal(record.Value, &r) != nil {
			continue
		}
		if moved := r.Tasks == 0 && r.Config["successor"] != ""; r.Config["run"] != "" && !moved {
			stored = append(stored, r)
		}
	}
	now, firstEnd, tasks := time.Now(), statuses.next, tasksByRun(statuses)
	isAlive := func(t storedTask) bool {
		return t.record.Offset >= firstEnd || now.Sub(t.record.Timestamp).Abs() < runSilenceMax
	}
	isDoubtful := func(r storedRun) bool {
		mayBeSkewed := func(t storedTask) bool { return now.Sub(t.record.Timestamp) < runSkewMax }
		own := tasks[r.Config["run"]]
		return !slices.ContainsFunc(own, isAlive) && slices.ContainsFunc(own, mayBeSkewed)
	}
	deadline := now.Add(connectapi.RunReportInterval + time.Second)
	for slices.ContainsFunc(stored, isDoubtful) && time.Now().Before(deadline) {
		wait.Sleep(ctx, connectapi.RunReportInterval/10)
		if err := statuses.update(ctx, client); err != nil {
			return nil, err
		}
		tasks = tasksByRun(statuses)
	}
	for _, r := range stored {
		own := tasks[r.Config["run"]]
		connectors = append(connectors, r.describe(own, slices.ContainsFunc(own, isAlive)))
	}
	return connectors, nil
}

func tasksByRun(statuses *table) map[string][]storedTask {
	all := map[string][]storedTask{}
	for key, record := range statuses.records {
		t := storedTask{record: record}
		fields, found := strings.CutPrefix(key, "v1/status/")
		err := errors.Join(json.Unmarshal([]byte(fields), &t.key), json.Unmarshal(record.Value, &t))
		if found && err == nil {
			all[t.Member] = append(all[t.Member], t)
		}
	}
	return all
}

// describe returns the state of a run. One that has exited has deleted the statuses of its tasks.
func (r storedRun) describe(stored []storedTask, alive bool) connectapi.Connector {
	s := connectapi.Status{Name: r.Name, Type: "sink",
		Connector: connectapi.State{State: connectapi.Stopped, Worker: runWorker}}
	if r.Source {
		s.Type = "source"
	}
	if alive {
		s.Connector.State = connectapi.Running
	} else if len(stored) > 0 {
		s.Connector.State = connectapi.Unassigned
	}
	for _, t := range stored {
		s.Tasks = append(s.Tasks, t.describe(alive))
	}
	for _, h := range r.Halts {
		if len(stored) == 0 && h.Part == "" {
			state := connectapi.State{State: connectapi.Failed, Worker: runWorker, Trace: h.Cause}
			s.Tasks = append(s.Tasks, connectapi.TaskState{ID: h.Task, State: state, Halted: true})
		}
	}
	slices.SortFunc(s.Tasks, func(a, b connectapi.TaskState) int { return cmp.Compare(a.ID, b.ID) })
	config := connectapi.Config{"connector.class": r.Config["connector.class"]}
	return connectapi.Connector{Status: s, Info: connectapi.Info{Name: r.Name, Config: config}}
}

func (t storedTask) describe(alive bool) connectapi.TaskState {
	s := connectapi.TaskState{ID: t.key.Task,
		State:   connectapi.State{State: t.Task.State, Worker: runWorker, Trace: t.Task.Error},
		Records: &t.Task.Records, Rejected: &t.Task.Rejected, Failures: &t.Task.Failures,
		Losses: &t.Task.Losses, Halted: t.Task.Halted, FailedParts: t.Task.Parts}
	if !alive {
		s.State.State = connectapi.Unassigned
		s.Trace = strings.TrimSpace("the process has stopped reporting: it was killed, or cannot " +
			"reach the cluster\n" + s.Trace)
	}
	return s
}
