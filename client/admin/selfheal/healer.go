package selfheal

import (
	"context"
	"errors"
	"fmt"
	"time"

	"github.com/twmb/franz-go/pkg/kadm"
	"github.com/twmb/franz-go/pkg/kmsg"

	"odradek/client/admin"
	"odradek/core/protocol/healing"
	"odradek/netio/wait"
)

// A change waits until the healer's status shows it.
const (
	confirmInterval = 50 * time.Millisecond
	confirmTimeout  = 10 * time.Second
)

// ErrNoHealer means that the cluster cannot heal itself.
var ErrNoHealer = errors.New("this cluster has no self-healing: it is a standalone node, or its " +
	"active controller runs Apache Kafka")

// Healer prepares changes to the self-healing of a cluster.
type Healer struct {
	Client kmsg.Requestor
	// Status is the state that the changes start from. It is not nil.
	Status *healing.Status
}

// Open reads the healer's status. It returns ErrNoHealer if there is none.
func Open(ctx context.Context, client kmsg.Requestor) (*Healer, error) {
	status, err := admin.ReadHealing(ctx, client)
	if err != nil {
		return nil, err
	}
	if status == nil {
		return nil, ErrNoHealer
	}
	return &Healer{Client: client, Status: status}, nil
}

// Change is a validated change.
type Change struct {
	// Effects need confirmation. Each completes "this will".
	Effects []string
	// Apply makes the change, and describes the result.
	Apply func(context.Context) (string, error)
}

// update is a change of one cluster-wide setting.
type update struct {
	kadm.AlterConfig
	// isShown reports whether a status reflects the update.
	isShown func(*healing.Status) bool
	result  string
}

func set(name string, value any) kadm.AlterConfig {
	return kadm.AlterConfig{Op: kadm.SetConfig, Name: name, Value: new(fmt.Sprint(value))}
}

// prepare lets the cluster validate an update, including the caller's permission.
func (h *Healer) prepare(ctx context.Context, u update, effects ...string) (Change, error) {
	send := func(ctx context.Context, validateOnly bool) error {
		request := admin.ConfigUpdate{Kind: kmsg.ConfigResourceTypeBroker, Names: []string{""},
			Changes: []kadm.AlterConfig{u.AlterConfig}, ValidateOnly: validateOnly}
		return request.Apply(ctx, h.Client, "change "+u.Name)
	}
	if err := send(ctx, true); err != nil {
		return Change{}, err
	}
	apply := func(ctx context.Context) (string, error) {
		if err := send(ctx, false); err != nil {
			return "", err
		}
		return u.result, h.confirm(ctx, u)
	}
	return Change{Effects: effects, Apply: apply}, nil
}

func (h *Healer) confirm(ctx context.Context, u update) error {
	ctx, cancel := context.WithTimeout(ctx, confirmTimeout)
	defer cancel()
	isShown := func() bool {
		now, err := Open(ctx, h.Client)
		return err == nil && u.isShown(now.Status)
	}
	if wait.Until(ctx, confirmInterval, isShown) {
		return nil
	}
	return admin.PartialIf(true, fmt.Errorf("%s was stored, but the active controller does not "+
		"report the new value; check for a concurrent change or a per-broker value", u.Name))
}
