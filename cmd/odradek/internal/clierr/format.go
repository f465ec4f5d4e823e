package clierr

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"io"
	"net"
	"os"
	"syscall"

	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kgo"

	"odradek/client/admin"
	"odradek/cmd/internal/cli"
)

// Format returns the message of an error, followed by a hint line if there is a known remedy.
func Format(err error) string { return cli.FormatWith(err, explain) }

// explain is the cli.Explainer of a command that uses a Kafka client.
func explain(err error) (message, hint string) {
	_, systemHint := cli.ExplainSystem(err)
	return Message(err), cmp.Or(hintFor(err), systemHint)
}

// Message returns the text of an error without the client library's wrapping.
func Message(err error) string {
	var f *cli.Error
	var request *admin.Error
	var code *kerr.Error
	switch {
	case errors.As(err, &f):
		return f.Message
	case errors.As(err, &request):
		return request.Op + ": " + cmp.Or(request.Detail, Message(request.Err))
	case errors.As(err, &code):
		return fmt.Sprintf("%s (%s)", code.Description, code.Message)
	case errors.As(err, new(*UnreachableError)):
		return err.Error()
	case IsTimeout(err):
		return "the request timed out"
	case closedBeforeResponse(err):
		return "the broker closed the connection without responding"
	}
	return err.Error()
}

// IsTimeout reports whether the deadline of a context or a connection has passed.
func IsTimeout(err error) bool {
	return errors.Is(err, context.DeadlineExceeded) || errors.Is(err, os.ErrDeadlineExceeded)
}

// closedBeforeResponse reports whether the broker closed a connection before its first response.
// kgo's message for this case suggests wrong TLS or SASL settings. That is misleading once the
// command has connected successfully, so callers replace the message.
func closedBeforeResponse(err error) bool {
	return errors.As(err, new(*kgo.ErrFirstReadEOF)) && !errors.As(err, new(*UnreachableError))
}

// RootCause returns a short description of the underlying cause of a connection error.
func RootCause(err error) string {
	var op *net.OpError
	var dns *net.DNSError
	switch {
	case errors.As(err, &dns):
		return "cannot resolve host " + dns.Name
	case errors.Is(err, syscall.ECONNREFUSED):
		return "connection refused"
	case IsTimeout(err):
		return "timed out"
	case errors.As(err, &op):
		return op.Err.Error()
	}
	return err.Error()
}

// Report prints the error, if any, that a command returned, and returns the exit status.
func Report(stderr io.Writer, commandPath string, err error) int {
	return cli.ReportWith(stderr, commandPath, err, explain)
}
