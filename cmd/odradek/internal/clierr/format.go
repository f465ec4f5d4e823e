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

	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kgo"

	"odradek/internal/admin"
)

// Format is the sentence and, on a second line, the hint for an error.
func Format(err error) string {
	if several, ok := err.(interface{ Unwrap() []error }); ok {
		var parts []string
		for _, one := range several.Unwrap() {
			parts = append(parts, Format(one))
		}
		return strings.Join(hintOnce(parts), "\nodradek: ")
	}
	sentence := Message(err)
	var f *Error
	if errors.As(err, &f) {
		sentence = f.Message
		if f.Hint != "" {
			return sentence + "\nhint: " + f.Hint
		}
	}
	if hint := hintFor(err); hint != "" {
		return sentence + "\nhint: " + hint
	}
	return sentence
}

// hintOnce leaves the same hint to the last of those that have it.
func hintOnce(parts []string) []string {
	seen := map[string]bool{}
	for i := len(parts) - 1; i >= 0; i-- {
		sentence, hint, found := strings.Cut(parts[i], "\nhint: ")
		if found && seen[hint] {
			parts[i] = sentence
		}
		seen[hint] = found || seen[hint]
	}
	return parts
}

// Message is what an error says, without the noise around it.
func Message(err error) string {
	var f *Error
	var request *admin.Error
	var code *kerr.Error
	switch {
	case errors.As(err, &f):
		return f.Message
	case errors.As(err, &request):
		return request.Op + ": " + cmp.Or(request.Detail, Message(request.Err))
	case errors.As(err, &code):
		return fmt.Sprintf("%s (%s)", code.Description, code.Message)
	case errors.Is(err, context.DeadlineExceeded):
		return "the broker did not answer in time"
	case isUnanswered(err):
		return "the broker closed the connection without an answer"
	}
	return err.Error()
}

// isUnanswered reports whether a connection was closed at its first request. The client takes that
// for a wrong security setting, but a command has already tried those when it connected.
func isUnanswered(err error) bool {
	return errors.As(err, new(*kgo.ErrFirstReadEOF)) && !errors.As(err, new(*UnreachableError))
}

// RootCause is the innermost part of a connection error that says something.
func RootCause(err error) string {
	var op *net.OpError
	var dns *net.DNSError
	switch {
	case errors.As(err, &dns):
		return "there is no host " + dns.Name
	case errors.Is(err, syscall.ECONNREFUSED):
		return "connection refused"
	case errors.Is(err, context.DeadlineExceeded), errors.Is(err, os.ErrDeadlineExceeded):
		return "no answer in time"
	case errors.As(err, &op):
		return op.Err.Error()
	}
	return err.Error()
}
