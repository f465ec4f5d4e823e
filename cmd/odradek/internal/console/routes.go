package console

import (
	"embed"
	"html/template"
	"io/fs"

	"odradek/cmd/odradek/internal/console/records"
	"odradek/cmd/odradek/internal/console/web"
)

// sectionFiles has a directory of templates and assets for each section.
//
//go:embed connectors groups healing overview reassignments schemas security simulator topics
//go:embed transactions
var sectionFiles embed.FS

// newSection adds the section whose files are in the directory name.
func newSection(router *web.Router, name string, funcs template.FuncMap) *web.Section {
	files, err := fs.Sub(sectionFiles, name)
	if err != nil {
		panic(err) // a bug: the name is a constant
	}
	return router.Section(name, files, funcs)
}

// routes returns a router with all sections.
func routes(options web.Options, config *web.RegistryConfig) *web.Router {
	router := web.NewRouter(options)
	registerOverview(router)
	registerTopics(router)
	registerGroups(router)
	registerSecurity(router)
	records.Register(router, config)
	registerSchemas(router, config)
	registerTransactions(router)
	registerReassignments(router)
	registerHealing(router)
	return router
}
