package connect

import (
	"context"
	"errors"
	"fmt"
	"maps"
	"net/http"
	"slices"
	"strings"

	"odradek/client/connectapi"
	"odradek/cmd/internal/cli"
	"odradek/cmd/odradek/internal/safety"
)

const updateHint = "pass --update to replace its settings"

// deployment creates or updates the connectors that files define.
type deployment struct {
	*remote
	create, update, stopped bool
}

// run checks all files, and then applies them up to the first failure.
func (p deployment) run(ctx context.Context, guard *safety.Guard, paths []string) error {
	definitions, err := readDefinitions(p.console.In, paths)
	if err != nil {
		return err
	}
	var effects []string
	shown := map[string]connectapi.Config{}
	for _, d := range definitions {
		// The worker validates a single request atomically.
		atomic := len(definitions) == 1 && !guard.DryRun()
		if atomic && !p.update {
			break
		}
		current, err := p.current(ctx, d.Name)
		if err != nil {
			return err
		}
		if omitted := omittedSettings(current, d.Config); len(omitted) > 0 {
			shown[d.Name] = current
			effects = append(effects, fmt.Sprintf("remove the settings of connector %s that %s omits: %s",
				d.Name, d.file, strings.Join(omitted, ", ")))
		}
		if !atomic || len(effects) > 0 {
			if err := p.validate(ctx, d); err != nil {
				return fmt.Errorf("%s: %w", d.file, err)
			}
		}
	}
	if approved, err := p.approve(ctx, guard, effects...); !approved {
		return err
	}
	for name, config := range shown {
		if err := p.verify(ctx, guard, name, config); err != nil {
			return err
		}
	}
	for _, d := range definitions {
		if err := p.apply(ctx, d); hasStatus(err, http.StatusBadRequest) {
			return fmt.Errorf("%s: %w", d.file, err)
		} else if err != nil {
			return err
		}
		validation, _ := p.Validate(ctx, d.Config) // on failure, the worker's log has the notice
		printIgnored(p.console, d.file, validation.Ignored())
	}
	return nil
}

// current returns the settings that would be replaced, or nil for a new connector.
func (p deployment) current(ctx context.Context, name string) (connectapi.Config, error) {
	config, err := p.Config(ctx, name)
	switch {
	case p.create && hasStatus(err, http.StatusNotFound):
		return nil, nil
	case err == nil && !p.update:
		return nil, &cli.Error{Message: "Connector " + name + " already exists", Hint: updateHint}
	}
	return config, err
}

// omittedSettings compares masked names, because a worker hides the salts that a file has.
func omittedSettings(current, next connectapi.Config) (omitted []string) {
	replacements := map[string]int{}
	for name := range next {
		if _, kept := current[name]; !kept {
			replacements[connectapi.MaskName(name)]++
		}
	}
	for _, name := range slices.Sorted(maps.Keys(current)) {
		if _, kept := next[name]; kept || name == "name" {
			continue
		}
		masked := connectapi.MaskName(name)
		replacements[masked]--
		if replacements[masked] < 0 {
			omitted = append(omitted, masked)
		}
	}
	return omitted
}

// validate returns the problems that the worker finds in a definition. It ignores those of hidden
// secrets, which only the update itself replaces with their values.
func (p deployment) validate(ctx context.Context, d definition) error {
	validation, err := p.Validate(ctx, d.Config)
	if err != nil {
		return hintOn(err, http.StatusNotFound, "`odradek connect plugins` shows the classes")
	}
	var problems []string
	for _, setting := range validation.Configs {
		v := setting.Value
		if len(v.Errors) > 0 && !strings.Contains(d.Config[v.Name], connectapi.Hidden) {
			problems = append(problems, v.Name+": "+strings.Join(v.Errors, "; "))
		}
	}
	if len(problems) > 0 {
		return errors.New(strings.Join(problems, "; ") + "; nothing was changed")
	}
	return nil
}

func (p deployment) apply(ctx context.Context, d definition) error {
	if p.stopped {
		d.InitialState = connectapi.Stopped
	}
	if p.create {
		if err := p.Create(ctx, d.CreateRequest); !p.update || !hasStatus(err, http.StatusConflict) {
			return p.confirm(d.Name, "created", hintOn(err, http.StatusConflict, updateHint))
		}
	}
	return p.confirm(d.Name, "updated", p.Put(ctx, d.Name, d.Config))
}
