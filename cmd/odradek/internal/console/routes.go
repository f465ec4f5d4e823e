package console

import (
	"odradek/cmd/odradek/internal/console/groups"
	"odradek/cmd/odradek/internal/console/healing"
	"odradek/cmd/odradek/internal/console/overview"
	"odradek/cmd/odradek/internal/console/reassignments"
	"odradek/cmd/odradek/internal/console/records"
	"odradek/cmd/odradek/internal/console/registry"
	"odradek/cmd/odradek/internal/console/schemas"
	"odradek/cmd/odradek/internal/console/security"
	"odradek/cmd/odradek/internal/console/topics"
	"odradek/cmd/odradek/internal/console/transactions"
	"odradek/cmd/odradek/internal/console/web"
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
	healing.Register(router)
	return router
}
