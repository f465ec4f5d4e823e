package groups

import (
	"embed"
	"html/template"
	"strings"

	"odradek/cmd/odradek/internal/console/web"
)

//go:embed *.html *.css
var files embed.FS

// Register adds the pages for groups and queues.
func Register(router *web.Router) {
	section := router.Section("groups", files, template.FuncMap{
		"stateTone": stateTone, "typeName": typeName, "recordURL": recordURL, "preview": preview,
		"trim": strings.TrimSpace,
	})
	for _, k := range []kind{groupKind, queueKind} {
		base := "/" + k.Segment
		section.Handle("GET "+base, k.list)
		section.Handle("GET "+base+"/{group}", k.with(showLag))
		section.Handle("GET "+base+"/{group}/members", k.with(showMembers))
		section.Handle("GET "+base+"/{group}/reset", k.with(previewReset))
		section.Handle("POST "+base+"/{group}/reset", k.with(applyReset))
		section.Handle("POST "+base+"/{group}/delete", k.with(deleteGroup))
	}
	section.Handle("GET /queues/{group}/settings", queueKind.with(showSettings))
	section.Handle("POST /queues/{group}/settings", queueKind.with(saveSettings))
	section.Handle("GET /queues/{group}/dead-letters", queueKind.with(showDeadLetters))
	section.Handle("POST /queues/{group}/redrive", queueKind.with(redrive))
	section.Handle("GET /topics/{topic}/consumers", showConsumers)
}

func render(r *web.Request, page web.Page) error {
	page.Assets = []string{"groups/groups.css"}
	return r.Render(page)
}
