package api

import (
	"net/http"
	"net/url"
	"slices"
	"strings"

	"odradek/schema/registry/state"
)

// route is a method and a path. Its handler returns the response's body.
type route struct {
	method  string
	pattern []string
	// action is required on the {subject} in the path before handle is called. The handlers of the
	// other routes authorize the request themselves.
	action subjectAction
	handle func(*request) (any, error)
}

func on(pattern string, action subjectAction, handle func(*request) (any, error)) route {
	method, path, _ := strings.Cut(pattern, " ")
	return route{method, segments(&url.URL{RawPath: path}), action, handle}
}

var routes = []route{
	on("GET /schemas/ids/{id}", actionRead, getByID),
	on("GET /schemas/ids/{id}/schema", actionRead, getTextByID),
	on("GET /schemas/ids/{id}/subjects", actionRead, listSubjectsOfID),
	on("GET /schemas/ids/{id}/versions", actionRead, listVersionsOfID),
	on("GET /schemas/guids/{id}", actionRead, getByGUID),
	on("GET /schemas/guids/{id}/ids", actionRead, listIDsOfGUID),
	on("GET /schemas/types", actionRead, listTypes),
	on("GET /schemas", actionRead, listSchemas),

	on("GET /subjects", actionRead, listSubjects),
	on("POST /subjects/{subject}", actionRead, lookUp),
	on("DELETE /subjects/{subject}", actionDelete, deleteSubject),
	on("GET /subjects/{subject}/metadata", actionRead, getByMetadata),
	on("GET /subjects/{subject}/versions", actionRead, listVersions),
	on("POST /subjects/{subject}/versions", actionRegister, register),
	on("GET /subjects/{subject}/versions/{version}", actionRead, getVersion),
	on("DELETE /subjects/{subject}/versions/{version}", actionDelete, deleteVersion),
	on("GET /subjects/{subject}/versions/{version}/schema", actionRead, getVersionText),
	on("GET /subjects/{subject}/versions/{version}/referencedby", actionRead, listReferrers),
	on("POST /compatibility/subjects/{subject}/versions", actionRead, checkCompatibility),
	on("POST /compatibility/subjects/{subject}/versions/{version}", actionRead, checkCompatibility),

	on("GET /config", actionRead, getConfig),
	on("PUT /config", actionConfigure, setConfig),
	on("DELETE /config", actionConfigure, deleteConfig),
	on("GET /config/{scope}", actionRead, getConfig),
	on("PUT /config/{scope}", actionConfigure, setConfig),
	on("DELETE /config/{scope}", actionConfigure, deleteConfig),
	on("GET /mode", actionRead, getMode),
	on("PUT /mode", actionConfigure, setMode),
	on("DELETE /mode", actionConfigure, deleteMode),
	on("GET /mode/{scope}", actionRead, getMode),
	on("PUT /mode/{scope}", actionConfigure, setMode),
	on("DELETE /mode/{scope}", actionConfigure, deleteMode),

	on("GET /contexts", actionRead, listContexts),
	on("DELETE /contexts/{scope}", actionConfigure, deleteContext),
	on("GET /associations/resources/{id}", actionRead, listAssociations),
	on("GET /associations/resources/{id}/{id}", actionRead, listAssociations),
	on("GET /associations/subjects/{id}", actionRead, listAssociations),
	on("GET /", actionRead, root),
	on("POST /", actionRead, root),
}

// segments splits and decodes a path. Unlike http.ServeMux, it neither resolves "." and "..", which
// can be subjects, nor redirects. It ignores the slashes that joining URLs leaves at either end.
func segments(u *url.URL) []string {
	path := u.RawPath // EscapedPath would decode %2F if another character lacks its escape
	if path == "" {
		path = u.EscapedPath()
	}
	if path = strings.TrimSuffix(strings.TrimLeft(path, "/"), "/"); path == "" {
		return nil
	}
	all := strings.Split(path, "/")
	for i := range all {
		all[i], _ = url.PathUnescape(all[i]) // package url has validated the escapes
	}
	return all
}

// match finds the request's route, and sets the fields that come from the path.
func (q *request) match() error {
	path, method := segments(q.URL), q.Method
	if len(path) > 2 && path[0] == "contexts" && path[1] != "" {
		q.context, path = contextName(path[1]), path[2:]
	}
	if method == http.MethodHead {
		method = http.MethodGet
	}
	var others []string
	for i := range routes {
		r := &routes[i]
		if !slices.EqualFunc(r.pattern, path, func(want, got string) bool {
			return want == got || want[0] == '{' && got != ""
		}) {
			continue
		}
		if r.method == method {
			q.route, q.path = r, path
			return nil
		}
		others = append(others, r.method)
	}
	if others == nil {
		return state.Errorf(http.StatusNotFound, "the schema registry has no route %.300q; "+
			"a slash in a subject is written %%2F", q.URL.Path)
	}
	allowed := strings.Join(others, ", ")
	q.writer.Header().Set("Allow", allowed)
	return state.Errorf(http.StatusMethodNotAllowed, "%.300q accepts only %s", q.URL.Path, allowed)
}

// variable returns a segment of the path, or "" if the route has no such variable.
func (q *request) variable(name string) string {
	if i := slices.Index(q.route.pattern, name); i >= 0 {
		return q.path[i]
	}
	return ""
}

// contextName turns "staging", ".staging" and ":.staging:" into ".staging".
func contextName(segment string) string {
	return "." + strings.TrimPrefix(strings.Trim(segment, ":"), ".")
}

func root(*request) (any, error) { return struct{}{}, nil }

// listAssociations reports that no topic is bound to a subject, so that serializers derive the
// subject from the topic's name.
func listAssociations(*request) (any, error) { return []struct{}{}, nil }
