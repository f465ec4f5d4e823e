package web

import (
	"net/http"
	"strings"

	"odradek/client/admin/impact"
)

// Review returns the effects of a change as the items of a Confirmation. It fails if there are
// objections, which only the CLI can override.
func Review(found impact.Impact) (items []string, err error) {
	if text := strings.Join(found.Objections, "; "); text != "" {
		return nil, &Error{Status: http.StatusForbidden, Message: "Nothing was changed: " + text + ".",
			Hint: "If this is intended, use the command line with --force."}
	}
	for _, effect := range found.Effects {
		items = append(items, "This will "+effect+".")
	}
	return items, nil
}
