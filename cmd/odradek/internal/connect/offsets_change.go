package connect

import (
	"cmp"
	"context"
	"fmt"
	"maps"
	"net/http"
	"slices"

	"odradek/client/admin"
	"odradek/client/admin/impact"
	"odradek/client/connectapi"
	"odradek/cmd/internal/cli"
	"odradek/cmd/odradek/internal/safety"
	"odradek/core/base/units"
)

func alterOffsets(ctx context.Context, r offsetsTarget, guard *safety.Guard, path string) error {
	text, file, err := cli.ReadText(r.console.In, path, cli.ConfigBytesMax)
	if err != nil {
		return err
	}
	var offsets connectapi.Offsets
	if err := connectapi.Decode([]byte(text), &offsets); err != nil {
		return fmt.Errorf("%s: %w", file, err)
	} else if len(offsets.Offsets) == 0 {
		return fmt.Errorf("%s has no offsets", file)
	}
	current, err := r.preview(ctx, guard)
	if err != nil {
		return err
	}
	var effects []string
	for _, o := range offsets.Offsets {
		partition := connectapi.FormatFields(o.Partition)
		old := cmp.Or(current[partition], "none")
		if current == nil {
			old = "an unknown value"
		}
		effects = append(effects, fmt.Sprintf("change the offset of connector %s for %s from %s to %s",
			r.name, partition, old, cmp.Or(connectapi.FormatFields(o.Offset), "none")))
	}
	if approved, err := r.approveChange(ctx, guard, current, effects); !approved {
		return err
	}
	return r.confirm(r.name, "offsets altered", r.store.AlterOffsets(ctx, r.name, offsets))
}

func resetOffsets(ctx context.Context, r offsetsTarget, guard *safety.Guard) error {
	current, err := r.preview(ctx, guard)
	if err != nil {
		return err
	}
	effects := []string{"make connector " + r.name + " copy everything again"}
	var offsets []string
	for _, partition := range slices.Sorted(maps.Keys(current)) {
		offsets = append(offsets, partition+" at "+current[partition])
	}
	if n := int64(len(offsets)); n > 0 {
		effects = append(effects,
			fmt.Sprintf("delete its %s (%s)", units.Plural(n, "offset"), admin.Abbreviate(offsets)))
	}
	if approved, err := r.approveChange(ctx, guard, current, effects); !approved {
		return err
	}
	return r.confirm(r.name, "offsets reset", r.store.ResetOffsets(ctx, r.name))
}

func skipOffsets(ctx context.Context, r offsetsTarget, guard *safety.Guard, topic string) error {
	current, err := r.preview(ctx, guard)
	if err != nil {
		return err
	}
	effect := fmt.Sprintf("make connector %s continue without the deleted records of topic %s",
		r.name, topic)
	if approved, err := r.approveChange(ctx, guard, current, []string{effect}); !approved {
		return err
	}
	skip := connectapi.Offsets{Offsets: []connectapi.Offset{{
		Partition: map[string]any{"kafka_topic": topic},
		Offset:    map[string]any{"kafka_offset": connectapi.SkipDeleted}}}}
	return r.confirm(r.name, "offsets altered", r.store.AlterOffsets(ctx, r.name, skip))
}

// preview returns the current offsets by partition. It returns nil if they cannot be read, because
// the change may be the remedy for that.
func (r offsetsTarget) preview(ctx context.Context, guard *safety.Guard) (
	map[string]string, error) {
	if !r.isRun() {
		status, err := r.Status(ctx, r.name)
		if hasStatus(err, http.StatusNotFound) { // a new connector may have no status yet
			_, err = r.Config(ctx, r.name)
		}
		if err != nil {
			return nil, err
		}
		// The status lags behind a request to stop, so the worker decides about a real change.
		if guard.DryRun() && status.Connector.State != connectapi.Stopped {
			return nil, &cli.Error{Message: "connector " + r.name + " has not stopped",
				Hint: "stop it with `odradek connect stop`"}
		}
	}
	ctx, cancel := context.WithTimeout(ctx, r.timeout/4)
	defer cancel()
	stored, err := r.store.Offsets(ctx, r.name)
	if err != nil && guard.DryRun() {
		return nil, err
	} else if err != nil {
		return nil, nil
	}
	current := map[string]string{}
	for _, o := range stored.Offsets {
		current[connectapi.FormatFields(o.Partition)] = connectapi.FormatFields(o.Offset)
	}
	return current, nil
}

func (r offsetsTarget) isRun() bool {
	_, isRun := r.store.(runStore)
	return isRun
}

// approveChange is like approve, but fails if the offsets that were shown change at the prompt.
func (r offsetsTarget) approveChange(ctx context.Context, guard *safety.Guard,
	shown map[string]string, effects []string) (bool, error) {
	if r.isRun() { // its offsets may advance until the change
		return r.approve(ctx, guard, append(effects, "end its run, if one is in progress")...)
	}
	approved, err := r.approve(ctx, guard, effects...)
	if !approved || !guard.Prompted() || shown == nil {
		return approved, err
	}
	current, err := r.preview(ctx, guard)
	if err == nil && !maps.Equal(current, shown) {
		err = &cli.Error{
			Message: fmt.Sprintf("connector %s has new offsets: %v", r.name, impact.ErrOutdated),
			Hint:    "if it is running, first stop it with `odradek connect stop`"}
	}
	return err == nil, err
}
