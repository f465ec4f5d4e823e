package testserver

import (
	"io"
	"maps"
	"net/http"
	"net/http/httptest"
	"strings"
)

// LimitToPrefix wraps an S3 server in a policy that allows only the objects and listings below a
// prefix. Like Amazon S3 for a user who may not list the whole bucket, it denies the requests for a
// missing object.
func LimitToPrefix(server http.Handler, prefix string) http.Handler {
	return http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		_, key, _ := strings.Cut(r.URL.Path[1:], "/")
		query, response := r.URL.Query(), httptest.NewRecorder()
		allowed := strings.HasPrefix(key, prefix) ||
			key == "" && query.Has("list-type") && strings.HasPrefix(query.Get("prefix"), prefix)
		if allowed {
			server.ServeHTTP(response, r)
		}
		reads := r.Method == http.MethodGet || r.Method == http.MethodHead
		missing := response.Code == http.StatusNotFound && key != "" && !query.Has("uploadId")
		if !allowed || reads && missing {
			w.WriteHeader(http.StatusForbidden)
			_, _ = io.WriteString(w, "<Error><Code>AccessDenied</Code></Error>")
			return
		}
		maps.Copy(w.Header(), response.Header())
		w.WriteHeader(response.Code)
		_, _ = response.Body.WriteTo(w)
	})
}
