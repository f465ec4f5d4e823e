package impact

import (
	"context"
	"fmt"
	"slices"
	"time"

	"github.com/twmb/franz-go/pkg/kgo"

	"odradek/client/admin"
	"odradek/core/protocol/statetopic"
)

// measureTimeout limits each measurement of a preview.
const measureTimeout = 5 * time.Second

// linesMax is the number of groups or partitions that a preview lists.
const linesMax = 20

// Impact describes a change. It is empty if the change is harmless.
type Impact struct {
	// Effects say what is destroyed. Each completes "this will".
	Effects []string
	// Objections say why the change is almost certainly a mistake.
	Objections []string
}

// Add appends the impact of another part of the change.
func (i *Impact) Add(other Impact) {
	i.Effects = append(i.Effects, other.Effects...)
	for _, objection := range other.Objections {
		i.object(objection)
	}
}

func (i *Impact) effect(format string, args ...any) {
	i.Effects = append(i.Effects, fmt.Sprintf(format, args...))
}

// object adds an objection, unless it is empty or repeated.
func (i *Impact) object(objection string) {
	if objection != "" && !slices.Contains(i.Objections, objection) {
		i.Objections = append(i.Objections, objection)
	}
}

// Internal objects to those of the topics that are internal.
func Internal(ctx context.Context, client *kgo.Client, topics ...string) (i Impact) {
	kinds := stateKinds(ctx, client, topics)
	for _, topic := range topics {
		i.object(admin.ExplainInternal(topic, kinds[topic]))
	}
	return i
}

func stateKinds(ctx context.Context, client *kgo.Client,
	names []string) map[string]statetopic.Kind {
	ctx, cancel := limit(ctx)
	defer cancel()
	return admin.StateKinds(ctx, client, names...)
}

type unattendedKey struct{}

// Unattended returns the context for a change that is applied without a prompt. Since no decision
// depends on its preview, a Snapshot checks nothing, and groups are read only if there are few.
func Unattended(ctx context.Context) context.Context {
	return context.WithValue(ctx, unattendedKey{}, true)
}

func isUnattended(ctx context.Context) bool { return ctx.Value(unattendedKey{}) != nil }

// limit returns the context of a measurement, which leaves most of the caller's time unused.
func limit(ctx context.Context) (context.Context, context.CancelFunc) {
	if deadline, ok := ctx.Deadline(); ok {
		return context.WithTimeout(ctx, min(measureTimeout, time.Until(deadline)/3))
	}
	return context.WithTimeout(ctx, measureTimeout)
}
