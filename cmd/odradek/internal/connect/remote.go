package connect

import (
	"context"
	"errors"
	"fmt"
	"net/http"
	"net/url"
	"slices"
	"strings"
	"time"

	"github.com/spf13/cobra"

	"odradek/client/connectapi"
	"odradek/cmd/internal/cli"
	"odradek/cmd/odradek/internal/connection"
	"odradek/cmd/odradek/internal/safety"
)

// remote holds the flags and the client of a command that calls a worker's REST API.
type remote struct {
	connectapi.Client
	console    *cli.Console
	flags      connection.WorkerFlags
	timeout    time.Duration
	asJSON     *bool
	hasRunFlag bool
	// timer ends the context that limit returned.
	timer *time.Timer
	// target is named in a prompt.
	target string
}

// action is the body of a command that calls the REST API.
type action func(ctx context.Context, r *remote, args []string) error

// withRemote adds the flags for connecting to a worker to command, and makes it run body.
func withRemote(c *cli.Console, command *cobra.Command, body action) *cobra.Command {
	newRemote(c, command, body)
	return command
}

// newRemote implements withRemote.
func newRemote(c *cli.Console, command *cobra.Command, body action) *remote {
	r := &remote{console: c, asJSON: cli.JSONFlag(command)}
	flags := command.Flags()
	flags.StringVar(&r.flags.URL, "url", "", "`URL` of any worker\n(default $"+
		cli.ConnectURLVariable+", or http://"+listenDefault+")")
	flags.StringVar(&r.flags.User, "user", "",
		"API or Kafka user `NAME`\n(default $"+cli.ConnectUserVariable+")")
	flags.StringVar(&r.flags.PasswordFile, "password-file", "",
		"`FILE` that contains the API password\n"+
			"(default $"+cli.ConnectPasswordVariable+", or a prompt)")
	flags.StringVar(&r.flags.CA, "tls-ca", "",
		"CA certificate `FILE` to use instead of the system CAs")
	flags.DurationVar(&r.timeout, "timeout", 40*time.Second, "maximum `TIME` to wait for the worker")
	r.flags.Profile.Add(flags)
	cli.WorkerServer.Mark(flags, "url", "profile", "user", "password-file", "tls-ca")
	command.RunE = func(command *cobra.Command, args []string) error {
		if slices.Contains(args, "") {
			return cli.Usagef("an argument is empty")
		}
		transport := &http.Transport{Proxy: http.ProxyFromEnvironment}
		defer transport.CloseIdleConnections()
		err := r.flags.Resolve(c, flags.Changed("url"))
		if err != nil {
			return err
		}
		if r.Client, err = r.flags.Client(command.Context(), c, transport); err != nil {
			return err
		}
		r.target = r.flags.Target()
		ctx, cancel := r.limit(command.Context())
		defer cancel()
		err = body(ctx, r, args)
		if err != nil && command.Context().Err() != nil {
			return cli.ErrInterrupted
		}
		return r.explain(err)
	}
	return r
}

// limit applies --timeout to ctx, in a way that approve can suspend.
func (r *remote) limit(ctx context.Context) (context.Context, context.CancelFunc) {
	ctx, cancel := context.WithCancelCause(ctx)
	r.timer = time.AfterFunc(r.timeout, func() { cancel(context.DeadlineExceeded) })
	return ctx, func() {
		r.timer.Stop()
		cancel(nil)
	}
}

// approve is like guard.Approve. The timeout restarts after the prompt.
func (r *remote) approve(ctx context.Context, guard *safety.Guard, effects ...string) (
	bool, error) {
	r.timer.Stop()
	defer r.timer.Reset(r.timeout)
	return guard.Approve(ctx, safety.Impact{Effects: effects, Target: r.target})
}

// explain adds a hint to the errors that all commands share.
func (r *remote) explain(err error) error {
	if usage, ok := errors.AsType[*cli.UsageError](err); ok { // from loading Kafka credentials
		return usage
	}
	if failure, ok := errors.AsType[*url.Error](err); ok {
		hint := "start one with `odradek connect worker`, or pass --url; " + r.runHint()
		if failure.Timeout() {
			hint = "check the worker's log; a requested change may still take effect"
		} else if strings.Contains(failure.Err.Error(), "certificate") {
			hint = "pass the worker's CA certificate with --tls-ca, and use a name that it certifies"
		}
		return &cli.Error{Hint: hint,
			Message: fmt.Sprintf("cannot reach a worker at %s: %v", r.URL, failure.Err)}
	}
	err = hintOn(err, http.StatusUnauthorized,
		"pass --user, and --password-file or $"+cli.ConnectPasswordVariable+
			"; a worker without --api-users gets the cluster's credentials if --url or a profile names it")
	return hintOn(err, http.StatusNotFound,
		"`odradek connect list` shows the connectors; "+r.runHint())
}

// runHint is for a user who has meant a connector that runs in the foreground.
func (r *remote) runHint() string {
	if r.hasRunFlag {
		return "for a connector of `connect run`, pass --run"
	}
	return connectapi.RunAdvice
}

func hasStatus(err error, status int) bool {
	failure, ok := errors.AsType[*connectapi.Error](err)
	return ok && failure.Code == status
}

// hintOn adds a hint to err if it has the given HTTP status. The result no longer has a status, so
// later calls cannot replace the hint.
func hintOn(err error, status int, hint string) error {
	if hasStatus(err, status) {
		return &cli.Error{Message: err.Error(), Hint: hint}
	}
	return err
}

func (r *remote) print(rows *cli.Table) error {
	if r.console.OutTerminal && !*r.asJSON && len(rows.Rows) > 0 {
		rows.DropEmptyColumns()
	}
	return r.console.Print(rows, *r.asJSON)
}

func (r *remote) printJSON(value any) error {
	text, err := cli.EncodeJSON(value)
	if err == nil {
		_, err = fmt.Fprintln(r.console.Out, text)
	}
	return err
}

// confirm returns err if it is not nil. Otherwise it prints the result of a change to a connector,
// such as "created".
func (r *remote) confirm(name, result string, err error) error {
	if err != nil {
		return err
	}
	if *r.asJSON {
		return r.printJSON(map[string]string{"connector": name, "result": result})
	}
	fmt.Fprintf(r.console.Err, "connector %s: %s\n", name, result)
	return nil
}

// optional returns text as a table cell, or an empty cell.
func optional(text string) any {
	if text == "" {
		return nil
	}
	return text
}
