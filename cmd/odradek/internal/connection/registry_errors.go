package connection

import (
	"context"
	"crypto/x509"
	"errors"
	"fmt"
	"net/http"
	"net/url"
	"slices"
	"time"

	"odradek/cmd/internal/cli"
	"odradek/cmd/odradek/internal/clierr"
	"odradek/netio/wait"
	"odradek/schema"
	"odradek/schema/client"
)

// RegistryRetryInterval is the pause after a request to an unavailable registry.
const RegistryRetryInterval = time.Second

// Retry repeats attempt for up to limit while the registry is unavailable. It reports the wait on
// stderr, after calling beforeWait unless that is nil.
func (r *Registry) Retry(
	ctx context.Context, limit time.Duration, beforeWait func(), attempt func() error,
) error {
	unavailable := func(err error) bool { return errors.Is(err, schema.ErrUnavailable) }
	err := attempt()
	if !unavailable(err) || ctx.Err() != nil {
		return err
	}
	if beforeWait != nil {
		beforeWait()
	}
	if r.waiting.Add(1) == 1 {
		fmt.Fprintln(r.console.Err, "odradek:", clierr.Format(r.Explain("retrying", err)))
	}
	err = wait.Retry(ctx, min(limit, RegistryRetryInterval), limit, unavailable, attempt)
	if r.waiting.Add(-1) == 0 && !unavailable(err) {
		fmt.Fprintln(r.console.Err, "odradek: the schema registry is available again")
	} else if unavailable(err) && ctx.Err() != nil {
		err = fmt.Errorf("%w: %w", schema.ErrUnavailable, ctx.Err())
	}
	return err
}

// Explain prefixes an error with an operation, and adds the remedy if the registry could not be
// used. It returns nil if err is nil.
func (r *Registry) Explain(op string, err error) error {
	if err == nil {
		return nil
	} else if errors.Is(err, context.Canceled) {
		return cli.ErrInterrupted
	}
	// The cause is left out, because the hints for its network errors are about brokers.
	f, e := r.flags, &cli.Error{Message: op + ": " + err.Error()}
	classes := []error{schema.ErrUnavailable, schema.ErrDenied, schema.ErrNotFound, schema.ErrRejected}
	if i := slices.IndexFunc(classes, func(c error) bool { return errors.Is(err, c) }); i >= 0 {
		e.Cause = classes[i]
	}
	request, unreachable := errors.AsType[*url.Error](err)
	if unreachable {
		e.Message = op + ": cannot reach " + r.Target() + ": " + clierr.RootCause(request.Err)
	}
	switch {
	case errors.As(err, new(x509.UnknownAuthorityError)):
		e.Hint = "pass the registry's CA certificate with " + f.flag("tls-ca") + " FILE"
	case unreachable && r.isDefault:
		e.Hint = "start one with `odradek serve --registry " + RegistryDefault + "`, or pass " +
			f.flag("url") + " URL"
	case unreachable:
		e.Hint = "check that the registry is running, and whether it uses http:// or https://"
	case !errors.Is(err, schema.ErrDenied):
	case client.Status(err) == http.StatusForbidden:
		e.Hint = "check the ACLs of this principal"
	case r.HasCredentials():
		e.Hint = "check the registry user and password, or the token"
	default:
		e.Hint = "pass " + f.flag("user") + " NAME or " + f.flag("token-file") + " FILE; the cluster's " +
			"credentials go only to an Odradek registry that you name, over HTTPS or loopback"
	}
	return e
}
