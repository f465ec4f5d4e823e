package console

import (
	"errors"
	"net/http"

	"odradek/client/admin/impact"
	"odradek/client/admin/selfheal"
	"odradek/cmd/odradek/internal/console/web"
)

// healingPreparation validates a form, and describes its change for the audit log.
type healingPreparation func(*web.Request, *selfheal.Healer) (selfheal.Change, error)

// healingControl returns the handler that applies a change, after confirmation if it has effects.
func healingControl(prepare healingPreparation) func(*web.Request) error {
	return func(r *web.Request) error {
		healer, err := openHealer(r)
		if errors.Is(err, selfheal.ErrNoHealer) {
			return web.Errorf(http.StatusConflict, "%s.", web.Capitalize(err.Error()))
		} else if err != nil {
			return err
		}
		change, err := prepare(r, healer)
		if err != nil {
			return err
		}
		if err := confirmHealing(r, change); err != nil {
			return err
		}
		result, err := change.Apply(r.Context())
		if err != nil {
			return err
		}
		return r.Done(healingPath, "%s.", web.Capitalize(result))
	}
}

func confirmHealing(r *web.Request, change selfheal.Change) error {
	items, err := web.Review(impact.Impact{Effects: change.Effects})
	if len(items) == 0 {
		return err
	}
	return r.Confirm(web.Confirmation{Title: "Change self-healing?", Items: items,
		Text:   "The change applies to the whole cluster. Moves in flight continue.",
		Button: "Apply", Cancel: healingPath})
}

func setHealingMode(r *web.Request, healer *selfheal.Healer) (selfheal.Change, error) {
	mode, err := selfheal.ParseMode(r.Field("mode"))
	if err != nil {
		return selfheal.Change{}, web.Invalid("%s.", web.Capitalize(err.Error()))
	}
	r.Audit().Change("mode", healer.Status.ConfiguredMode, mode)
	return healer.SetMode(r.Context(), mode)
}

func pauseHealing(r *web.Request, healer *selfheal.Healer) (selfheal.Change, error) {
	length, err := selfheal.ParsePause(r.Field("length"))
	if err != nil {
		return selfheal.Change{}, web.Invalid("Invalid length: %v.", err)
	}
	r.Audit().Change("pause", pauseText(healer.Status.PauseMs), pauseText(length.Milliseconds()))
	return healer.Pause(r.Context(), length)
}

func resumeHealing(r *web.Request, healer *selfheal.Healer) (selfheal.Change, error) {
	r.Audit().Change("pause", pauseText(healer.Status.PauseMs), web.NoAudit)
	r.Audit().Unchanged = healer.Status.PauseMs == 0
	return healer.Resume(r.Context())
}

func pauseText(millis int64) string {
	if millis == 0 {
		return web.NoAudit
	}
	return selfheal.Time(millis)
}
