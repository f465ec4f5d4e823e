package kerberos

import (
	"fmt"
	"testing"
	"time"

	"pgregory.net/rapid"

	_ "odradek/dev/testkit/suite/fixedseed"
)

func TestReplayAndRestart(t *testing.T) {
	f, r := newFixture(t, "kafka/h", "", broker), newRequest(broker)
	r.proof.CTime = r.proof.CTime.Add(-time.Minute)
	token := r.token()
	for _, want := range []string{"", "is a replay; the client may retry"} {
		_, err := f.send(token)
		expect(t, "the same token", err, want)
	}
	f.replays = newReplayCache(replaysMax)
	_, err := f.send(token)
	expect(t, "after a restart", err, "older than this process")
	r.mutual()
	_, err = f.send(r.token())
	expect(t, "a slow clock with mutual authentication", err, "")
}

func TestBusyClientDoesNotLockOutOthers(t *testing.T) {
	cache, now := newReplayCache(20), time.Now().Add(time.Hour)
	cache.started = cache.started.Add(-time.Hour)
	for i := range time.Duration(100) {
		expect(t, "the busy client", cache.admit(authenticator{client: "busy", cipher: []byte{byte(i)},
			sent: now.Add(i * time.Second)}, now, time.Hour), "")
	}
	expect(t, "another client", cache.admit(authenticator{client: "other", sent: now}, now, time.Hour),
		"")
}

func TestReplayCacheIsBoundedAndNeverAdmitsTwice(t *testing.T) {
	const skew = time.Minute
	rapid.Check(t, func(t *rapid.T) {
		cache, now := newReplayCache(rapid.IntRange(2, 12).Draw(t, "limit")), time.Now()
		cache.started = now.Add(-time.Hour)
		var admitted []authenticator
		for i := range 40 {
			now = now.Add(time.Duration(rapid.IntRange(0, 20).Draw(t, "pause")) * time.Second)
			a := authenticator{client: fmt.Sprint(rapid.IntRange(0, 4).Draw(t, "client")),
				cipher: []byte{byte(i)},
				sent:   now.Add(time.Duration(rapid.IntRange(-60, 60).Draw(t, "offset")) * time.Second)}
			if cache.admit(a, now, skew) == nil {
				admitted = append(admitted, a)
			}
			for _, old := range admitted {
				if now.Sub(old.sent) <= skew && cache.admit(old, now, skew) == nil {
					t.Fatalf("admitted %v twice", old)
				}
			}
			size := len(cache.clients)
			for _, h := range cache.clients {
				size += len(h.seen)
			}
			if size != cache.size || size > cache.limit {
				t.Fatalf("the cache has %d entries and counts %d", size, cache.size)
			}
		}
		now = now.Add(3 * skew)
		if err := cache.admit(authenticator{sent: now}, now, skew); err != nil || cache.size != 2 {
			t.Fatalf("after everything expired: %v, %d entries", err, cache.size)
		}
	})
}
