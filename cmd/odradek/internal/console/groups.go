package console

import (
	"html/template"
	"strings"

	"odradek/cmd/odradek/internal/console/web"
)

// The section for groups covers every type. Share groups are under /queues, the others under
// /groups, and both appear on a topic's Consumers tab. Packages admin/lag and admin/queue send the
// Kafka requests.
//
// The first response of a page queries only the coordinators; live updates add the lag. The section
// must never show an unknown lag as 0, or commit an offset that the user has not previewed.
//
// Time lag compares a record's timestamp with the console's clock. A group has that of its oldest
// partition.

// registerGroups adds the pages for groups and queues.
func registerGroups(router *web.Router) {
	section := newSection(router, "groups", template.FuncMap{
		"stateTone": groupTone, "typeName": typeName, "recordURL": recordURL, "preview": preview,
		"trim": strings.TrimSpace,
	})
	for _, k := range []groupTerms{groupKind, queueKind} {
		base := "/" + k.Segment
		section.Handle("GET "+base, k.list)
		section.Handle("GET "+base+"/{group}", k.with(showLag))
		section.Handle("GET "+base+"/{group}/members", k.with(showMembers))
		section.Handle("GET "+base+"/{group}/reset", k.with(previewReset))
		section.Handle("POST "+base+"/{group}/reset", k.with(applyReset))
		section.Handle("POST "+base+"/{group}/delete", k.with(deleteGroup))
	}
	section.Handle("GET /queues/{group}/settings", queueKind.with(showQueueSettings))
	section.Handle("POST /queues/{group}/settings", queueKind.with(saveQueueSettings))
	section.Handle("GET /queues/{group}/dead-letters", queueKind.with(showDeadLetters))
	section.Handle("POST /queues/{group}/redrive", queueKind.with(redrive))
	section.Handle("GET /topics/{topic}/consumers", showConsumers)
}

func renderGroupPage(r *web.Request, page web.Page) error {
	page.Assets = []string{"groups/groups.css"}
	return r.Render(page)
}
