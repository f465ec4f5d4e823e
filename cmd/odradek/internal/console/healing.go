package console

import (
	"errors"
	"html/template"

	"odradek/client/admin"
	"odradek/client/admin/selfheal"
	"odradek/cmd/odradek/internal/console/web"
	"odradek/core/protocol/healing"
)

// The section for self-healing has the status, and the mode and maintenance pause
// (healing_controls.go). The operations are in client/admin/selfheal.

const healingPath = "/healing"

// registerHealing adds /healing.
func registerHealing(router *web.Router) {
	section := newSection(router, "healing", template.FuncMap{
		"modes":           selfheal.Modes,
		"describeMode":    selfheal.DescribeMode,
		"describeState":   selfheal.DescribeState,
		"describeAbsence": selfheal.DescribeAbsence,
		"describeBrokers": selfheal.DescribeBrokers,
		"millis":          selfheal.Time,
		"sample":          admin.AbbreviateSample[string],
		"percent":         healingPercent,
		"tone":            healingTone,
	})
	section.Handle("GET "+healingPath, showHealing)
	section.Handle("POST "+healingPath+"/mode", healingControl(setHealingMode))
	section.Handle("POST "+healingPath+"/pause", healingControl(pauseHealing))
	section.Handle("POST "+healingPath+"/resume", healingControl(resumeHealing))
}

func showHealing(r *web.Request) error {
	page := web.Page{Template: "healing.html", Title: "Self-healing"}
	healer, err := openHealer(r)
	if err == nil {
		page.Data = healer.Status
	} else if !errors.Is(err, selfheal.ErrNoHealer) {
		return err
	}
	return r.Render(page)
}

func openHealer(r *web.Request) (*selfheal.Healer, error) {
	broker, err := r.AnyBroker()
	if err != nil {
		return nil, err
	}
	return selfheal.Open(r.Context(), broker)
}

// healingPercent returns the progress, rounded down so that 100 means that nothing remains.
func healingPercent(m healing.Move) int64 { return min(100, 100*m.CopiedBytes/max(1, m.Bytes)) }

// healingTone returns the CSS class of a state.
func healingTone(state healing.State) string {
	switch state {
	case healing.Idle:
		return "good"
	case healing.Paused, healing.Blocked, healing.Off:
		return "warn"
	}
	return "info"
}
