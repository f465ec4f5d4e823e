package kerberos

import (
	"fmt"
	"reflect"
	"slices"
	"sync/atomic"
	"time"

	"github.com/jcmturner/gokrb5/v8/messages"

	"odradek/core/metadata/config"
	"odradek/core/sasl"
)

// reloadTimeout limits how long a worker thread waits for another thread's read of the keytab, so
// that a hung file system blocks only one of them.
const reloadTimeout = 200 * time.Millisecond

// acceptorService holds the current keys of one listener.
type acceptorService struct {
	settings *config.Kerberos
	// keys is nil until the first successful read.
	keys atomic.Pointer[keyring]
	// reading is a lock with a timeout. It is held while the files are read and keys is replaced.
	reading chan struct{}
	// polled and problem are the result of the previous poll.
	polled  *keyring
	problem string
}

func newAcceptorService(settings *config.Kerberos) *acceptorService {
	return &acceptorService{settings: settings, reading: make(chan struct{}, 1)}
}

// poll reads the files, and returns an error unless the previous poll had the same one. A keytab
// that is being written may be valid but incomplete, so a key is removed only after two polls have
// read the same keys.
func (s *acceptorService) poll() error {
	s.reading <- struct{}{}
	defer func() { <-s.reading }()
	read, err := readKeyring(s.settings)
	previous, reported := s.polled, s.problem
	s.polled, s.problem = read, fmt.Sprint(err)
	switch {
	case err != nil && s.problem != reported:
		return fmt.Errorf("listener %s: %w", s.settings.Listener, err)
	case err != nil:
	case reflect.DeepEqual(read, previous):
		s.keys.Store(read)
	default:
		s.add(read)
	}
	return nil
}

// add installs a keyring, but keeps the current keys too.
func (s *acceptorService) add(read *keyring) {
	merged := *read
	if current := s.keys.Load(); current != nil {
		for _, k := range current.keys {
			if !slices.ContainsFunc(read.keys, func(other key) bool { return reflect.DeepEqual(k, other) }) {
				merged.keys = append(slices.Clip(merged.keys), k)
			}
		}
	}
	s.keys.Store(&merged)
}

// withConsequence extends a read error with its effect on clients.
func (s *acceptorService) withConsequence(err error) error {
	if s.keys.Load() == nil {
		return fmt.Errorf("%w; Kerberos tickets are rejected until the file is repaired", err)
	}
	return fmt.Errorf("%w; the previous Kerberos keys stay in use", err)
}

// decrypt decrypts a ticket, and returns the keyring that did it. If the current keys fail, it
// reads the keytab, which may just have received a new key.
func (s *acceptorService) decrypt(ticket *messages.Ticket) (*keyring, error) {
	if keys := s.keys.Load(); keys != nil && keys.decrypt(ticket) == nil {
		return keys, nil
	}
	select {
	case s.reading <- struct{}{}:
		defer func() { <-s.reading }()
	case <-time.After(reloadTimeout):
		return nil, fmt.Errorf("the ticket needs a new key, but reading the keytab is slow; %w",
			sasl.ErrRetriable)
	}
	read, readErr := readKeyring(s.settings)
	if readErr == nil {
		s.add(read)
	}
	keys := s.keys.Load()
	if keys == nil {
		return nil, readErr
	}
	err := keys.decrypt(ticket)
	if err != nil && readErr != nil {
		err = fmt.Errorf("%w; %w; %w", err, readErr, sasl.ErrRetriable)
	}
	return keys, err
}
