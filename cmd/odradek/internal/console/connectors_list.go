package console

import (
	"cmp"
	"slices"
	"strings"

	"odradek/client/connectapi"
	"odradek/cmd/odradek/internal/console/web"
)

// connectorSummary is a connector's row in the list, and the heading of its pages.
type connectorSummary struct {
	Name, Type, Class, State string
	Tasks, Running, Failed   int
	Waiting                  int  // running tasks whose input does not exist
	IsRun                    bool // of `connect run`
}

func summarizeConnector(name, class string, status connectapi.Status) connectorSummary {
	s := connectorSummary{Name: name, Type: status.Type, Class: class, Tasks: len(status.Tasks),
		State: cmp.Or(status.Connector.State, connectapi.Unassigned)}
	for _, task := range status.Tasks {
		switch task.State.State {
		case connectapi.Running:
			s.Running++
		case connectapi.Failed:
			s.Failed++
		}
		if task.IsWaiting() {
			s.Waiting++
		}
	}
	return s
}

// Health returns the state to display, which is FAILED if a task of a running connector has failed.
// The worker itself reports such a connector as RUNNING, even if all its tasks have failed.
func (s connectorSummary) Health() string {
	if s.State == connectapi.Running && s.Failed > 0 {
		return connectapi.Failed
	}
	return s.State
}

type connectorListPage struct {
	web.List[connectorSummary]
	Any, CanChange, HasWorker bool
	RunsErr                   error
}

func listConnectors(r *connectorRequest) error {
	var rows []connectorSummary
	if r.worker != nil {
		all, err := r.worker.Connectors(r.Context())
		if err != nil {
			return connectorSettings{}.explain("list connectors", err)
		}
		for name, c := range all {
			rows = append(rows, summarizeConnector(name, c.Info.Config[classSetting], c.Status))
		}
	}
	runs, unread := readRuns(r.Request)
	for _, run := range runs {
		rows = append(rows, summarizeRun(run))
	}
	page := connectorListPage{Any: len(rows) > 0, CanChange: r.canChange, HasWorker: r.worker != nil,
		RunsErr: unread}
	byName := func(a, b connectorSummary) int { return cmp.Compare(a.Name, b.Name) }
	slices.SortStableFunc(rows, byName)
	if state := r.Field("state"); state != "" {
		rows = slices.DeleteFunc(rows, func(s connectorSummary) bool { return s.Health() != state })
	}
	rows = web.Search(r.Request, rows, func(s connectorSummary) string {
		return s.Name + " " + s.Type + " " + simpleName(s.Class)
	})
	web.Sort(r.Request, rows, map[string]func(a, b connectorSummary) int{
		"name":  byName,
		"state": func(a, b connectorSummary) int { return cmp.Compare(a.Health(), b.Health()) },
	})
	page.List = web.Paginate(r.Request, rows)
	return r.render("list.html", "Connectors", page, nil)
}

// connectorTone returns the CSS class of a state.
func connectorTone(state string) string {
	switch state {
	case connectapi.Running:
		return "good"
	case connectapi.Failed:
		return "bad"
	case connectapi.Stopped:
		return ""
	}
	return "warn"
}

// stateLabel turns RUNNING into Running.
func stateLabel(word string) string {
	first := min(1, len(word))
	return strings.ToUpper(word[:first]) + strings.ToLower(word[first:])
}

// simpleName returns a class without its Java package.
func simpleName(class string) string { return class[strings.LastIndex(class, ".")+1:] }
