package console

import (
	"cmp"
	"encoding/json"
	"fmt"
	"net/http"
	"slices"

	"odradek/client/connectapi"
	"odradek/cmd/odradek/internal/console/web"
)

// connectorDetailPage is the data of a connector's tabs.
type connectorDetailPage struct {
	connectorSummary
	Path      string
	CanChange bool
	Connector connectapi.State
	TaskList  web.List[connectapi.TaskState]
	// HasCounters reports whether the worker provides record counts for tasks. Apache Kafka's workers
	// do not.
	HasCounters bool
	Settings    connectapi.Config
	Offsets     web.List[connectorOffset]
	OffsetsErr  error
}

type connectorOffset struct{ Partition, Offset string }

func (r *connectorRequest) settings() (connectorSettings, error) {
	s, err := readConnectorSettings(r.Context(), r.worker, r.name)
	return s, s.explain("read the connector", err)
}

func (r *connectorRequest) describe() (p connectorDetailPage, s connectorSettings, err error) {
	if s, err = r.settings(); err != nil {
		return p, s, err
	}
	status, err := r.worker.Status(r.Context(), r.name)
	if err != nil && workerStatusOf(err) != http.StatusNotFound { // a new connector has no status yet
		return p, s, s.explain("read the connector's status", err)
	}
	summary := summarizeConnector(r.name, s.masked[classSetting], status)
	p = connectorDetailPage{connectorSummary: summary, Path: r.path,
		CanChange: r.canChange, Connector: status.Connector, Settings: s.masked,
		TaskList: web.Paginate(r.Request, status.Tasks)}
	p.Connector.Trace = s.scrub(p.Connector.Trace)
	for i, task := range p.TaskList.Items {
		p.TaskList.Items[i].Trace = s.scrub(task.Trace)
		p.HasCounters = p.HasCounters || task.Records != nil
	}
	return p, s, nil
}

func showConnectorStatus(r *connectorRequest) error   { return r.showTab("status.html") }
func showConnectorSettings(r *connectorRequest) error { return r.showTab("settings.html") }

func (r *connectorRequest) showTab(template string) error {
	p, _, err := r.describe()
	if err != nil {
		return err
	}
	return r.render(template, r.name, p, nil)
}

func showConnectorOffsets(r *connectorRequest) error {
	p, s, err := r.describe()
	if err != nil {
		return err
	}
	committed, err := r.worker.Offsets(r.Context(), r.name)
	var rows []connectorOffset
	for _, o := range committed.Offsets {
		rows = append(rows, connectorOffset{s.formatFields(o.Partition), s.formatFields(o.Offset)})
	}
	// Workers return the offsets in any order. Comparing lengths first sorts partition 10 after
	// partition 9.
	slices.SortFunc(rows, func(a, b connectorOffset) int {
		return cmp.Or(len(a.Partition)-len(b.Partition), cmp.Compare(a.Partition, b.Partition))
	})
	p.Offsets, p.OffsetsErr = web.Paginate(r.Request, rows), s.explain("read the offsets", err)
	return r.render("offsets.html", r.name, p, nil)
}

// formatFields formats a source partition or offset. It hides secrets, because some source
// connectors use their connection URL as the partition.
func (s connectorSettings) formatFields(fields map[string]any) string {
	for name, value := range fields {
		if _, isNumber := value.(json.Number); !isNumber {
			fields[name] = s.scrub(fmt.Sprint(value))
		}
	}
	return connectapi.FormatFields(fields)
}

// taskCounters returns a task's records, rejected records, failures and losses, each -1 if it is
// not reported.
func taskCounters(t connectapi.TaskState) []int64 {
	unknown := new(int64(-1))
	return []int64{*cmp.Or(t.Records, unknown), *cmp.Or(t.Rejected, unknown),
		int64(*cmp.Or(t.Failures, new(-1))), *cmp.Or(t.Losses, unknown)}
}
