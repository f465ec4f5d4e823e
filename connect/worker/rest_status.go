package worker

import (
	"errors"
	"net/http"
	"strconv"

	"odradek/client/connectapi"
	"odradek/connect/internal/control"
)

const unknownConnector = "Unknown connector: %s"

// status adds the fields that Kafka lacks only on request, because some clients reject them.
func (a *restServer) status(r *http.Request, c control.Connector) connectapi.Status {
	status := connectapi.Status{Name: c.Name, Type: connectorType(c.Source),
		Tasks:     []connectapi.TaskState{},
		Connector: connectapi.State{State: string(c.State), Worker: c.Worker, Version: kafkaVersion}}
	for i, task := range c.Tasks {
		state := connectapi.State{State: string(task.State), Worker: task.Worker, Version: kafkaVersion,
			Trace: task.Error}
		t := connectapi.TaskState{ID: i, State: state}
		if isTrue(r, "counters") {
			t.Records, t.Rejected, t.Failures = &task.Records, &task.Rejected, &task.Failures
			t.Losses, t.Halted = &task.Losses, task.Halted
			for _, p := range task.Parts {
				t.FailedParts = append(t.FailedParts, connectapi.Part(p))
			}
		}
		status.Tasks = append(status.Tasks, t)
	}
	return status
}

func (a *restServer) getStatus(r *http.Request) (response, error) {
	c, err := a.connector(r, "No status found for connector %s")
	return okResponse(a.status(r, c)), err
}

func taskIndex(r *http.Request) (int, error) {
	index, err := strconv.Atoi(r.PathValue("task"))
	if err != nil || index < 0 {
		return 0, connectapi.StatusError(http.StatusNotFound)
	}
	return index, nil
}

func (a *restServer) getTaskStatus(r *http.Request) (response, error) {
	index, err := taskIndex(r)
	if err != nil {
		return response{}, err
	}
	name := r.PathValue("name")
	c, err := a.Operations.Get(r.Context(), name)
	if err == nil && index >= len(c.Tasks) {
		err = control.ErrNotFound
	}
	if err != nil {
		return response{}, notFoundAs(err, "No status found for task %s-%d", name, index)
	}
	return okResponse(a.status(r, c).Tasks[index]), nil
}

func (a *restServer) setState(
	target control.State, status int,
) func(*http.Request) (response, error) {
	return func(r *http.Request) (response, error) {
		name := r.PathValue("name")
		err := a.Operations.SetState(r.Context(), name, target)
		return response{status: status}, notFoundAs(err, "Unknown connector %s", name)
	}
}

// restart restarts the tasks even if includeTasks is not set, because the tasks are the only part
// of a connector that runs.
func (a *restServer) restart(r *http.Request) (response, error) {
	name, onlyFailed := r.PathValue("name"), isTrue(r, "onlyFailed")
	c, err := a.Operations.Restart(r.Context(), name, control.AllTasks, onlyFailed)
	err = notFoundAs(err, unknownConnector, name)
	if !onlyFailed && !isTrue(r, "includeTasks") {
		return response{status: http.StatusNoContent}, err
	}
	if !onlyFailed {
		c.State = control.Restarting
	}
	return response{status: http.StatusAccepted, body: a.status(r, c)}, err
}

func (a *restServer) restartTask(r *http.Request) (response, error) {
	index, err := taskIndex(r)
	if err != nil {
		return response{}, err
	}
	c, err := a.connector(r, unknownConnector)
	if err != nil {
		return response{}, err
	}
	_, err = a.Operations.Restart(r.Context(), c.Name, index, false)
	err = notFoundAs(err, "Unknown task: %s-%d", c.Name, index)
	return response{status: http.StatusNoContent}, err
}

func (a *restServer) getTopics(r *http.Request) (response, error) {
	name := r.PathValue("name")
	c, err := a.Operations.Get(r.Context(), name)
	topics := map[string][]string{"topics": append([]string{}, c.Topics...)}
	return okResponse(map[string]any{name: topics}), ignoreNotFound(err)
}

func (a *restServer) resetTopics(r *http.Request) (response, error) {
	err := a.Operations.ResetTopics(r.Context(), r.PathValue("name"))
	return response{status: http.StatusAccepted}, ignoreNotFound(err)
}

// ignoreNotFound returns nil for control.ErrNotFound. The topic routes use it, because Kafka
// accepts unknown connector names on them.
func ignoreNotFound(err error) error {
	if errors.Is(err, control.ErrNotFound) {
		return nil
	}
	return err
}
