package console

import (
	"cmp"
	"context"
	"net/http"
	"slices"
	"time"

	"github.com/twmb/franz-go/pkg/kmsg"

	"odradek/client/connectapi"
	"odradek/client/saslcheck"
	"odradek/cmd/odradek/internal/console/web"
)

// Connect has no ACLs, so the console requires these operations on the cluster resource instead.
// Viewing connectors requires viewOperation, and changing them requires both operations.
const (
	viewOperation   = kmsg.ACLOperationDescribeConfigs
	changeOperation = kmsg.ACLOperationAlter
)

// changeTimeout allows for a rebalance of the workers, which a change waits for.
const changeTimeout = 40 * time.Second

// guardWorker returns a handler that checks the user's permissions and then calls handler. It
// queries the broker on every request, so that revoking an ACL takes effect at once.
func guardWorker(worker *connectapi.Client, needed kmsg.ACLOperation,
	handler func(*connectorRequest) error) web.Handler {
	return func(r *web.Request) error {
		if worker == nil {
			p := web.Page{Template: "setup.html", Title: "Connectors", Nav: "/connectors"}
			if r.Method == http.MethodPost {
				p.Err = web.NotFound("The console has no Connect worker. Nothing was changed.")
			}
			return r.Render(p)
		}
		if needed == changeOperation && r.ReadOnly() {
			return web.Errorf(http.StatusForbidden, "This console is read-only.")
		}
		timeout := r.Timeout()
		if r.Method == http.MethodPost {
			timeout = max(timeout, changeTimeout)
		}
		ctx, cancel := context.WithTimeout(r.Context(), timeout)
		defer cancel()
		r.Request = r.WithContext(ctx)
		allowed, err := r.ClusterOperations()
		if err != nil {
			return err
		}
		if !slices.Contains(allowed, viewOperation) || !slices.Contains(allowed, needed) {
			return &web.Error{Status: http.StatusForbidden, Message: "Access denied.",
				Hint: "Viewing connectors needs Describe and DescribeConfigs on the cluster. " +
					"Changing them also needs Alter."}
		}
		name := r.Name("name")
		if name == "" && r.PathValue("name") != "" { // an empty name would select another REST route
			return web.NotFound("The connector's name is empty.")
		}
		return handler(&connectorRequest{Request: r, worker: asVisitor(r, *worker), name: name,
			path:      web.Path("connectors", name),
			canChange: slices.Contains(allowed, changeOperation) && !r.ReadOnly()})
	}
}

// asVisitor returns a client that signs in as the request's user if the worker asks for that.
func asVisitor(r *web.Request, worker connectapi.Client) *connectapi.Client {
	worker.Transport = &saslcheck.Transport{Next: cmp.Or(worker.Transport, http.DefaultTransport),
		Authorization: func(*http.Request) (string, error) { return r.Session.Authorization, nil }}
	return &worker
}
