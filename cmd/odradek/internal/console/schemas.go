package console

import (
	"html/template"
	"net/http"
	"slices"

	"github.com/twmb/franz-go/pkg/kmsg"

	"odradek/cmd/odradek/internal/console/web"
	"odradek/schema"
)

// The section for schemas works with Odradek's registry, or any other with Confluent's REST API.
//
// A registry that receives the user's credentials applies the user's ACLs. Any other sees only the
// console, so the section must never send it a change without checking the user's permissions.

// schemaCheckPattern is the route that takes a form but changes nothing.
const schemaCheckPattern = "POST /new/schema/check"

// registerSchemas adds the section's routes. If config is nil, the pages explain how to get a
// registry.
func registerSchemas(router *web.Router, config *web.RegistryConfig) {
	section := newSection(router, "schemas", template.FuncMap{"format": web.SchemaFormatName,
		"versionURL": versionURL, "qualify": schema.Qualify})
	for pattern, handler := range map[string]func(*schemaRequest) error{
		"GET /schemas":                     listSchemas,
		"GET /topics/{topic}/schemas":      listTopicSchemas,
		"GET /schemas/{subject}":           showVersion,
		"GET /schemas/{subject}/text":      downloadSchema,
		"GET /schemas/{subject}/diff":      showDiff,
		"GET /schemas/{subject}/settings":  showSchemaSettings,
		"GET /schema-settings":             showSchemaSettings,
		"GET /schema-ids/{id}":             showSchemaID,
		"GET /new/schema":                  showSchemaForm,
		"POST /new/schema":                 authorizeSchemaChange(registerVersion),
		"POST /schemas/{subject}/settings": authorizeSchemaChange(changeSchemaSetting),
		"POST /schema-settings":            authorizeSchemaChange(changeSchemaSetting),
		"POST /schemas/{subject}/delete":   authorizeSchemaChange(deleteSchema),
	} {
		section.Handle(pattern, withRegistry(config, handler))
	}
	section.Preview(schemaCheckPattern, withRegistry(config, checkSchema))
}

// schemaRequest is a request with the session's connection to the registry.
type schemaRequest struct {
	*web.Request
	registry *web.RegistryConnection
	// subject is the subject in the URL's path, if any.
	subject string
}

func withRegistry(config *web.RegistryConfig, handler func(*schemaRequest) error) web.Handler {
	return func(r *web.Request) error {
		connection, err := web.ConnectRegistry(r, config)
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
		return handler(&schemaRequest{r, connection, subject})
	}
}

// isSubject reports whether text names a subject. Other text would select a whole context.
func isSubject(text string) bool {
	_, name := schema.SplitSubject(text)
	return name != ""
}

// authorizeSchemaChange guards a change. A signed-in user whom the registry does not authenticate
// needs Alter on the cluster.
func authorizeSchemaChange(change func(*schemaRequest) error) func(*schemaRequest) error {
	return func(r *schemaRequest) error {
		if r.Session.User != "" {
			if personal, err := r.registry.Personal(r.Context()); err != nil {
				return web.WrapRegistry("check your permissions", err)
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

func (r *schemaRequest) render(template, title string, data any, err error) error {
	p := web.Page{Template: template, Title: title, Data: data, Err: err, Nav: "/schemas",
		Assets: []string{"records/records.css", "schemas/schemas.css"}}
	if r.PathValue("topic") != "" {
		p.Nav = "/topics"
	}
	return r.Render(p)
}
