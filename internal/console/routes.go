package console

import (
	"odradek/internal/console/groups"
	"odradek/internal/console/overview"
	"odradek/internal/console/reassignments"
	"odradek/internal/console/records"
	"odradek/internal/console/security"
	"odradek/internal/console/topics"
	"odradek/internal/console/transactions"
	"odradek/internal/console/web"
)

// routes returns a router with all sections.
func routes(options web.Options) *web.Router {
	router := web.NewRouter(options)
	overview.Register(router)
	topics.Register(router)
	groups.Register(router)
	security.Register(router)
	records.Register(router)
	transactions.Register(router)
	reassignments.Register(router)
	return router
}
