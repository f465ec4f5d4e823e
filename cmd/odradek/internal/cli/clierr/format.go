package clierr

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"net"
	"os"
	"strings"
	"syscall"

	"github.com/twmb/franz-go/pkg/kadm"
	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kgo"

	"odradek/internal/admin"
)

// Format returns the message of an error, followed by a hint line if there is a known remedy.
func Format(err error) string {
	if joined := splitJoined(err); joined != nil {
		var parts []string
		for _, one := range joined {
			parts = append(parts, Format(one))
		}
		return strings.Join(dedupHints(parts), "\nodradek: ")
	}
	message := Message(err)
	var f *Error
	if errors.As(err, &f) {
		message = f.Message
		if f.Hint != "" {
			return message + "\nhint: " + f.Hint
		}
	}
	if hint := hintFor(err); hint != "" {
		return message + "\nhint: " + hint
	}
	return message
}

// splitJoined returns the arguments of errors.Join, or nil for any other error. An error from
// fmt.Errorf with several %w verbs has the same Unwrap method, but is not split because it has text
// of its own, such as a remedy.
func splitJoined(err error) []error {
	several, ok := err.(interface{ Unwrap() []error })
	if !ok || fmt.Sprint(errors.Join(several.Unwrap()...)) != err.Error() {
		return nil
	}
	return several.Unwrap()
}

// dedupHints keeps only the last occurrence of each hint.
func dedupHints(parts []string) []string {
	seen := map[string]bool{}
	for i := len(parts) - 1; i >= 0; i-- {
		message, hint, found := strings.Cut(parts[i], "\nhint: ")
		if found && seen[hint] {
			parts[i] = message
		}
		seen[hint] = found || seen[hint]
	}
	return parts
}

// Message returns the text of an error without the client library's wrapping.
func Message(err error) string {
	var f *Error
	var request *admin.Error
	var code *kerr.Error
	var shards *kadm.ShardErrors
	switch {
	case errors.As(err, &f):
		return f.Message
	case errors.As(err, &request):
		return request.Op + ": " + cmp.Or(request.Detail, Message(request.Err))
	case errors.As(err, &code):
		return fmt.Sprintf("%s (%s)", code.Description, code.Message)
	case errors.As(err, new(*UnreachableError)):
		return err.Error()
	case errors.As(err, &shards) && len(shards.Errs) > 0 && IsTimeout(shards.Errs[0].Err),
		IsTimeout(err):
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
