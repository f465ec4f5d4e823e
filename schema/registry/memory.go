package registry

import (
	"context"
	"sync"
	"sync/atomic"

	"odradek/schema/registry/state"
)

// NewMemory returns an empty registry that stores nothing, for tests and simulations. It uses no
// goroutine and no clock, and need not be closed.
func NewMemory() *Registry {
	m := &memory{}
	m.state.Store(state.New(state.Options{Parser: newParser()}))
	return &Registry{m}
}

type memory struct {
	writing sync.Mutex
	state   atomic.Pointer[state.State]
}

func (m *memory) ready() error                                  { return nil }
func (m *memory) close()                                        {}
func (m *memory) cached(context.Context) (*state.State, error)  { return m.state.Load(), nil }
func (m *memory) current(context.Context) (*state.State, error) { return m.state.Load(), nil }

func (m *memory) write(_ context.Context, decide change) error {
	m.writing.Lock()
	defer m.writing.Unlock()
	next := m.state.Load().Fork()
	records, err := decide(next)
	if err != nil {
		return err
	}
	for _, r := range records {
		if err := next.Apply(r); err != nil {
			return state.Errorf(state.CodeStorage, "apply a record: %v", err)
		}
	}
	m.state.Store(next)
	return nil
}
