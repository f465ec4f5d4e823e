package simserve

import (
	"context"
	"errors"
	"net/http"
	"slices"
	"time"

	"odradek/sim/apprun"
	"odradek/sim/apprun/bridge"
	"odradek/sim/server"
)

const (
	healTimeout        = time.Minute
	annotationBytesMax = 2000
)

// do is like apprun.Run.Do, but an error of fn is a conflict. The ports reflect any change when it
// returns.
func (a *serveAPI) do(fn func() error) error {
	return a.Run.Do(func() error {
		defer a.SyncPorts()
		if err := fn(); err != nil {
			return rejection{err, http.StatusConflict}
		}
		return nil
	})
}

func (a *serveAPI) inject(r *http.Request) error {
	var body struct {
		Fault string `json:"fault"`
	}
	if err := decodeBody(r, &body, `{"fault":"kill broker-1 for 2s"}`); err != nil {
		return err
	}
	fault, err := apprun.ParseFault(body.Fault)
	if err != nil {
		return rejection{err, http.StatusBadRequest}
	}
	return a.do(func() error { return a.Run.Nemesis.Inject(fault) })
}

func (a *serveAPI) startFaults(r *http.Request) error {
	if err := expectNoFields(r); err != nil {
		return err
	}
	if !a.HasFaults {
		return reject(http.StatusConflict, "there are no faults to start with --faults none; to defer "+
			"random faults, omit that flag and begin with POST /heal")
	}
	return a.do(a.Run.Nemesis.Start)
}

func (a *serveAPI) heal(r *http.Request) error {
	if err := expectNoFields(r); err != nil {
		return err
	}
	if err := a.Run.Heal(); err != nil {
		return err
	}
	ctx, cancel := context.WithTimeout(r.Context(), healTimeout)
	defer cancel()
	c := a.Run.Cluster
	shuttingDown := func(n *server.Node) bool { return n.WasStopped(n.Incarnations()) }
	err := c.Await(ctx, 0, func() bool {
		return c.Ready() && !slices.ContainsFunc(c.Nodes, shuttingDown)
	})
	if errors.Is(err, context.DeadlineExceeded) {
		return reject(http.StatusGatewayTimeout, "the faults have ended, but the brokers have not "+
			"recovered within %v; see GET /status", healTimeout)
	}
	return err
}

func (a *serveAPI) annotate(r *http.Request) error {
	var body struct {
		Text string `json:"text"`
	}
	if err := decodeBody(r, &body, `{"text":"the order is placed"}`); err != nil {
		return err
	}
	if body.Text == "" || len(body.Text) > annotationBytesMax {
		return reject(http.StatusBadRequest, `"text" must have 1 to %d bytes`, annotationBytesMax)
	}
	return a.do(func() error {
		a.Run.Cluster.Emit(bridge.Event{Kind: bridge.Annotation, Who: apprun.ClientName, Text: body.Text})
		return nil
	})
}
