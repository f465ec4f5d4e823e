package client

import (
	"context"
	"encoding/json"
	"errors"
	"maps"
	"net/http"
	"net/url"
	"strconv"

	"odradek/schema"
)

// In this file a scope is a subject, a context such as ":.staging:", or "" for the whole registry.

// Levels lists the compatibility levels.
var Levels = []string{"BACKWARD", "BACKWARD_TRANSITIVE", "FORWARD", "FORWARD_TRANSITIVE", "FULL",
	"FULL_TRANSITIVE", "NONE"}

// The modes.
const (
	ModeReadWrite = "READWRITE"
	ModeReadOnly  = "READONLY"
	ModeImport    = "IMPORT"
)

// Modes lists the modes.
var Modes = []string{ModeReadWrite, ModeReadOnly, ModeImport}

// LevelKey is the key of the compatibility level in Settings.
const LevelKey = "compatibilityLevel"

// Settings is the config of a scope, with the keys that GET /config returns.
type Settings map[string]json.RawMessage

func scoped(resource, scope string) string {
	if scope == "" {
		return Path(resource)
	}
	return Path(resource, scope)
}

// Settings returns the config that is set for a scope itself, or nil if there is none.
func (c *Client) Settings(ctx context.Context, scope string) (s Settings, err error) {
	err = c.Do(ctx, http.MethodGet, scoped("config", scope), nil, nil, &s)
	if scope != "" && errors.Is(err, schema.ErrNotFound) {
		return nil, nil
	}
	return s, err
}

// Level returns the compatibility level that applies to a scope, and whether it is the scope's own.
func (c *Client) Level(ctx context.Context, scope string) (level string, own bool, err error) {
	return c.inherited(ctx, "config", LevelKey, scope)
}

// Mode returns the mode that applies to a scope, and whether it is the scope's own.
func (c *Client) Mode(ctx context.Context, scope string) (mode string, own bool, err error) {
	return c.inherited(ctx, "mode", "mode", scope)
}

// OwnMode returns the mode that is set for a scope itself, or "".
func (c *Client) OwnMode(ctx context.Context, scope string) (string, error) {
	var response struct{ Mode string }
	err := c.Do(ctx, http.MethodGet, scoped("mode", scope), nil, nil, &response)
	if scope != "" && errors.Is(err, schema.ErrNotFound) {
		return "", nil
	}
	return response.Mode, err
}

func (c *Client) inherited(
	ctx context.Context, resource, key, scope string,
) (value string, own bool, err error) {
	read := func(scope string, query url.Values) bool {
		var s Settings
		if err = c.Do(ctx, http.MethodGet, scoped(resource, scope), query, nil, &s); err == nil {
			_ = json.Unmarshal(s[key], &value) // fails only if there is none
		}
		return value != "" || err != nil && !errors.Is(err, schema.ErrNotFound)
	}
	if read(scope, nil) {
		return value, err == nil, err
	} else if !read(scope, flag("defaultToGlobal", true)) && !read("", nil) && err == nil {
		err = errNoRegistry
	}
	return value, false, err
}

// SetSettings changes the given keys of a scope's config.
func (c *Client) SetSettings(ctx context.Context, scope string, s Settings) error {
	body := maps.Clone(s)
	if level, ok := body[LevelKey]; ok {
		delete(body, LevelKey)
		body["compatibility"] = level
	}
	return c.Do(ctx, http.MethodPut, scoped("config", scope), nil, body, new(Settings))
}

// SetLevel sets the compatibility level of a scope.
func (c *Client) SetLevel(ctx context.Context, scope, level string) error {
	encoded, _ := json.Marshal(level) // cannot fail
	return c.SetSettings(ctx, scope, Settings{LevelKey: encoded})
}

// DeleteSettings removes the config of a scope, which then inherits it. It need not have one.
func (c *Client) DeleteSettings(ctx context.Context, scope string) error {
	return c.unset(ctx, "config", scope)
}

// SetMode sets the mode of a scope. force permits ModeImport in a scope that has schemas.
func (c *Client) SetMode(ctx context.Context, scope, mode string, force bool) error {
	return c.Do(ctx, http.MethodPut, scoped("mode", scope), flag("force", force),
		map[string]string{"mode": mode}, new(Settings))
}

// DeleteMode removes the mode of a subject or context, if it has one. It then inherits its mode.
func (c *Client) DeleteMode(ctx context.Context, scope string) error {
	return c.unset(ctx, "mode", scope)
}

func (c *Client) unset(ctx context.Context, resource, scope string) error {
	err := c.Do(ctx, http.MethodDelete, scoped(resource, scope), nil, nil, nil)
	if errors.Is(err, schema.ErrNotFound) {
		return nil
	}
	return err
}

// Configured returns scopes that may have settings, even without a version. Other registries than
// Odradek's return their subjects.
func (c *Client) Configured(ctx context.Context) (scopes []string, err error) {
	err = c.Do(ctx, http.MethodGet, Path("subjects"), flag("configured", true), nil, &scopes)
	return scopes, err
}

// HighestID returns the highest ID that the context of a version has assigned, or 0 if the registry
// does not report it.
func (c *Client) HighestID(ctx context.Context, v schema.Version) (int, error) {
	var response struct{ MaxID int }
	query := url.Values{"subject": {v.Subject}, "fetchMaxId": {"true"}}
	err := c.Do(ctx, http.MethodGet, Path("schemas", "ids", strconv.Itoa(v.ID)), query, nil, &response)
	if errors.Is(err, schema.ErrNotFound) { // some registries hide a soft-deleted version
		return 0, nil
	}
	return response.MaxID, err
}

// Reserve sets a context's mode to IMPORT, and keeps its new IDs above id. Other registries than
// Odradek's ignore the ID.
func (c *Client) Reserve(ctx context.Context, scope string, id int) error {
	query := url.Values{"force": {"true"}, "highestId": {strconv.Itoa(id)}}
	return c.Do(ctx, http.MethodPut, scoped("mode", scope), query,
		map[string]string{"mode": ModeImport}, new(Settings))
}
