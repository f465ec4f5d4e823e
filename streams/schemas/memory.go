package schemas

import (
	"context"
	"fmt"
	"sync"
	"time"

	"odradek/schema"
	"odradek/schema/registry"
)

// InMemory returns an empty registry for tests. It follows the rules of a real one at the level
// BACKWARD, and assigns IDs from 1. It uses no clock, network or goroutine, so it works under
// streamstest.Simulate. Call [Codec.Register] before the simulation, so that the IDs do not depend
// on which seeds have run.
func InMemory() *Registry {
	memory := registry.NewMemory()
	return &Registry{
		open:     func() schema.Registry { return memory },
		now:      func() time.Time { return time.Time{} },
		pause:    func(context.Context, int, error) {},
		ruleless: true,
	}
}

// WithOutages returns the same registry for a test of outages: each distinct request of each codec
// fails the given number of times before it succeeds. Under streamstest.Simulate, create the codecs
// in Simulation.Topology, so that each process starts with an empty cache. The delays between
// attempts double from 50 ms to 1 s, and a run has a minute to catch up after its faults.
func (r *Registry) WithOutages(failures int) *Registry {
	flaky := *r
	flaky.open = func() schema.Registry {
		return &outages{Registry: r.open(), failures: failures, failed: map[string]int{}}
	}
	return &flaky
}

type outages struct {
	schema.Registry
	failures int
	mutex    sync.Mutex
	failed   map[string]int // by request
}

func (o *outages) fail(request ...any) error {
	o.mutex.Lock()
	defer o.mutex.Unlock()
	key := fmt.Sprintln(request...)
	if o.failed[key] >= o.failures {
		return nil
	}
	o.failed[key]++
	return fmt.Errorf("%w: a simulated outage", schema.ErrUnavailable)
}

func (o *outages) ByID(ctx context.Context, subject string, id int) (schema.Version, error) {
	if err := o.fail("id", id); err != nil {
		return schema.Version{}, err
	}
	return o.Registry.ByID(ctx, subject, id)
}

func (o *outages) ByGUID(ctx context.Context, guid string) (schema.Version, error) {
	if err := o.fail("guid", guid); err != nil {
		return schema.Version{}, err
	}
	return o.Registry.ByGUID(ctx, guid)
}

func (o *outages) ByVersion(ctx context.Context, subject string, n int) (schema.Version, error) {
	if err := o.fail("version", subject, n); err != nil {
		return schema.Version{}, err
	}
	return o.Registry.ByVersion(ctx, subject, n)
}

func (o *outages) Lookup(
	ctx context.Context, subject string, d schema.Definition, normalize bool,
) (schema.Version, error) {
	if err := o.fail("lookup", subject); err != nil {
		return schema.Version{}, err
	}
	return o.Registry.Lookup(ctx, subject, d, normalize)
}

func (o *outages) Register(
	ctx context.Context, subject string, d schema.Definition, normalize bool,
) (int, error) {
	if err := o.fail("register", subject); err != nil {
		return 0, err
	}
	return o.Registry.Register(ctx, subject, d, normalize)
}
