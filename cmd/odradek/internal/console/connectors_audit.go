package console

import (
	"maps"
	"net/url"
	"slices"
	"strings"

	"odradek/client/connectapi"
	"odradek/cmd/odradek/internal/console/web"
)

// submittedName returns the connector's name in the form that creates it, if it is readable.
func submittedName(form url.Values) string {
	d, err := parseDefinition(web.CleanJSON(form.Get("definition")))
	if err != nil && strings.ContainsAny(d.Name, "=: \t") {
		return "" // properties that were pasted as one line parse as a name, secrets included
	}
	return d.Name
}

// auditSettings records how edited differs from the stored settings. A log outlives a page and has
// more readers, so it gets only the values of settings that are known to be harmless. The lines of
// a pasted key parse as names, so an added or removed name must be one that the worker declares.
func (r *connectorRequest) auditSettings(s connectorSettings, edited connectapi.Config,
	types map[string]string) {
	all, others := maps.Clone(edited), 0
	maps.Copy(all, s.stored)
	delete(all, nameSetting)
	for _, name := range slices.Sorted(maps.Keys(all)) {
		harmless := name == classSetting || tuningSetting.MatchString(name)
		show := func(config connectapi.Config) *string {
			value, set := config[name]
			if !set {
				return nil
			} else if !harmless || (declarations{types: types}).isSecret(name, value) {
				value = connectapi.Hidden
			}
			return &value
		}
		before, after := show(s.stored), show(edited)
		switch {
		case before != nil && after != nil && s.stored[name] == edited[name]:
		case harmless || types[name] != "" || before != nil && after != nil:
			r.Audit().Setting(connectapi.MaskName(name), before, after)
		default:
			others++
		}
	}
	if others > 0 {
		r.Audit().Note("undeclared settings: %d", others)
	}
}
