package console

import (
	"context"

	"odradek/client/admin"
	"odradek/client/connectapi"
	"odradek/cmd/odradek/internal/console/web"
)

// readRuns returns the connectors of `connect run`. The ACLs of their topics apply.
func readRuns(r *web.Request) (map[string]connectapi.Connector, error) {
	ctx, cancel := context.WithTimeout(r.Context(), r.Timeout())
	defer cancel()
	runs, err := admin.ReadConnectorRuns(ctx, r.Client())
	return runs.Connectors, err
}

func showConnectorRun(r *web.Request) error {
	runs, err := readRuns(r)
	if err != nil {
		return err
	}
	name := r.Name("name")
	run, found := runs[name]
	if !found {
		return web.NotFound("The cluster has no run of connector %s.", web.Shorten(200, name))
	}
	p := connectorDetailPage{Connector: run.Status.Connector, HasCounters: true,
		connectorSummary: summarizeRun(run), TaskList: web.Paginate(r, run.Status.Tasks)}
	return (&connectorRequest{Request: r}).render("status.html", name, p, nil)
}

func summarizeRun(run connectapi.Connector) connectorSummary {
	s := summarizeConnector(run.Status.Name, run.Info.Config[classSetting], run.Status)
	s.IsRun = true
	return s
}
