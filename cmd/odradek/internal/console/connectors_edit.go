package console

import (
	"cmp"
	"net/http"
	"slices"
	"strings"

	"odradek/client/connectapi"
	"odradek/cmd/odradek/internal/console/web"
	"odradek/core/base/units"
	"odradek/core/metadata/config"
)

const (
	// definitionBytesMax is the largest request body that Odradek's workers accept.
	definitionBytesMax = 1 << 20
	// problemsMax limits the validation errors that the form shows.
	problemsMax = 100
)

// connectorEditor is the form that creates or edits a connector.
type connectorEditor struct {
	// Name is empty for a new connector.
	Name, Text, Revision string
	Problems             []settingProblem
	Valid                bool
	Notice               string // names the settings without effect

	Class        string
	Plugins      []connectapi.Plugin
	Reference    []connectapi.Setting
	ReferenceErr error
}

func showNewConnector(r *connectorRequest) error {
	return r.showEditor(&connectorEditor{Class: r.Field("class")}, nil)
}

func showEditConnector(r *connectorRequest) error {
	s, err := r.settings()
	if err != nil {
		return err
	}
	return r.showEditor(
		&connectorEditor{Text: s.text(), Revision: s.revision(), Class: s.masked[classSetting]}, nil)
}

func createConnector(r *connectorRequest) error {
	e := &connectorEditor{Text: web.CleanJSON(r.PostForm.Get("definition")), Class: r.Field("class")}
	d, err := e.check(r, connectorSettings{})
	if err != nil || r.Form.Has("validate") {
		e.Valid = err == nil
		return r.showEditor(e, err)
	}
	if r.Form.Has("stopped") {
		d.InitialState = connectapi.Stopped
	}
	if err := r.worker.Create(r.Context(), d); err != nil {
		return r.showEditor(e, connectorSettings{}.explain("create the connector", err))
	}
	r.awaitState(d.Name, cmp.Or(strings.ToUpper(d.InitialState), connectapi.Running))
	return r.Done(web.Path("connectors", d.Name), "Created connector %s.", d.Name)
}

func editConnector(r *connectorRequest) error {
	e := &connectorEditor{Text: web.CleanJSON(r.PostForm.Get("definition")),
		Revision: r.Field("revision")}
	s, err := r.settings()
	if err != nil {
		return r.showEditor(e, err)
	}
	if e.Class = s.masked[classSetting]; e.Revision != s.revision() {
		return r.showEditor(e, &web.Error{Status: http.StatusConflict,
			Message: "The settings have changed since you opened this form. Nothing was saved.",
			Hint:    "Copy your changes, cancel, and edit the current settings."})
	}
	d, err := e.check(r, s)
	if err != nil || r.Form.Has("validate") {
		e.Valid = err == nil
		return r.showEditor(e, err)
	}
	if err := r.worker.Put(r.Context(), r.name, d.Config); err != nil {
		return r.showEditor(e, s.explain("save the settings", err))
	}
	return r.Done(r.path, "Saved the settings.")
}

func parseDefinition(input string) (d connectapi.CreateRequest, err error) {
	if len(input) > definitionBytesMax {
		return d, web.Invalid("The settings are larger than %s.", units.ByteSize(definitionBytesMax))
	}
	text, err := config.DecodeText([]byte(input))
	if err == nil {
		d, err = connectapi.ParseDefinition(text, false)
	}
	if err != nil {
		return d, web.Invalid("Cannot read the settings: %v.", err)
	}
	return d, nil
}

// check parses the form's text, replaces masked secrets with their stored values from s, and has
// the worker validate the result.
func (e *connectorEditor) check(r *connectorRequest,
	s connectorSettings) (d connectapi.CreateRequest, err error) {
	if r.Form.Has("validate") {
		r.Audit().Skip()
	}
	if d, err = parseDefinition(e.Text); err != nil {
		return d, err
	}
	if e.Class = d.Config[classSetting]; r.name != "" && d.Name != r.name {
		return d, web.Invalid("A connector cannot be renamed: its offsets are stored under its name.")
	}
	if d.Config, e.Problems = s.restore(d.Config); len(e.Problems) == 0 {
		result, err := r.worker.Validate(r.Context(), d.Config)
		if err != nil {
			return d, s.explain("validate the settings", err)
		}
		e.Notice = connectapi.IgnoredNotice(result.Ignored())
		types := map[string]string{}
		for _, c := range result.Configs {
			types[c.Value.Name] = c.Definition.Type
			for _, message := range c.Value.Errors {
				e.Problems = append(e.Problems,
					settingProblem{connectapi.MaskName(c.Value.Name), s.scrubber.Text(message)})
			}
		}
		r.auditSettings(s, d.Config, types)
	}
	if n := len(e.Problems); n > 0 {
		e.Problems = e.Problems[:min(n, problemsMax)]
		return d, web.Invalid("The settings have %s. Nothing was saved.",
			units.Plural(int64(n), "problem"))
	}
	return d, nil
}

// showEditor adds the plugin's documentation, or the choice of plugins, and renders the form.
func (r *connectorRequest) showEditor(e *connectorEditor, failure error) error {
	var err error
	if e.Class != "" {
		e.Reference, err = r.worker.Settings(r.Context(), e.Class)
		e.Reference = requiredFirst(e.Reference)
	} else if r.name == "" {
		e.Plugins, err = r.worker.Plugins(r.Context())
		e.Plugins = connectorPlugins(e.Plugins)
	}
	if failure == nil {
		e.ReferenceErr = connectorSettings{}.explain("describe the worker's plugins", err)
	}
	if e.Text == "" && len(e.Reference) > 0 {
		e.Text = skeleton(e.Class, e.Reference)
	}
	title := "New connector"
	if e.Name = r.name; e.Name != "" {
		title = "Edit " + e.Name
	}
	return r.render("edit.html", title, e, failure)
}

// connectorPlugins returns the sources and then the sinks, with one entry per class even if it has
// several versions.
func connectorPlugins(all []connectapi.Plugin) []connectapi.Plugin {
	all = slices.DeleteFunc(all, func(p connectapi.Plugin) bool {
		return p.Type != "source" && p.Type != "sink"
	})
	slices.SortFunc(all, func(a, b connectapi.Plugin) int {
		return cmp.Or(cmp.Compare(b.Type, a.Type), cmp.Compare(a.Class, b.Class))
	})
	return slices.CompactFunc(all, func(a, b connectapi.Plugin) bool { return a.Class == b.Class })
}

func requiredFirst(declared []connectapi.Setting) []connectapi.Setting {
	byRequired := map[bool][]connectapi.Setting{}
	for _, s := range declared {
		byRequired[s.Required] = append(byRequired[s.Required], s)
	}
	return append(byRequired[true], byRequired[false]...)
}

// skeleton returns properties with the settings that a new connector needs.
func skeleton(class string, declared []connectapi.Setting) string {
	lines := []string{nameSetting + "=", classSetting + "=" + class}
	for _, s := range declared {
		needed := s.Required && s.Default == nil || s.Name == "topics"
		if needed && s.Name != nameSetting && s.Name != classSetting {
			lines = append(lines, s.Name+"=")
		}
	}
	return strings.Join(lines, "\n") + "\n"
}
