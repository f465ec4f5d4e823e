package worker

import (
	"cmp"
	"log/slog"
	"net/http"
	"strings"
	"time"

	"odradek/client/connectapi"
)

// rootLogger is the worker's only logger.
const rootLogger = "root"

// logLevels are Log4j's levels, from the most verbose.
var logLevels = []struct {
	name  string
	level slog.Level
}{
	{"TRACE", slog.LevelDebug - 4}, {"DEBUG", slog.LevelDebug}, {"INFO", slog.LevelInfo},
	{"WARN", slog.LevelWarn}, {"ERROR", slog.LevelError}, {"FATAL", slog.LevelError + 4},
}

type loggerLevel struct {
	Level        string `json:"level"`
	LastModified *int64 `json:"last_modified"`
}

func (a *restServer) root(r *http.Request) (response, error) {
	id, err := a.ClusterID(r.Context())
	body := map[string]string{"version": kafkaVersion, "commit": "odradek", "kafka_cluster_id": id}
	return okResponse(body), err
}

// health reports the worker's health. It omits the cause, because the route is unauthenticated.
func (a *restServer) health(*http.Request) (response, error) {
	if a.Operations.Health() != nil {
		return response{status: http.StatusServiceUnavailable, body: map[string]string{
			"status": "starting", "message": "Worker is joining its group; see its log."}}, nil
	}
	return okResponse(map[string]string{"status": "healthy",
		"message": "Worker has completed startup and is ready to handle requests."}), nil
}

func (a *restServer) logLevel(r *http.Request) loggerLevel {
	for _, l := range logLevels {
		if a.Logger.Enabled(r.Context(), l.level) {
			return loggerLevel{l.name, a.levelModified.Load()}
		}
	}
	return loggerLevel{Level: "OFF"}
}

func checkLogger(r *http.Request) error {
	if name := r.PathValue("logger"); !strings.EqualFold(name, rootLogger) {
		return connectapi.Errorf(http.StatusNotFound, "Logger %s not found.", name)
	}
	return nil
}

func (a *restServer) listLoggers(r *http.Request) (response, error) {
	return okResponse(map[string]loggerLevel{rootLogger: a.logLevel(r)}), nil
}

func (a *restServer) getLogger(r *http.Request) (response, error) {
	return okResponse(a.logLevel(r)), checkLogger(r)
}

func (a *restServer) putLogger(r *http.Request) (response, error) {
	var request loggerLevel
	if err := cmp.Or(checkLogger(r), readBody(r, &request)); err != nil {
		return response{}, err
	}
	switch {
	case request.Level == "":
		return response{}, badRequest("Desired 'level' parameter was not specified in request.")
	case strings.EqualFold(r.URL.Query().Get("scope"), "cluster"):
		return response{}, badRequest("scope=cluster is not supported; send the request to each worker")
	case a.SetLogLevel == nil:
		return response{}, badRequest("The log level is fixed; the program must set API.SetLogLevel")
	}
	for _, l := range logLevels {
		if strings.EqualFold(l.name, request.Level) {
			a.SetLogLevel(l.level)
			a.levelModified.Store(new(time.Now().UnixMilli()))
			return okResponse([]string{rootLogger}), nil
		}
	}
	return response{}, connectapi.Errorf(http.StatusNotFound, "invalid log level '%s'.", request.Level)
}
