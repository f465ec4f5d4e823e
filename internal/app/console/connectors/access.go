package connectors

import (
	"context"
	"net/http"
	"slices"
	"time"

	"github.com/twmb/franz-go/pkg/kadm"
	"github.com/twmb/franz-go/pkg/kmsg"

	"odradek/internal/app/admin"
	"odradek/internal/app/console/web"
)

// The operations on the cluster that stand in for Connect permissions. A change needs both.
const (
	viewOperation   = kmsg.ACLOperationDescribeConfigs
	changeOperation = kmsg.ACLOperationAlter
)

// changeTimeout allows for a rebalance of the workers, which a change waits for.
const changeTimeout = 40 * time.Second

// guard asks the broker on every request, so that revoking an ACL takes effect at once.
func (o Options) guard(needed kmsg.ACLOperation, handler func(*request) error) web.Handler {
	return func(r *web.Request) error {
		if o.Worker == nil {
			return r.Render(web.Page{Template: "setup.html", Title: "Connectors", Nav: "/connectors"})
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
		allowed, err := clusterOperations(ctx, r.Client())
		if err != nil {
			return err
		}
		if !slices.Contains(allowed, viewOperation) || !slices.Contains(allowed, needed) {
			return &web.Error{Status: http.StatusForbidden, Message: "Access denied.",
				Hint: "Viewing connectors needs Describe and DescribeConfigs on the cluster. " +
					"Changing them also needs Alter."}
		}
		name := r.Name("name")
		if name == "" && r.PathValue("name") != "" { // it would select another route of the worker
			return web.NotFound("The connector's name is empty.")
		}
		return handler(&request{Request: r, worker: o.Worker, name: name,
			path:      web.Path("connectors", name),
			canChange: slices.Contains(allowed, changeOperation) && !r.ReadOnly()})
	}
}

// clusterOperations returns what the user may do to the cluster. It is empty if the broker omits
// the operations, and for a user without Describe.
func clusterOperations(ctx context.Context, broker kmsg.Requestor) ([]kmsg.ACLOperation, error) {
	const op = "check your permissions on the cluster"
	q := kmsg.NewPtrDescribeClusterRequest()
	q.IncludeClusterAuthorizedOperations = true
	response, err := q.RequestWith(ctx, broker)
	if err != nil {
		return nil, web.Wrap(op, err)
	}
	return kadm.DecodeACLOperations(response.ClusterAuthorizedOperations),
		admin.ResponseError(op, response.ErrorCode, response.ErrorMessage)
}
