package console

import (
	"context"
	"math"
	"slices"

	"odradek/client/connectapi"
	"odradek/cmd/odradek/internal/console/web"
)

// connectorAction is a call to the worker that changes the named connector.
type connectorAction func(ctx context.Context, name string) error

func pauseConnector(r *connectorRequest) error {
	return r.requestState("pause", connectapi.Paused, r.worker.Pause)
}
func resumeConnector(r *connectorRequest) error {
	return r.requestState("resume", connectapi.Running, r.worker.Resume)
}

func stopConnector(r *connectorRequest) error {
	return r.requestState("stop", connectapi.Stopped, r.worker.Stop)
}

func restartConnector(r *connectorRequest) error {
	task, err := r.Int("task", -1, 0, math.MaxInt32)
	if err != nil {
		return err
	}
	return r.requestState("restart", "", func(ctx context.Context, name string) error {
		if task >= 0 {
			return r.worker.RestartTask(ctx, name, int(task))
		}
		return r.worker.Restart(ctx, name, r.Field("failed") != "")
	})
}

// requestState applies an action to the connector and redirects to its page. If state is not empty,
// it first waits briefly for the connector to reach that state.
func (r *connectorRequest) requestState(verb, state string, call connectorAction) error {
	if err := r.apply(verb+" the connector", call); err != nil {
		return err
	}
	if state != "" {
		r.awaitState(r.name, state)
	}
	return r.Done(r.path, "%s requested.", stateLabel(verb))
}

// awaitState waits briefly for a connector and its tasks to reach a state, so that the next page
// offers the actions for that state.
func (r *connectorRequest) awaitState(name, state string) {
	pending := func(t connectapi.TaskState) bool {
		return t.State.State != state && t.State.State != connectapi.Failed
	}
	r.Await(func(ctx context.Context) bool {
		status, err := r.worker.Status(ctx, name)
		all := append(status.Tasks, connectapi.TaskState{State: status.Connector})
		return err == nil && !slices.ContainsFunc(all, pending)
	})
}

func resetConnectorOffsets(r *connectorRequest) error {
	if err := r.Confirm(web.Confirmation{Title: "Reset the offsets of " + r.name + "?",
		Text: "All committed offsets are deleted. Once resumed, the connector copies everything " +
			"again, which can duplicate data at its destination.",
		Button: "Reset offsets", Cancel: r.path + "/offsets"}); err != nil {
		return err
	}
	if err := r.apply("reset the offsets", r.worker.ResetOffsets); err != nil {
		return err
	}
	return r.Done(r.path+"/offsets", "Reset the offsets.")
}

func deleteConnector(r *connectorRequest) error {
	if err := r.Confirm(web.Confirmation{Title: "Delete connector " + r.name + "?",
		Text: "Its tasks stop and its settings are deleted. Its topics and offsets remain, so a new " +
			"connector with the same name continues where it stopped. A PostgreSQL source's " +
			"replication slot also remains, and retains WAL until you drop it.",
		Button: "Delete connector", Cancel: r.path}); err != nil {
		return err
	}
	if err := r.apply("delete the connector", r.worker.Delete); err != nil {
		return err
	}
	return r.Done("/connectors", "Deleted connector %s.", r.name)
}

// apply runs an action on the connector. It reads the settings first, so that it can hide their
// secrets in an error.
func (r *connectorRequest) apply(op string, call connectorAction) error {
	s, err := r.settings()
	if err != nil {
		return err
	}
	return s.explain(op, call(r.Context(), r.name))
}
