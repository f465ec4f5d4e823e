package api

import (
	"fmt"
	"io"
	"net/http"
	"sync/atomic"
	"time"

	"odradek/schema/registry/state"
)

// counts are the responses since startup, without those of monitoring.
type counts struct {
	byStatus    [600]atomic.Int64
	nanoseconds atomic.Int64
}

func (c *counts) add(status int, duration time.Duration) {
	c.byStatus[status].Add(1)
	c.nanoseconds.Add(int64(duration))
}

// serveMonitoring serves the probes and the metrics, and reports whether the request was for one of
// them. They need no credentials, accept any host name and never wait.
func (q *request) serveMonitoring() bool {
	if q.Method != http.MethodGet && q.Method != http.MethodHead {
		return false
	}
	switch q.URL.Path {
	case "/healthz":
		q.respond(struct{}{}, nil)
	case "/readyz":
		q.respond(struct{}{}, q.readiness())
	case "/metrics":
		q.writer.Header().Set("Content-Type", "text/plain; version=0.0.4; charset=utf-8")
		q.handler.writeMetrics(q.writer)
	default:
		return false
	}
	return true
}

// readiness gives the reason only to a client that could also use the API.
func (q *request) readiness() error {
	reason := q.registry.Ready()
	if reason == nil {
		return nil
	}
	if q.handler.options.Authenticator != nil || q.checkBrowser() != nil {
		return state.Errorf(http.StatusServiceUnavailable, "not ready; the log has the reason")
	}
	return state.Errorf(http.StatusServiceUnavailable, "not ready: %v", reason)
}

func (h *Handler) writeMetrics(w io.Writer) {
	family := func(name, kind, help string) string {
		name = "odradek_registry_" + name
		fmt.Fprintf(w, "# HELP %[1]s %[2]s\n# TYPE %[1]s %[3]s\n", name, help, kind)
		return name
	}
	ready := 0
	if h.options.Registry.Ready() == nil {
		ready = 1
	}
	fmt.Fprintln(w, family("ready", "gauge", "1 if the schemas are loaded."), ready)
	fmt.Fprintln(w, family("request_seconds_total", "counter", "Time spent on requests."),
		time.Duration(h.counts.nanoseconds.Load()).Seconds())
	name := family("requests_total", "counter", "Requests by the status of their response.")
	for status := range h.counts.byStatus {
		if n := h.counts.byStatus[status].Load(); n > 0 || status == http.StatusOK {
			fmt.Fprintf(w, "%s{status=\"%d\"} %d\n", name, status, n)
		}
	}
}
