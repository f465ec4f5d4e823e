package worker

import (
	"cmp"
	"encoding/json"
	"net/http"
	"slices"
	"strings"

	"odradek/client/connectapi"
	"odradek/connect/internal/control"
)

const (
	nameSetting  = "name"
	classSetting = "connector.class"

	connectorNotFound = "Connector %s not found"
	maskRemains       = "the value contains " + hidden + " but is new or has changed; " +
		"send it with the secret itself"
)

func (a *restServer) list(r *http.Request) (response, error) {
	connectors, err := a.Operations.List(r.Context())
	expand := r.URL.Query()["expand"]
	names, expanded := []string{}, map[string]connectapi.Connector{}
	for _, c := range connectors {
		var entry connectapi.Connector
		if slices.Contains(expand, "info") {
			entry.Info = a.info(c)
		}
		if slices.Contains(expand, "status") {
			entry.Status = a.status(r, c)
		}
		names, expanded[c.Name] = append(names, c.Name), entry
	}
	if len(expand) == 0 {
		return okResponse(names), err
	}
	return okResponse(expanded), err
}

// connector returns the connector named in the URL path. missing is the format of the 404 message.
func (a *restServer) connector(r *http.Request, missing string) (control.Connector, error) {
	c, err := a.Operations.Get(r.Context(), r.PathValue("name"))
	return c, notFoundAs(err, missing, r.PathValue("name"))
}

func (a *restServer) info(c control.Connector) connectapi.Info {
	info := connectapi.Info{Name: c.Name, Config: a.mask(c.Config), Type: connectorType(c.Source),
		Tasks: make([]connectapi.TaskID, len(c.Tasks))}
	for i := range info.Tasks {
		info.Tasks[i] = connectapi.TaskID{Connector: c.Name, Task: i}
	}
	return info
}

func connectorType(source bool) string {
	if source {
		return "source"
	}
	return "sink"
}

func (a *restServer) getInfo(r *http.Request) (response, error) {
	c, err := a.connector(r, connectorNotFound)
	return okResponse(a.info(c)), err
}

func (a *restServer) getConfig(r *http.Request) (response, error) {
	c, err := a.connector(r, connectorNotFound)
	return okResponse(a.mask(c.Config)), err
}

func (a *restServer) getTasks(r *http.Request) (response, error) {
	c, err := a.connector(r, connectorNotFound)
	info, tasks := a.info(c), []any{}
	for _, id := range info.Tasks {
		tasks = append(tasks, map[string]any{"id": id, "config": info.Config})
	}
	return okResponse(tasks), err
}

func (a *restServer) delete(r *http.Request) (response, error) {
	name := r.PathValue("name")
	err := a.Operations.Delete(r.Context(), name)
	return response{status: http.StatusNoContent}, notFoundAs(err, connectorNotFound, name)
}

func (a *restServer) create(r *http.Request) (response, error) {
	var request connectapi.CreateRequest
	if err := readBody(r, &request); err != nil {
		return response{}, err
	}
	if request.Config == nil {
		return response{}, badRequest(`The request must have the form {"name": ..., "config": {...}}`)
	}
	state := cmp.Or(control.State(strings.ToUpper(request.InitialState)), control.Running)
	if state != control.Running && state != control.Paused && state != control.Stopped {
		return response{}, badRequest("initial_state must be RUNNING, PAUSED or STOPPED")
	}
	name := strings.TrimSpace(request.Name)
	return a.store(r, name, state, func(stored map[string]string) (map[string]string, error) {
		if stored != nil {
			return nil, connectapi.Errorf(http.StatusConflict, "Connector %s already exists", name)
		}
		return request.Config, nil
	})
}

func (a *restServer) put(r *http.Request) (response, error) {
	config := connectapi.Config{}
	if err := readBody(r, &config); err != nil {
		return response{}, err
	}
	return a.store(r, r.PathValue("name"), control.Running,
		func(map[string]string) (map[string]string, error) { return config, nil })
}

func (a *restServer) patch(r *http.Request) (response, error) {
	var patch json.RawMessage
	if err := readBody(r, &patch); err != nil {
		return response{}, err
	}
	name := r.PathValue("name")
	apply := func(stored map[string]string) (map[string]string, error) {
		if stored == nil {
			return nil, connectapi.Errorf(http.StatusNotFound, connectorNotFound, name)
		}
		next := a.mask(stored) // as if the client had read the masked config and sent it back
		var patched map[string]json.RawMessage
		_ = json.Unmarshal(patch, &patched) // UnmarshalJSON reports the error
		for setting, masked := range connectapi.MaskNames(stored) {
			if patched[setting] != nil { // a client that knows a salt can use the stored name
				delete(next, masked)
			}
		}
		if err := next.UnmarshalJSON(patch); err != nil {
			return nil, badRequest("Cannot read the request body: %v", err)
		}
		return next, nil
	}
	return a.store(r, name, control.Running, apply)
}

// store saves the config that edit returns, after filling in its name and masked secrets.
func (a *restServer) store(
	r *http.Request, name string, initial control.State, edit control.Edit,
) (response, error) {
	complete := func(stored map[string]string) (map[string]string, error) {
		next, err := edit(stored)
		if err != nil {
			return nil, err
		}
		if inner, given := next[nameSetting]; given && inner != name {
			return nil, badRequest("Connector name configuration (%s) doesn't match connector name "+
				"in the URL (%s)", inner, name)
		}
		next, unresolved := a.unmask(next, stored)
		next[nameSetting] = name
		return next, rejectProblems(a.problems(next, unresolved))
	}
	c, created, err := a.Operations.Put(r.Context(), name, initial, complete)
	if created {
		return response{http.StatusCreated, a.info(c), connectapi.Path(name)}, err
	}
	return okResponse(a.info(c)), err
}

// problems returns config's validation errors, and one for each setting that unmask left
// unresolved.
func (a *restServer) problems(
	config map[string]string, unresolved []string,
) (all []control.Problem) {
	for _, name := range unresolved {
		all = append(all, control.Problem{Setting: connectapi.MaskName(name), Message: maskRemains})
	}
	for _, p := range a.Operations.Validate(config) {
		if _, reported := slices.BinarySearch(unresolved, p.Setting); !reported {
			all = append(all, p)
		}
	}
	return all
}

// rejectProblems returns Kafka's error for an invalid config, or nil if there are no problems.
func rejectProblems(problems []control.Problem) error {
	if len(problems) == 0 {
		return nil
	}
	var lines strings.Builder
	for _, p := range problems {
		lines.WriteString("\n" + strings.TrimPrefix(p.Setting+": "+p.Message, ": "))
	}
	return badRequest("Connector configuration is invalid and contains the following %d error(s):%s",
		len(problems), &lines)
}
