package access

import (
	"crypto/rand"
	"crypto/sha256"
	"maps"
	"slices"
	"sync"
	"time"

	"github.com/twmb/franz-go/pkg/sasl"

	"odradek/cmd/odradek/internal/console/web"
)

const (
	idleTimeout = 30 * time.Minute
	lifetimeMax = 12 * time.Hour
	// sessionsMax bounds memory and broker connections: each session has its own Kafka client.
	sessionsMax = 256
	// sessionsPerUserMax prevents one user from evicting all others.
	sessionsPerUserMax = 16
)

// sessionKey is the hash of a cookie's token, so that lookup time reveals nothing about tokens.
type sessionKey [sha256.Size]byte

// session is a signed-in browser.
type session struct {
	web         *web.Session
	user        string
	credentials sasl.Mechanism
	// authorization is the same credentials for HTTP.
	authorization string

	// The store sets the remaining fields, under its mutex.
	key           sessionKey
	created, used time.Time
	// requests counts the requests in flight. While there is one, such as an open stream, the idle
	// timeout does not apply.
	requests int
}

func (s *session) expired(now time.Time) bool {
	return now.Sub(s.created) >= lifetimeMax || s.requests == 0 && now.Sub(s.used) >= idleTimeout
}

// sessionStore holds the sessions in memory. It is safe for concurrent use.
type sessionStore struct {
	mutex    sync.Mutex
	sessions map[sessionKey]*session
	// closing tracks removed sessions, whose clients may take a moment to close.
	closing sync.WaitGroup
}

// add stores a session and returns its token. At a limit, it ends the least recently used session.
func (st *sessionStore) add(s *session, now time.Time) string {
	token := rand.Text()
	st.mutex.Lock()
	defer st.mutex.Unlock()
	all := slices.SortedFunc(maps.Values(st.sessions),
		func(a, b *session) int { return a.used.Compare(b.used) })
	own := slices.DeleteFunc(slices.Clone(all), func(o *session) bool { return o.user != s.user })
	if len(own) >= sessionsPerUserMax {
		st.removeLocked(own[0])
	} else if len(all) >= sessionsMax {
		st.removeLocked(all[0])
	}
	if st.sessions == nil {
		st.sessions = map[sessionKey]*session{}
	}
	s.key, s.created, s.used = sha256.Sum256([]byte(token)), now, now
	st.sessions[s.key] = s
	return token
}

// acquire returns the live session with a token, or nil. The caller must release or remove it.
func (st *sessionStore) acquire(token string, now time.Time) *session {
	key := sha256.Sum256([]byte(token))
	st.mutex.Lock()
	defer st.mutex.Unlock()
	s := st.sessions[key]
	if s == nil || s.expired(now) {
		return nil
	}
	s.requests++
	s.used = now
	return s
}

func (st *sessionStore) release(s *session, now time.Time) {
	st.mutex.Lock()
	defer st.mutex.Unlock()
	s.requests--
	s.used = now
}

// expire ends the expired sessions and returns the others.
func (st *sessionStore) expire(now time.Time) (live []*session) {
	st.mutex.Lock()
	defer st.mutex.Unlock()
	for _, s := range st.sessions {
		if s.expired(now) {
			st.removeLocked(s)
		} else {
			live = append(live, s)
		}
	}
	return live
}

// close ends all sessions and waits for their clients.
func (st *sessionStore) close() {
	st.mutex.Lock()
	defer st.mutex.Unlock()
	for _, s := range st.sessions {
		st.removeLocked(s)
	}
	st.closing.Wait()
}

// remove ends a session and its requests, unless it has already ended.
func (st *sessionStore) remove(s *session) {
	st.mutex.Lock()
	defer st.mutex.Unlock()
	st.removeLocked(s)
}

func (st *sessionStore) removeLocked(s *session) {
	if st.sessions[s.key] == s {
		delete(st.sessions, s.key)
		st.closing.Go(s.web.Close)
	}
}
