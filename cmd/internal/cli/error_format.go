package cli

import (
	"cmp"
	"errors"
	"fmt"
	"os"
	"strings"

	"odradek/core/env"
)

// Explainer returns the message of an error and, if it knows one, a remedy.
type Explainer func(error) (message, hint string)

// ExplainSystem is the Explainer of a command without a Kafka client.
func ExplainSystem(err error) (message, hint string) {
	switch {
	case errors.Is(err, env.ErrAddressInUse):
		hint = "another process, possibly a broker, is using the address; choose a different one with " +
			"--listeners"
	case errors.Is(err, os.ErrPermission):
		hint = "check the file's owner and permissions"
	}
	return err.Error(), hint
}

// FormatWith returns the message of an error, followed by a hint line if there is a known remedy.
// The message and the hint of an *Error take precedence over those from explain.
func FormatWith(err error, explain Explainer) string {
	if joined := splitJoined(err); joined != nil {
		var parts []string
		for _, one := range joined {
			parts = append(parts, FormatWith(one, explain))
		}
		return strings.Join(dedupHints(parts), "\nodradek: ")
	}
	message, hint := explain(err)
	if own, ok := errors.AsType[*Error](err); ok {
		message = own.Message
		hint = cmp.Or(own.Hint, hint)
	}
	if hint == "" {
		return message
	}
	return message + "\nhint: " + hint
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
