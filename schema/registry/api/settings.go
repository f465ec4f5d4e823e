package api

import (
	"strings"

	"odradek/schema/registry/state"
)

// The names of the compatibility level in a PUT and in a GET.
const (
	levelInRequest  = "compatibility"
	levelInResponse = "compatibilityLevel"
)

func getConfig(q *request) (any, error) {
	s, err := q.registry.Current(q.ctx)
	if err != nil {
		return nil, err
	}
	return s.Config(q.subject, q.flag("defaultToGlobal"))
}

// setConfig responds with the fields of the request that were stored.
func setConfig(q *request) (any, error) {
	var change state.Config
	if err := q.decode(&change); err != nil {
		return nil, err
	}
	if level, ok := change[levelInRequest]; ok && string(level) != "null" {
		change[levelInResponse] = level
	}
	delete(change, levelInRequest)
	if err := q.registry.SetConfig(q.ctx, q.subject, change); err != nil {
		return nil, err
	}
	q.log("schema config changed", "subject", q.subject,
		"level", strings.Trim(string(change[levelInResponse]), `"`))
	s, err := q.registry.Cached(q.ctx)
	if err != nil {
		return nil, err
	}
	stored, _ := s.Config(q.subject, false) // none if it has been deleted since
	response := state.Config{}
	for name, value := range stored {
		if change[name] != nil {
			response[strings.Replace(name, levelInResponse, levelInRequest, 1)] = value
		}
	}
	return response, nil
}

func deleteConfig(q *request) (any, error) {
	old, err := q.registry.DeleteConfig(q.ctx, q.subject)
	if err == nil {
		q.log("schema config deleted", "subject", q.subject)
	}
	return old, err
}

type modeBody struct {
	Mode state.Mode `json:"mode"`
}

func getMode(q *request) (any, error) {
	s, err := q.registry.Current(q.ctx)
	if err != nil {
		return nil, err
	}
	mode, err := s.Mode(q.subject, q.flag("defaultToGlobal"))
	return modeBody{mode}, err
}

func setMode(q *request) (any, error) {
	var body modeBody
	if err := q.decode(&body); err != nil {
		return nil, err
	}
	body.Mode = state.Mode(strings.ToUpper(string(body.Mode)))
	if body.Mode == state.Import { // an import chooses IDs, which all subjects share
		if err := q.require(actionConfigure, ""); err != nil {
			return nil, err
		}
	}
	highestID, err := q.number("highestId", 0)
	if err != nil {
		return nil, err
	}
	err = q.registry.SetMode(q.ctx, q.subject, body.Mode, q.flag("force"))
	if err == nil {
		q.log("schema mode changed", "subject", q.subject, "mode", body.Mode)
	}
	if err == nil && highestID > 0 {
		err = q.registry.Reserve(q.ctx, q.subject, highestID)
	}
	return body, err
}

func deleteMode(q *request) (any, error) {
	old, err := q.registry.DeleteMode(q.ctx, q.subject)
	if err == nil {
		q.log("schema mode deleted", "subject", q.subject)
	}
	return modeBody{old}, err
}
