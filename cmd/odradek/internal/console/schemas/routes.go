package schemas

import (
	"embed"
	"html/template"
	"net/http"
	"slices"

	"github.com/twmb/franz-go/pkg/kmsg"

	"odradek/cmd/odradek/internal/console/registry"
	"odradek/cmd/odradek/internal/console/web"
	"odradek/internal/schema"
)

//go:embed *.html *.css
var files embed.FS

// CheckPattern is the route that takes a form but changes nothing.
const CheckPattern = "POST /new/schema/check"

// Register adds the section's routes. If config is nil, the pages explain how to get a registry.
func Register(router *web.Router, config *registry.Config) {
	section := router.Section("schemas", files, template.FuncMap{"format": registry.FormatName,
		"versionURL": versionURL, "qualify": schema.Qualify})
	for pattern, handler := range map[string]func(*request) error{
		"GET /schemas":                     list,
		"GET /topics/{topic}/schemas":      listOfTopic,
		"GET /schemas/{subject}":           showVersion,
		"GET /schemas/{subject}/text":      download,
		"GET /schemas/{subject}/diff":      showDiff,
		"GET /schemas/{subject}/settings":  showSettings,
		"GET /schema-settings":             showSettings,
		"GET /schema-ids/{id}":             showID,
		"GET /new/schema":                  showForm,
		"POST /new/schema":                 authorized(register),
		"POST /schemas/{subject}/settings": authorized(changeSetting),
		"POST /schema-settings":            authorized(changeSetting),
		"POST /schemas/{subject}/delete":   authorized(remove),
	} {
		section.Handle(pattern, connected(config, handler))
	}
	section.Preview(CheckPattern, connected(config, check))
}

// request is a request with the session's connection to the registry.
type request struct {
	*web.Request
	registry *registry.Connection
	// subject is the subject in the URL's path, if any.
	subject string
}

func connected(config *registry.Config, handler func(*request) error) web.Handler {
	return func(r *web.Request) error {
		connection, err := registry.Connect(r, config)
		if err != nil {
			return err
		} else if connection == nil {
			p := web.Page{Template: "setup.html", Title: "Schemas"}
			if r.Method == http.MethodPost {
				p.Err = web.NotFound("The console has no schema registry. Nothing was changed.")
			}
			return r.Render(p)
		}
		subject := r.Name("subject")
		if r.PathValue("subject") != "" && !isSubject(subject) {
			return web.NotFound("The subject's name is empty.")
		}
		return handler(&request{r, connection, subject})
	}
}

// isSubject reports whether text names a subject. Other text would select a whole context.
func isSubject(text string) bool {
	_, name := schema.SplitSubject(text)
	return name != ""
}

// authorized guards a change. A signed-in user whom the registry does not authenticate needs Alter
// on the cluster.
func authorized(change func(*request) error) func(*request) error {
	return func(r *request) error {
		if r.Session.User != "" {
			if personal, err := r.registry.Personal(r.Context()); err != nil {
				return registry.Wrap("check your permissions", err)
			} else if !personal {
				allowed, err := r.ClusterOperations()
				if err != nil {
					return err
				} else if !slices.Contains(allowed, kmsg.ACLOperationAlter) {
					return &web.Error{Status: http.StatusForbidden, Message: "Access denied.",
						Hint: "The registry does not authenticate the console's users, so changing " +
							"it needs Alter on the cluster."}
				}
			}
		}
		defer r.registry.ClearCache()
		return change(r)
	}
}

func (r *request) render(template, title string, data any, err error) error {
	p := web.Page{Template: template, Title: title, Data: data, Err: err, Nav: "/schemas",
		Assets: []string{"records/records.css", "schemas/schemas.css"}}
	if r.PathValue("topic") != "" {
		p.Nav = "/topics"
	}
	return r.Render(p)
}
