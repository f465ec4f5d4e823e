package probe

import (
	cryptorand "crypto/rand"
	"crypto/sha256"
	"fmt"
	"hash/maphash"
	"io"
	"iter"
	"maps"
	oldrand "math/rand"
	"math/rand/v2"
	"os"
	"runtime"
	"runtime/debug"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"
)

var (
	global = map[string]bool{}
	pool   = sync.Pool{New: func() any { return make(chan int, 1) }}
	sink   []byte
)

func TestProbe(t *testing.T) {
	for i := range 40 {
		global[fmt.Sprint(i)] = true
	}
	// The collector and a goroutine outside the bubble interrupt it all the time.
	defer debug.SetGCPercent(debug.SetGCPercent(10))
	go func() {
		for t.Context().Err() == nil {
			runtime.ReadMemStats(new(runtime.MemStats))
			time.Sleep(time.Millisecond)
		}
	}()
	first := digest(t, 1)
	if digest(t, 2) == first || digest(t, 1) != first {
		t.Error("the digest does not depend on the seed alone")
	}
	t.Log("digest", first)
}

func digest(t *testing.T, seed uint64) string {
	h := sha256.New()
	synctest.Test(t, func(*testing.T) {
		synctest.Wait()
		new(runtime.Frames).SeedBubble(seed)
		var workers sync.WaitGroup
		var mu sync.Mutex
		for id := range 300 { // more than a processor's run queue holds
			workers.Go(func() {
				time.Sleep(time.Second)
				drawValues(h)
				iterate(h)
				disturb(id)
				mu.Lock()
				defer mu.Unlock()
				time.Sleep(time.Millisecond)
				fmt.Fprint(h, id, time.Now().UnixNano())
			})
		}
		workers.Wait()
	})
	return fmt.Sprintf("%x", h.Sum(nil))
}

func drawValues(w io.Writer) {
	fmt.Fprint(w, rand.Int(), oldrand.Int(), cryptorand.Text(), maphash.MakeSeed())
	pooled := pool.Get().(chan int)
	defer pool.Put(pooled)
	select {
	case pooled <- 1:
	case pooled <- 2:
	}
	fmt.Fprint(w, <-pooled)
}

func iterate(w io.Writer) {
	// Each kind of key has its own hash function.
	iterateKeys(w, func(i int) int32 { return int32(i) })
	iterateKeys(w, func(i int) int64 { return int64(i) })
	iterateKeys(w, func(i int) [3]int { return [3]int{i} })
	iterateKeys(w, func(i int) string { return strings.Repeat("key", i) })
	var shared sync.Map
	for i := range 20 {
		shared.Store(i, true)
	}
	for key := range shared.Range {
		fmt.Fprint(w, key)
	}
	next, stop := iter.Pull(maps.Keys(global))
	defer stop()
	key, _ := next()
	fmt.Fprint(w, key)
}

func iterateKeys[K comparable](w io.Writer, key func(int) K) {
	local := map[K]int{}
	for i := range 20 {
		local[key(i)] = i
	}
	for _, i := range local {
		fmt.Fprint(w, i)
	}
}

func disturb(id int) {
	sink = make([]byte, 64<<10)
	os.ReadFile("go.mod")
	if id%100 == 0 {
		runtime.LockOSThread()
		runtime.GC()
	}
	var started atomic.Bool
	go started.Store(true)
	for !started.Load() {
		runtime.Gosched()
	}
}
