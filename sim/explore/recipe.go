package explore

import (
	"bytes"
	"cmp"
	"crypto/sha256"
	"encoding/json"
	"errors"
	"fmt"
	"slices"
	"strings"
	"time"

	"odradek/core/kafka"
	"odradek/sim"
	"odradek/sim/campaign"
	"odradek/sim/fault"
)

// Recipe determines a run: a seed with the options of `odradek sim run`, and the branches that
// diverge from it.
//
// Go cannot take a snapshot of running coroutines, so every branch replays its prefix from the
// seed. A finding is therefore a few lines, which replay and shrink like a seed.
type Recipe struct {
	Seed     uint64 `json:"seed"`
	Nodes    int    `json:"nodes"`
	Workload string `json:"workload"`
	// Scenario is a scenario's name or campaign.NoScenario. If it is empty, the seed chooses.
	Scenario string `json:"scenario,omitempty"`
	// Without names the disabled fault kinds.
	Without []string `json:"without,omitempty"`
	// Intensity multiplies fault probabilities. Zero disables all faults, and nil means 1.
	Intensity *uint32 `json:"intensity,omitempty"`
	// Settings are NAME=VALUE pairs. Unsafe accepts those with campaign.ErrUnsafeSetting.
	Settings []string     `json:"settings,omitempty"`
	Unsafe   bool         `json:"unsafe,omitempty"`
	Branches []sim.Branch `json:"branches,omitempty"`
}

// Config returns the run's configuration. The recipe must be valid.
func (r Recipe) Config() sim.Config {
	c := sim.Config{Seed: r.Seed, Faults: campaign.Everything(), Swarm: true,
		Settings: r.Settings, Nodes: r.Nodes, Workload: r.Workload, Scenario: r.Scenario,
		Branches: r.Branches}
	if r.Intensity != nil {
		c.Intensity = *r.Intensity
		if c.Intensity == 0 {
			c.Faults = 0
		}
	}
	for _, name := range r.Without {
		kind, _ := fault.ParseKind(name)
		c.Faults = c.Faults.Without(kind)
	}
	return c
}

// ID returns a short name that differs between recipes.
func (r Recipe) ID() string {
	text, _ := json.Marshal(r) // every field can be encoded
	return fmt.Sprintf("%.5x", sha256.Sum256(text))
}

// Limits of a recipe. They are far above what the explorer uses, and keep a mistyped file from
// running for hours.
const (
	nodesMax    = 64
	branchesMax = 100
	durationMax = 2 * time.Minute
)

// Validate returns an error that names the first invalid field.
func (r Recipe) Validate() error {
	if all := campaign.Workloads(); !slices.Contains(all, r.Workload) {
		return fmt.Errorf("workload: unknown workload %q; valid workloads: %s", r.Workload,
			strings.Join(all, ", "))
	}
	if r.Nodes < 1 || r.Nodes > nodesMax {
		return fmt.Errorf("nodes: %d is not between 1 and %d", r.Nodes, nodesMax)
	}
	for _, name := range r.Without {
		if kind, known := fault.ParseKind(name); !known || kind == fault.Operation {
			return fmt.Errorf("without: unknown fault %q; valid faults: %s", name, join(fault.All()))
		}
	}
	if len(r.Branches) > branchesMax {
		return fmt.Errorf("branches: %d is more than %d", len(r.Branches), branchesMax)
	}
	var previous kafka.Instant
	for i, b := range r.Branches {
		if err := validateBranch(b, previous); err != nil {
			return fmt.Errorf("branch %d: %w", i+1, err)
		}
		previous = b.At
	}
	if err := campaign.CheckScenario(r.Config()); err != nil {
		return fmt.Errorf("scenario: %w", err)
	}
	return r.validateSettings()
}

func (r Recipe) validateSettings() error {
	err := campaign.CheckSettings(r.Config())
	isUnsafe := errors.Is(err, campaign.ErrUnsafeSetting)
	switch {
	case err == nil, isUnsafe && r.Unsafe:
		return nil
	case isUnsafe:
		return fmt.Errorf("set: %w; add --unsafe to run anyway", err)
	}
	return fmt.Errorf("set: %w", err)
}

func validateBranch(b sim.Branch, previous kafka.Instant) error {
	var effects []string
	for _, effect := range sim.Effects() {
		effects = append(effects, effect.Name)
	}
	switch e := b.Event; {
	case b.At < previous:
		return errors.New("at is negative or earlier than the previous branch")
	case b.Follow < 0 || b.Follow > durationMax:
		return fmt.Errorf("follow is not between 0 and %v, in nanoseconds", durationMax)
	case e == nil:
	case !slices.Contains(effects, e.Effect):
		return fmt.Errorf("unknown effect %q; valid effects: %s", e.Effect, join(effects))
	case e.After == "" || e.Node < 0 || e.Step < 0:
		return errors.New("the event needs a transition in after, and a node and step of at least 0")
	case e.Lasts < 0 || e.Lasts > durationMax:
		return fmt.Errorf("lasts is not between 0 and %v, in nanoseconds", durationMax)
	}
	return nil
}

func join[T any](list []T) string {
	return strings.ReplaceAll(strings.Trim(fmt.Sprint(list), "[]"), " ", ", ")
}

// Finding is the file format of a recipe.
type Finding struct {
	// Format is findingFormat.
	Format int `json:"format"`
	// Failure and Hash describe the run as it was found. A replay does not depend on them.
	Failure string `json:"failure,omitempty"`
	Hash    string `json:"hash,omitempty"`
	Recipe
}

// findingFormat is the version of the file format.
const findingFormat = 1

// ParseFinding parses and validates a file written by Save.
func ParseFinding(text []byte) (f Finding, err error) {
	var required struct {
		Format int             `json:"format"`
		Seed   json.RawMessage `json:"seed"`
	}
	switch err := json.Unmarshal(text, &required); {
	case err != nil:
		return f, fmt.Errorf("%s: %w", notAFinding, locate(text, err))
	case required.Format != 0 && required.Format != findingFormat:
		return f, fmt.Errorf("the file has format %d, but this version reads only format %d",
			required.Format, findingFormat)
	case required.Format == 0 || required.Seed == nil || string(required.Seed) == "null":
		return f, errors.New(notAFinding + ": it needs a format and a seed")
	}
	decoder := json.NewDecoder(bytes.NewReader(text))
	decoder.DisallowUnknownFields()
	if err := decoder.Decode(&f); err != nil {
		return f, locate(text, err)
	}
	return f, f.Validate()
}

const notAFinding = "not a finding of `odradek sim explore`"

// locate adds the line to a JSON error, and omits the names of Go types.
func locate(text []byte, err error) error {
	line := func(offset int64) int { return 1 + bytes.Count(text[:offset], []byte("\n")) }
	if syntax, is := errors.AsType[*json.SyntaxError](err); is {
		return fmt.Errorf("line %d: %w", line(syntax.Offset), err)
	}
	wrong, is := errors.AsType[*json.UnmarshalTypeError](err)
	if !is {
		return err
	}
	name, hint := wrong.Field[strings.LastIndex(wrong.Field, ".")+1:], ""
	if name == "at" || name == "follow" || name == "lasts" {
		hint = "; write a whole number of nanoseconds"
	}
	return fmt.Errorf("line %d: %s cannot be a JSON %s%s", line(wrong.Offset),
		cmp.Or(name, "the file"), wrong.Value, hint)
}

// Save replaces the file at path with the finding, which `odradek sim run --replay` accepts.
func (f Finding) Save(path string) error {
	f.Format = findingFormat
	return saveJSON(path, "  ", f)
}

// String returns the contents of the finding's file, on one line.
func (f Finding) String() string {
	f.Format = findingFormat
	text, _ := json.Marshal(f) // every field can be encoded
	return string(text)
}
