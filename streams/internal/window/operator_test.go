package window

import (
	"bytes"
	"errors"
	"fmt"
	"math"
	"testing"

	"github.com/google/go-cmp/cmp"
	"github.com/google/go-cmp/cmp/cmpopts"
	"pgregory.net/rapid"

	"odradek/dev/testkit/suite"
	"odradek/streams/internal/store"
	"odradek/streams/state"
)

// farFuture is a time by which every window of a test has expired.
const farFuture = 1 << 40

// loggedStore is a store with its changelog.
type loggedStore struct {
	*store.Store
	changelog []store.Record
}

func newLoggedStore() *loggedStore { return &loggedStore{Store: store.NewMemory(store.Options{})} }

func (d *loggedStore) commit(t rapid.TB) {
	for r := range d.Changes {
		r.Key, r.Value = bytes.Clone(r.Key), bytes.Clone(r.Value)
		d.changelog = append(d.changelog, r)
	}
	suite.NoError(t, d.Commit(state.Checkpoint{}))
}

// restore commits, and replaces the store with one built from the changelog.
func (d *loggedStore) restore(t rapid.TB) {
	d.commit(t)
	d.Store = store.NewMemory(store.Options{})
	suite.NoError(t, d.Restore(d.changelog, state.Checkpoint{}))
}

func (d *loggedStore) entries() (n int) {
	d.Range(nil, nil, func(_, _ []byte, _ int64) bool { n++; return true })
	return n
}

func equal[T any](t rapid.TB, what string, want, got T) {
	t.Helper()
	if fmt.Sprint(want) != fmt.Sprint(got) {
		t.Fatalf("%s (-want +got):\n%s", what, cmp.Diff(want, got, cmpopts.EquateEmpty()))
	}
}

// drawRecord returns keys that are prefixes of each other, and times out of order.
func drawRecord(t *rapid.T, observed int64) (key string, time int64) {
	return rapid.SampledFrom([]string{"a", "a\x00", ""}).Draw(t, "key"),
		max(observed+rapid.Int64Range(-25, 25).Draw(t, "skew"), 0)
}

func TestExpiryIsSpreadOverSteps(t *testing.T) {
	for _, kind := range []Kind{Hopping, Sliding, Session} {
		d, spec := newLoggedStore(), Spec{Kind: kind, Size: 10, Advance: 10}
		a := NewAggregation(spec, d.Store, newCollector(t))
		for key := range 2*expiriesPerStepMax + 10 {
			_, err := a.Process(fmt.Append(nil, key), 100)
			suite.NoError(t, err)
		}
		steps := 0
		for ; d.entries() > 1 && steps < 10; steps++ {
			suite.NoError(t, NewAggregation(spec, d.Store, nil).Advance(farFuture))
			d.restore(t)
		}
		equal(t, "steps", 3, steps)
	}
}

func TestIncompatibleStore(t *testing.T) {
	d := newLoggedStore()
	suite.NoError(t, NewJoin(JoinSpec{Reach: [2]int64{5, 5}}, d.Store, nil).Advance(1))
	suite.NoError(t, NewJoin(JoinSpec{Reach: [2]int64{50, 50}}, d.Store, nil).Advance(1))
	for _, err := range []error{
		NewJoin(JoinSpec{Reach: [2]int64{5000, 5000}}, d.Store, nil).Advance(1),
		NewAggregation(Spec{Kind: Session, Size: 5}, d.Store, nil).Advance(1),
	} {
		if !errors.Is(err, ErrLayout) {
			t.Errorf("got %v, want ErrLayout", err)
		}
	}
}

func TestTimeOutOfRange(t *testing.T) {
	a := NewAggregation(Spec{Kind: Hopping, Size: 5, Advance: 1},
		newLoggedStore().Store, newCollector(t))
	for _, time := range []int64{-1, 0, timeMax, timeMax + 1, math.MaxInt64} {
		_, err := a.Process([]byte("a"), time)
		equal(t, fmt.Sprint("accepted ", time), time == 0 || time == timeMax, err == nil)
	}
}
