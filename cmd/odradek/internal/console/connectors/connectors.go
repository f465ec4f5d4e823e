package connectors

import (
	"embed"
	"errors"
	"html/template"
	"net/http"
	"net/url"

	"odradek/cmd/odradek/internal/console/web"
	"odradek/internal/client/connectapi"
)

//go:embed *.html *.css
var files embed.FS

// Options configures the section.
type Options struct {
	// Worker is any worker of a Connect cluster. If it is nil, the pages explain how to set one.
	Worker *connectapi.Client
}

// Register adds /connectors and /new/connector.
func Register(router *web.Router, o Options) {
	section := router.Section("connectors", files, template.FuncMap{"tone": tone, "label": label,
		"simpleName": simpleName, "counters": counters})
	for pattern, handler := range map[string]func(*request) error{
		"GET /connectors":                 list,
		"GET /connectors/{name}":          showStatus,
		"GET /connectors/{name}/settings": showSettings,
		"GET /connectors/{name}/offsets":  showOffsets,
	} {
		section.Stream(pattern, o.guard(viewOperation, handler))
	}
	for pattern, handler := range map[string]func(*request) error{
		"GET /new/connector":              showCreate,
		"POST /new/connector":             create,
		"GET /connectors/{name}/edit":     showEdit,
		"POST /connectors/{name}/edit":    edit,
		"POST /connectors/{name}/pause":   pause,
		"POST /connectors/{name}/resume":  resume,
		"POST /connectors/{name}/stop":    stop,
		"POST /connectors/{name}/restart": restart,
		"POST /connectors/{name}/reset":   resetOffsets,
		"POST /connectors/{name}/delete":  remove,
	} {
		section.Stream(pattern, o.guard(changeOperation, handler))
	}
}

// request is a request of an authorized user.
type request struct {
	*web.Request
	worker *connectapi.Client
	// name is the connector named in the URL, if any, and path is the URL path of its page.
	name, path string
	canChange  bool
}

func (r *request) render(template, title string, data any, err error) error {
	return r.Render(web.Page{Template: template, Title: title, Data: data, Err: err,
		Nav: "/connectors", Assets: []string{"connectors/connectors.css"}})
}

// statusOf returns the HTTP status with which the worker rejected a request, or 0.
func statusOf(err error) int {
	if failure, ok := errors.AsType[*connectapi.Error](err); ok {
		return failure.Code
	}
	return 0
}

// explain converts a failed call to the worker into an error for the user. It hides secrets,
// because the worker's message can quote the connector's settings.
func (s settings) explain(op string, err error) error {
	if err == nil {
		return nil
	}
	if transport, ok := errors.AsType[*url.Error](err); ok {
		err = transport.Err
	}
	e := &web.Error{Status: http.StatusBadGateway,
		Message: "Cannot " + op + ": " + s.scrub(err.Error())}
	switch status := statusOf(err); status {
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
