package console

import (
	"odradek/internal/app/console/groups"
	"odradek/internal/app/console/overview"
	"odradek/internal/app/console/reassignments"
	"odradek/internal/app/console/records"
	"odradek/internal/app/console/registry"
	"odradek/internal/app/console/schemas"
	"odradek/internal/app/console/security"
	"odradek/internal/app/console/topics"
	"odradek/internal/app/console/transactions"
	"odradek/internal/app/console/web"
)

// routes returns a router with all sections.
func routes(options web.Options, config *registry.Config) *web.Router {
	router := web.NewRouter(options)
	overview.Register(router)
	topics.Register(router)
	groups.Register(router)
	security.Register(router)
	records.Register(router, config)
	schemas.Register(router, config)
	transactions.Register(router)
	reassignments.Register(router)
	return router
}
