// Package web provides the code that the console's sections share: routing, the page layout,
// errors, lists, confirmations, styles and scripts. It also has the audit log (audit_*.go), the
// support for a reverse proxy (proxy_*.go) and the connection to a schema registry (registry_*.go).
//
// A section has a directory of templates and assets, and registers its handlers. In package
// console, routes.go embeds those directories, and its newSection passes one to Router.Section:
//
//	func registerTopics(router *web.Router) {
//		section := newSection(router, "topics", nil)
//		section.Handle("GET /topics", listTopics)
//	}
//
//	func listTopics(r *web.Request) error {
//		topics, err := r.Admin().ListTopics(r.Context())
//		if err != nil {
//			return web.Wrap("list topics", err)
//		}
//		return r.Render(web.Page{Template: "list.html", Title: "Topics", Data: topics})
//	}
//
// A template receives a *View and writes the page from its <h1> on. It can use the functions in
// format.go, the templates in parts.html and the classes in components.css. live.js refreshes
// marked elements, chart.js plots their values over time, and time.js applies the user's zone.
// early.js replays the events that precede a page's modules, and blocks a double POST.
//
// Write URLs from the root, such as href="/topics"; Site adds a sub-path. A script takes
// its URLs from a link or a data-url attribute. A route other than GET needs a row in the console's
// actions.go, for the audit log.
//
// The package must never use a Kafka client other than the session's, or treat data as markup.
//
// Start with router.go. See docs/guides/console.md.
package web
