package certs

import (
	"context"
	"crypto/tls"
	"fmt"
	"slices"
	"sync/atomic"
	"time"

	"odradek/core/metadata/config"
)

// pollSpan is how often files are read. Their contents are compared, so it does not matter how
// they were replaced: in place, by a rename, or by a symbolic link.
const pollSpan = time.Second

// Store has the current profile of each TLS listener of a node. Any thread may call its methods.
type Store struct {
	listeners []*listener
	log       func(news error)
	// started is set by Start; serving once the settings of that moment are loaded.
	started, serving atomic.Bool
	// changed has a value when Watch should not wait for the next poll.
	changed chan struct{}
}

type listener struct {
	name string
	// controllers and betweenNodes say who connects to it.
	controllers, betweenNodes bool
	settings                  atomic.Pointer[config.TLS]
	profile                   atomic.Pointer[Profile]
	// seen is what the last poll read, and problem what was last logged. They belong to Watch.
	seen    sources
	problem string
}

// Open loads the files of a node's TLS listeners. log is told of warnings and reloads.
func Open(node *config.Node, layers config.Layers, log func(news error)) (*Store, error) {
	s := &Store{log: log, changed: make(chan struct{}, 1)}
	for _, name := range node.TLSListeners() {
		l := &listener{name: name}
		if c := node.Cluster; c != nil {
			l.controllers = name == c.Controllers.Name
			l.betweenNodes = l.controllers || name == c.Brokers
		}
		p, err := loadListener(layers.TLS(name))
		if err != nil {
			return nil, fmt.Errorf("listener %s: %w", name, err)
		}
		l.settings.Store(&p.sources.settings)
		s.install(l, p)
		s.listeners = append(s.listeners, l)
	}
	return s, nil
}

func loadListener(settings config.TLS) (*Profile, error) {
	read, err := readSources(settings, readFile)
	if err != nil {
		return nil, err
	}
	return newListenerProfile(read)
}

// Server implements netio.TLS. Clients wait for Start: until the node has read its metadata, it may
// still trust an authority that was removed while it last ran.
func (s *Store) Server(name string) (*tls.Config, error) {
	l, err := s.find(name)
	if err != nil || !l.controllers && !s.serving.Load() {
		return nil, err
	}
	return l.profile.Load().server, nil
}

// Client implements netio.TLS.
func (s *Store) Client(name, host string) (*tls.Config, error) {
	l, err := s.find(name)
	if err != nil {
		return nil, err
	}
	return l.profile.Load().Client(host), nil
}

func (s *Store) find(name string) (*listener, error) {
	at := slices.IndexFunc(s.listeners, func(l *listener) bool { return l.name == name })
	if at < 0 {
		return nil, fmt.Errorf("listener %s does not use TLS", name)
	}
	return s.listeners[at], nil
}

// Check reports why a listener could not change to these settings. It reads files.
func (s *Store) Check(name string, settings config.TLS) error {
	l, err := s.find(name)
	if err != nil {
		return err
	}
	p, err := loadListener(settings)
	if err != nil {
		return err
	}
	return p.checkReplaces(l.profile.Load(), l.betweenNodes)
}

// Configure has Watch change to the node's present settings. It does not wait.
func (s *Store) Configure(layers config.Layers) {
	for _, l := range s.listeners {
		if settings := layers.TLS(l.name); *l.settings.Swap(&settings) != settings {
			s.wake()
		}
	}
}

// Start says that Configure was given the settings of the node's metadata. It does not wait.
func (s *Store) Start() {
	s.started.Store(true)
	s.wake()
}

func (s *Store) wake() {
	select {
	case s.changed <- struct{}{}:
	default:
	}
}

// Watch reloads what changes, until the context ends.
func (s *Store) Watch(ctx context.Context) {
	for len(s.listeners) > 0 {
		s.poll()
		select {
		case <-ctx.Done():
			return
		case <-s.changed:
		case <-time.After(pollSpan):
		}
	}
}

func (s *Store) poll() {
	started := s.started.Load()
	for _, l := range s.listeners {
		problem := ""
		if err := s.reload(l); err != nil {
			problem = "reload failed, keeping the old certificates: " + err.Error()
		} else if err := l.profile.Load().checkDates(time.Now()); err != nil {
			problem = "clients will reject the certificate: " + err.Error()
		}
		if problem != "" && problem != l.problem {
			s.log(fmt.Errorf("listener %s: %s", l.name, problem))
		}
		l.problem = problem
	}
	s.serving.Store(started)
}

// reload takes new settings at once, and new contents of files once two polls have seen the same:
// half of a PEM file can be a valid one.
func (s *Store) reload(l *listener) error {
	old, before := l.profile.Load(), l.seen
	read, err := readSources(*l.settings.Load(), readFile)
	l.seen = read
	if err != nil || read == old.sources || read != before && read.settings == old.sources.settings {
		return err
	}
	p, err := newListenerProfile(read)
	if err == nil && s.serving.Load() {
		err = p.checkReplaces(old, l.betweenNodes)
	}
	if err != nil {
		return err
	}
	s.install(l, p)
	leaf := p.server.Certificates[0].Leaf
	s.log(fmt.Errorf("listener %s: certificates reloaded: %s, serial %X, valid until %s", l.name,
		leaf.Subject, leaf.SerialNumber, leaf.NotAfter.Format(time.RFC3339)))
	return nil
}

func (s *Store) install(l *listener, p *Profile) {
	l.profile.Store(p)
	for _, warning := range p.warnings {
		s.log(fmt.Errorf("listener %s: %s", l.name, warning))
	}
}
