package worker

import (
	"errors"
	"slices"
	"time"

	"odradek/client/gateway"
	"odradek/connect/internal/control"
	"odradek/connect/internal/herder"
	"odradek/connect/internal/offsets"
)

const offsetReadTimeout = 10 * time.Second

// place is a connector's state in one group of workers or runs.
type place struct {
	herder.Layout
	store     *herder.Store     // nil unless the config topic is Odradek's
	connector control.Connector // without a Config if it does not exist
}

// lookUpConnector returns a connector's stored state, which has no Config if there is none. It
// creates no topic, and works even if the offset topic has been deleted.
func lookUpConnector(
	g gateway.Gateway, l herder.Layout, name string,
) (found control.Connector, err error) {
	l.OffsetTopic = l.ConfigTopic // a Store would create the real one, but does not read it
	err = visitPlace(g, l, name, func(p place) error { found = p.connector; return nil })
	return found, err
}

// visitPlace calls f if the layout's offset topic exists. It creates no topic.
func visitPlace(g gateway.Gateway, l herder.Layout, name string, f func(place) error) error {
	if ok, err := topicsExist(g, l.OffsetTopic); !ok {
		return err
	}
	p := place{Layout: l}
	hasStore, err := topicsExist(g, l.ConfigTopic, l.StatusTopic)
	if err != nil {
		return err
	} else if !hasStore {
		return f(p)
	}
	store := herder.OpenStore(g, l)
	defer store.Close()
	switch p.connector, err = store.Get(name); {
	case errors.Is(err, herder.ErrForeign):
	case err != nil && !errors.Is(err, control.ErrNotFound):
		return err
	case store.Used():
		p.store = store
	}
	return f(p)
}

// topicsExist reports whether all topics exist, and are visible to this principal.
func topicsExist(g gateway.Gateway, names ...string) (bool, error) {
	topics, err := g.DescribeTopics(names)
	missing := slices.ContainsFunc(topics, func(t gateway.Topic) bool { return t.Partitions == 0 })
	if errors.Is(err, gateway.ErrInvalid) { // a derived name is too long
		return false, nil
	}
	return err == nil && !missing, unlessDenied(err)
}

func unlessDenied(err error) error {
	if errors.Is(err, gateway.ErrAuthorization) {
		return nil
	}
	return err
}

func placeOf(l herder.Layout) offsets.Place {
	return offsets.Place{Group: l.Group, ConfigTopic: l.ConfigTopic, OffsetTopic: l.OffsetTopic,
		StatusTopic: l.StatusTopic, Foreground: l.Foreground}
}

func layoutOf(p offsets.Place) herder.Layout {
	return herder.Layout{Group: p.Group, ConfigTopic: p.ConfigTopic, OffsetTopic: p.OffsetTopic,
		StatusTopic: p.StatusTopic, Foreground: p.Foreground}
}
