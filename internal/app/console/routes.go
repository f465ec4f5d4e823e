package console

import (
	"odradek/internal/app/console/groups"
	"odradek/internal/app/console/overview"
	"odradek/internal/app/console/reassignments"
	"odradek/internal/app/console/records"
	"odradek/internal/app/console/security"
	"odradek/internal/app/console/topics"
	"odradek/internal/app/console/transactions"
	"odradek/internal/app/console/web"
	"odradek/internal/schema/client"
)

// routes returns a router with all sections.
func routes(options web.Options, registry *client.Config) *web.Router {
	router := web.NewRouter(options)
	overview.Register(router)
	topics.Register(router)
	groups.Register(router)
	security.Register(router)
	records.Register(router, registry)
	transactions.Register(router)
	reassignments.Register(router)
	return router
}
