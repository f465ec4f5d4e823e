package console

import (
	"errors"
	"html/template"
	"net/http"
	"net/url"

	"odradek/client/connectapi"
	"odradek/cmd/odradek/internal/console/web"
)

// The section for Kafka Connect calls the REST API of the one worker that the operator configured,
// which may be Odradek's or Apache Kafka's.
// It can reset a connector's offsets, but only the CLI sets individual ones.
//
// A worker does not check broker ACLs, and an Apache Kafka worker returns secrets in clear text.
// The section must therefore never:
//   - call the worker for a user whom the broker has not authorized (connectors_access.go);
//   - show a stored secret (connectors_secrets.go);
//   - let an edit store the mask as a value, or send a stored secret to a new destination
//     (connectors_restore.go).

// registerConnectors adds /connectors and /new/connector. worker is any worker of a Connect
// cluster. If it is nil, the pages show only the connectors of `connect run`.
func registerConnectors(router *web.Router, worker *connectapi.Client) {
	section := newSection(router, "connectors", template.FuncMap{"tone": connectorTone,
		"label": stateLabel, "simpleName": simpleName, "counters": taskCounters})
	list := guardWorker(worker, viewOperation, listConnectors)
	if worker == nil {
		list = func(r *web.Request) error { return listConnectors(&connectorRequest{Request: r}) }
	}
	section.Stream("GET /connectors", list)
	section.Stream("GET /connectors/{name}/run", showConnectorRun)
	for pattern, handler := range map[string]func(*connectorRequest) error{
		"GET /connectors/{name}":          showConnectorStatus,
		"GET /connectors/{name}/settings": showConnectorSettings,
		"GET /connectors/{name}/offsets":  showConnectorOffsets,
	} {
		section.Stream(pattern, guardWorker(worker, viewOperation, handler))
	}
	for pattern, handler := range map[string]func(*connectorRequest) error{
		"GET /new/connector":              showNewConnector,
		"POST /new/connector":             createConnector,
		"GET /connectors/{name}/edit":     showEditConnector,
		"POST /connectors/{name}/edit":    editConnector,
		"POST /connectors/{name}/pause":   pauseConnector,
		"POST /connectors/{name}/resume":  resumeConnector,
		"POST /connectors/{name}/stop":    stopConnector,
		"POST /connectors/{name}/restart": restartConnector,
		"POST /connectors/{name}/reset":   resetConnectorOffsets,
		"POST /connectors/{name}/delete":  deleteConnector,
	} {
		section.Stream(pattern, guardWorker(worker, changeOperation, handler))
	}
}

// connectorRequest is a request of an authorized user.
type connectorRequest struct {
	*web.Request
	worker *connectapi.Client
	// name is the connector named in the URL, if any, and path is the URL path of its page.
	name, path string
	canChange  bool
}

func (r *connectorRequest) render(template, title string, data any, err error) error {
	return r.Render(web.Page{Template: template, Title: title, Data: data, Err: err,
		Nav: "/connectors", Assets: []string{"connectors/connectors.css"}})
}

// workerStatusOf returns the HTTP status with which the worker rejected a request, or 0.
func workerStatusOf(err error) int {
	if failure, ok := errors.AsType[*connectapi.Error](err); ok {
		return failure.Code
	}
	return 0
}

// explain converts a failed call to the worker into an error for the user. It hides secrets,
// because the worker's message can quote the connector's settings.
func (s connectorSettings) explain(op string, err error) error {
	if err == nil {
		return nil
	}
	if transport, ok := errors.AsType[*url.Error](err); ok {
		err = transport.Err
	}
	e := &web.Error{Status: http.StatusBadGateway,
		Message: "Cannot " + op + ": " + s.scrub(err.Error())}
	switch status := workerStatusOf(err); status {
	case 0:
		e.Status = http.StatusServiceUnavailable
		e.Hint = "Check that a Connect worker is running at the console's --connect-url."
	case http.StatusUnauthorized, http.StatusForbidden: // the user's own session is still valid
		e.Hint = "The worker rejected the console. Check the console's Connect user and password."
	case http.StatusBadRequest, http.StatusNotFound, http.StatusConflict:
		e.Status = status
	}
	return e
}
