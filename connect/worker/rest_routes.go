package worker

import (
	"context"
	"encoding/json"
	"errors"
	"io"
	"log/slog"
	"maps"
	"mime"
	"net/http"
	"slices"
	"strings"
	"sync/atomic"

	"odradek/client/connectapi"
	"odradek/connect"
	"odradek/connect/internal/control"
	"odradek/core/metadata/config"
)

// kafkaVersion is the Kafka release whose API is served. Clients use it to decide which features to
// enable.
const kafkaVersion = "4.3.0"

// restServer serves Kafka Connect's REST API for one worker. Only Users and SetLogLevel are
// optional.
//
// It must never return a secret, store a masked value in place of a secret (rest_mask.go), or serve
// a request from another machine or web site without authentication (rest_guard.go).
type restServer struct {
	Operations control.Operations
	Plugins    []connect.Plugin
	Metrics    *Metrics
	ClusterID  func(context.Context) (string, error)
	// Users maps user names to passwords. If it is empty, only local clients are served.
	Users       map[string]string
	Logger      *slog.Logger
	SetLogLevel func(slog.Level)

	// signIn is nil if there are Users, or if the worker has no credentials.
	signIn        *signIn
	levelModified atomic.Pointer[int64]
}

// response is a successful result. A nil body is empty.
type response struct {
	status   int
	body     any
	location string
}

func okResponse(body any) response { return response{status: http.StatusOK, body: body} }

// route has the handlers of one path, by method.
type route map[string]func(*http.Request) (response, error)

func (a *restServer) routes() http.Handler {
	const c, p = "/connectors/{name}", "/connector-plugins/{class}"
	mux := http.NewServeMux()
	for path, r := range map[string]route{
		"/health":                   {"GET": a.health},
		"/connectors":               {"GET": a.list, "POST": a.create},
		c:                           {"GET": a.getInfo, "DELETE": a.delete},
		c + "/config":               {"GET": a.getConfig, "PUT": a.put, "PATCH": a.patch},
		c + "/status":               {"GET": a.getStatus},
		c + "/pause":                {"PUT": a.setState(control.Paused, http.StatusAccepted)},
		c + "/resume":               {"PUT": a.setState(control.Running, http.StatusAccepted)},
		c + "/stop":                 {"PUT": a.setState(control.Stopped, http.StatusNoContent)},
		c + "/restart":              {"POST": a.restart},
		c + "/tasks":                {"GET": a.getTasks},
		c + "/tasks/{task}/status":  {"GET": a.getTaskStatus},
		c + "/tasks/{task}/restart": {"POST": a.restartTask},
		c + "/topics":               {"GET": a.getTopics},
		c + "/topics/reset":         {"PUT": a.resetTopics},
		c + "/offsets": {
			"GET": a.getOffsets, "PATCH": a.alterOffsets, "DELETE": a.resetOffsets},
		"/connector-plugins":      {"GET": a.listPlugins},
		p + "/config":             {"GET": a.getSettings},
		p + "/config/validate":    {"PUT": a.validate},
		"/admin/loggers":          {"GET": a.listLoggers},
		"/admin/loggers/{logger}": {"GET": a.getLogger, "PUT": a.putLogger},
	} {
		mux.Handle(path, r)
		mux.Handle(path+"/{$}", r)
	}
	mux.Handle("GET /metrics", a.Metrics)
	mux.Handle("/{$}", route{"GET": a.root})
	mux.HandleFunc("/", func(w http.ResponseWriter, _ *http.Request) {
		writeError(w, connectapi.StatusError(http.StatusNotFound))
	})
	return mux
}

func (methods route) ServeHTTP(w http.ResponseWriter, r *http.Request) {
	handle := methods[r.Method]
	if r.Method == http.MethodHead {
		handle = methods[http.MethodGet]
	}
	if handle == nil {
		w.Header().Set("Allow", strings.Join(slices.Sorted(maps.Keys(methods)), ", "))
		writeError(w, connectapi.StatusError(http.StatusMethodNotAllowed))
		return
	}
	if result, err := handle(r); err != nil {
		writeError(w, err)
	} else {
		writeResponse(w, result)
	}
}

func writeResponse(w http.ResponseWriter, r response) {
	if r.location != "" {
		w.Header().Set("Location", r.location)
	}
	if r.body == nil {
		w.WriteHeader(r.status)
		return
	}
	w.Header().Set("Content-Type", "application/json")
	w.WriteHeader(r.status)
	encoder := json.NewEncoder(w)
	encoder.SetEscapeHTML(false)
	_ = encoder.Encode(r.body) // fails only if the client has disconnected
}

func writeError(w http.ResponseWriter, err error) {
	failure := &connectapi.Error{Code: http.StatusInternalServerError, Message: err.Error()}
	switch {
	case errors.As(err, &failure):
	case errors.Is(err, control.ErrNotFound):
		failure.Code = http.StatusNotFound
	case errors.Is(err, control.ErrConflict):
		failure.Code = http.StatusConflict
	case errors.Is(err, control.ErrInvalid):
		failure.Code = http.StatusBadRequest
	case errors.Is(err, context.DeadlineExceeded):
		failure.Message = "Request timed out. A change may still take effect; " +
			"check that the worker can reach its brokers"
	}
	writeResponse(w, response{status: failure.Code, body: failure})
}

func badRequest(format string, args ...any) error {
	return connectapi.Errorf(http.StatusBadRequest, format, args...)
}

// notFoundAs gives control.ErrNotFound the message that Kafka uses on the current route.
func notFoundAs(err error, format string, args ...any) error {
	if errors.Is(err, control.ErrNotFound) {
		return connectapi.Errorf(http.StatusNotFound, format, args...)
	}
	return err
}

// readBody decodes the JSON body of a request.
func readBody(r *http.Request, into any) error {
	if header := r.Header.Get("Content-Type"); header != "" {
		if media, _, _ := mime.ParseMediaType(header); media != "application/json" {
			return connectapi.Errorf(http.StatusUnsupportedMediaType,
				"HTTP 415 Unsupported Media Type: send Content-Type: application/json")
		}
	}
	raw, err := io.ReadAll(r.Body)
	if _, tooLarge := errors.AsType[*http.MaxBytesError](err); tooLarge {
		return connectapi.Errorf(http.StatusRequestEntityTooLarge,
			"The request body exceeds the limit of %d bytes", bodyBytesMax)
	}
	var text string
	if err == nil {
		text, err = config.DecodeText(raw)
	}
	if err == nil {
		err = connectapi.Decode([]byte(text), into)
	}
	if err != nil {
		return badRequest("Cannot read the request body: %v", err)
	}
	return nil
}

func isTrue(r *http.Request, parameter string) bool {
	return strings.EqualFold(r.URL.Query().Get(parameter), "true")
}
