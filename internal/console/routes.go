package console

import (
	"odradek/internal/console/web"
)

// routes returns a router with all sections.
func routes(options web.Options) *web.Router {
	router := web.NewRouter(options)
	return router
}
