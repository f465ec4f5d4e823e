package console

import (
	"odradek/internal/console/groups"
	"odradek/internal/console/reassignments"
	"odradek/internal/console/records"
	"odradek/internal/console/security"
	"odradek/internal/console/transactions"
	"odradek/internal/console/web"
)

// routes returns a router with all sections.
func routes(options web.Options) *web.Router {
	router := web.NewRouter(options)
	groups.Register(router)
	security.Register(router)
	records.Register(router)
	transactions.Register(router)
	reassignments.Register(router)
	return router
}
