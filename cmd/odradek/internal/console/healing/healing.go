package healing

import (
	"embed"
	"errors"
	"html/template"

	"odradek/cmd/odradek/internal/console/web"
	"odradek/internal/admin"
	"odradek/internal/admin/selfheal"
	"odradek/internal/protocol/healing"
)

//go:embed *.html
var files embed.FS

const statusPath = "/healing"

// Register adds /healing.
func Register(router *web.Router) {
	section := router.Section("healing", files, template.FuncMap{
		"modes":           selfheal.Modes,
		"describeMode":    selfheal.DescribeMode,
		"describeState":   selfheal.DescribeState,
		"describeAbsence": selfheal.DescribeAbsence,
		"describeBrokers": selfheal.DescribeBrokers,
		"millis":          selfheal.Time,
		"sample":          admin.AbbreviateSample[string],
		"percent":         percent,
		"tone":            tone,
	})
	section.Handle("GET "+statusPath, show)
	section.Handle("POST "+statusPath+"/mode", control(setMode))
	section.Handle("POST "+statusPath+"/pause", control(pause))
	section.Handle("POST "+statusPath+"/resume", control(resume))
}

func show(r *web.Request) error {
	page := web.Page{Template: "healing.html", Title: "Self-healing"}
	healer, err := open(r)
	if err == nil {
		page.Data = healer.Status
	} else if !errors.Is(err, selfheal.ErrNoHealer) {
		return err
	}
	return r.Render(page)
}

func open(r *web.Request) (*selfheal.Healer, error) {
	broker, err := r.AnyBroker()
	if err != nil {
		return nil, err
	}
	return selfheal.Open(r.Context(), broker)
}

// percent returns the progress, rounded down so that 100 means that nothing remains.
func percent(m healing.Move) int64 { return min(100, 100*m.CopiedBytes/max(1, m.Bytes)) }

// tone returns the CSS class of a state.
func tone(state healing.State) string {
	switch state {
	case healing.Idle:
		return "good"
	case healing.Paused, healing.Blocked, healing.Off:
		return "warn"
	}
	return "info"
}
