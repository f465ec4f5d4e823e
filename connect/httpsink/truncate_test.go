package httpsink

import (
	"net/http"
	"testing"

	"odradek/connect"
	"odradek/connect/internal/exact"
)

func TestUnwrappedTruncateStopsOnlyASinkThatDeletes(t *testing.T) {
	server := serve(t, http.NotFound)
	for settings, want := range map[string]string{
		"behavior.on.null.values=fail":                           "",
		"behavior.on.null.values=delete http.api.url=URL/${key}": "predicate HasHeaderKey",
	} {
		s, err := openSink(server, settings)
		checkError(t, err, "")
		truncate := records(nil, nil)
		truncate[0].Headers = []connect.Header{{Key: exact.Truncate}}
		checkError(t, s.Write(t.Context(), truncate), want)
		checkError(t, s.Close(), "")
	}
}
