package kerberos

import (
	"context"
	"fmt"
	"sync"
	"time"

	"odradek/core/kafka"
	"odradek/core/metadata/config"
	"odradek/core/sasl"
	"odradek/netio/wait"
)

// keytabPollInterval is the time between reads of each keytab. New keys do not wait for it.
const keytabPollInterval = 5 * time.Second

// Acceptor verifies the tickets of clients for all listeners of a node (RFC 4120, RFC 4121); see
// acceptor_verify.go. It is safe for concurrent use.
//
// It needs only a keytab and krb5.conf, and never contacts a KDC. Its methods may read those files,
// so a shard calls them on a worker thread.
//
// Invariants: an authenticator is accepted at most once, whatever the listener or shard. A keytab
// that cannot be read never removes a key. Memory is bounded.
type Acceptor struct {
	// services holds the keys by listener name. The map is immutable.
	services map[string]*acceptorService
	replays  *replayCache
}

// StartAcceptor loads the keys of all GSSAPI listeners, and adds goroutines to running that reload
// them until ctx is done. A failed reload calls warn and keeps the previous keys. A failure at
// startup is an error only for a listener without another mechanism.
func StartAcceptor(ctx context.Context, running *sync.WaitGroup, node *config.Node,
	warn func(error)) (*Acceptor, error) {
	a := &Acceptor{services: map[string]*acceptorService{}, replays: newReplayCache(replaysMax)}
	for _, l := range node.AllListeners() {
		if l.SASL == nil || l.SASL.Kerberos == nil {
			continue
		}
		s := newAcceptorService(l.SASL.Kerberos)
		if err := s.poll(); err != nil && len(l.SASL.Mechanisms) == 1 {
			return nil, err
		} else if err != nil {
			warn(s.withConsequence(err))
		}
		a.services[l.Name] = s
		running.Go(func() {
			for wait.Sleep(ctx, keytabPollInterval) {
				if err := s.poll(); err != nil {
					warn(s.withConsequence(err))
				}
			}
		})
	}
	return a, nil
}

// CheckAcceptor reads a listener's krb5.conf and keytab as a starting node does. It fails unless
// the keytab has a key of a permitted encryption type for the listener's principal.
func CheckAcceptor(listener *config.Kerberos) error { return newAcceptorService(listener).poll() }

// Accept implements sasl.Acceptor.
func (a *Acceptor) Accept(listener *config.Kerberos, token []byte, now kafka.Timestamp) (
	*sasl.Ticket, error) {
	s := a.services[listener.Listener]
	if s == nil {
		return nil, fmt.Errorf("listener %s has no Kerberos keys", listener.Listener)
	}
	return s.accept(token, time.UnixMilli(int64(now)), a.replays)
}
