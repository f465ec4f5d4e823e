package httpsink

import (
	"errors"
	"fmt"
	"io"
	"net/http"
	"slices"
	"strings"
	"testing"
	"time"

	"pgregory.net/rapid"

	"odradek/connect"
)

var errCrash = errors.New("crash")

// world models the sink's surroundings: an endpoint that deduplicates by idempotency key, and a
// consumer group.
type world struct {
	*rapid.T
	keys     map[string]bool
	applied  []string
	rejected map[int64]bool
	group    connect.SinkOffset
	steps    int // steps left until the task crashes

	commits  []connect.SinkOffset
	topicID  [16]byte
	ancestry *connect.Ancestry
}

// commit stores an offset, which is stale until it has passed the restored records.
func (w *world) commit(o connect.SinkOffset) {
	w.group = o
	w.commits = append(w.commits, o)
	if w.ancestry != nil && o.Offset >= w.ancestry.Ancestors[0].End {
		w.ancestry = &connect.Ancestry{Ancestors: w.ancestry.Ancestors, GroupTopicID: w.topicID}
	}
}

// step applies an effect unless the task has crashed. The step at which the task crashes applies
// its effect, but returns errCrash.
func (w *world) step(effect func()) error {
	if w.steps--; w.steps >= 0 {
		effect()
	}
	if w.steps <= 0 {
		return errCrash
	}
	return nil
}

func (w *world) RoundTrip(r *http.Request) (*http.Response, error) {
	response := &http.Response{StatusCode: http.StatusOK}
	body, _ := io.ReadAll(r.Body)
	if err := w.step(func() {
		if strings.Contains(string(body), "bad") {
			response.StatusCode = http.StatusBadRequest
		} else if key := r.Header.Get("Idempotency-Key"); !w.keys[key] {
			w.keys[key], w.applied = true, append(w.applied, strings.Split(string(body), ",")...)
		}
	}); err != nil {
		return nil, err
	}
	return response, nil
}

// run feeds the log to a sink in fetches of random sizes, until it ends or the task crashes.
func (w *world) run(s *sink, log []connect.SinkRecord) error {
	s.client.http.Transport = w
	s.task.Commit = func(o []connect.SinkOffset) error { return w.step(func() { w.commit(o[0]) }) }
	s.task.Reject = func(r connect.SinkRecord, _ error) error {
		return w.step(func() { w.rejected[r.Origin.Offset] = true })
	}
	group := w.group
	group.TopicID, group.Ancestry = w.topicID, w.ancestry
	err := s.Resume(w.Context(), []connect.SinkOffset{group})
	for next := int(w.group.Offset); next < len(log) && err == nil; {
		fetched := slices.Clone(log[next:rapid.IntRange(next+1, len(log)).Draw(w.T, "fetch")])
		next += len(fetched)
		err = s.Write(w.Context(), slices.DeleteFunc(fetched,
			func(r connect.SinkRecord) bool { return r.Value.Data == "filtered" }))
		if err == nil && (next == len(log) || rapid.Bool().Draw(w.T, "flush")) {
			offsets := []connect.SinkOffset{{Offset: int64(next)}}
			if offsets, err = s.Checkpoint(w.Context(), offsets, false); err == nil {
				err = s.task.Commit(offsets)
			}
		}
	}
	return err
}

func TestKeysDeduplicateAcrossCrashes(t *testing.T) {
	server := serve(t, http.NotFound)
	value := rapid.SampledFrom([]any{"a", "bb", "cccccc", "d", "bad", "filtered", nil})
	rapid.Check(t, func(t *rapid.T) {
		log := records(nil, rapid.SliceOfN(value, 10, 40).Draw(t, "values")...)
		settings := fmt.Sprintf("max.retries=0 batch.max.size=%d batch.max.bytes=%d",
			9-rapid.IntRange(0, 8).Draw(t, "size"), 30-rapid.IntRange(0, 29).Draw(t, "bytes"))
		w := &world{T: t, keys: map[string]bool{}, rejected: map[int64]bool{}}
		for _, w.steps = range append(rapid.SliceOf(rapid.IntRange(1, 9)).Draw(t, "crashes"), 1000) {
			s, err := openSink(server, settings)
			checkError(t, err, "")
			if err := w.run(s, log); err != nil {
				checkError(t, err, "crash")
			}
		}
		var want []string
		for _, r := range log {
			text, _ := r.Value.Data.(string)
			if w.rejected[r.Origin.Offset] != (text == "bad") {
				t.Fatalf("rejected %v", w.rejected)
			} else if text != "" && text != "bad" && text != "filtered" {
				want = append(want, text)
			}
		}
		if !slices.Equal(w.applied, want) || w.group != (connect.SinkOffset{Offset: int64(len(log))}) {
			t.Fatalf("applied %q, want %q; committed %#v", w.applied, want, w.group)
		}
	})
}

func TestRestartRepeatsOnlyTheRejectedRecord(t *testing.T) {
	s, err := openSink(serve(t, func(w http.ResponseWriter, r *http.Request) {
		if body, _ := io.ReadAll(r.Body); strings.Contains(string(body), "bad") {
			w.WriteHeader(http.StatusUnprocessableEntity)
		}
	}), "batch.max.size=9")
	checkError(t, err, "")
	var committed int64
	s.task.Commit = func(offsets []connect.SinkOffset) error {
		committed = offsets[0].Offset
		return nil
	}
	checkError(t, s.Write(t.Context(), records(nil, "a", "b", "c", "bad", "d")), "422")
	if committed != 3 {
		t.Errorf("committed %d, want 3", committed)
	}
}

func TestKeysIdentifyTheTopic(t *testing.T) {
	keys := map[string]bool{}
	key := func(topicID byte, deployment string, millis int64) string {
		s := sink{options: &options{}, task: &connect.Task{Connector: "c", Deployment: deployment}}
		items := []item{{origin: connect.Origin{Time: time.UnixMilli(millis)}, body: []byte("a")}}
		p := &partition{resumed: connect.SinkOffset{TopicID: [16]byte{topicID}}}
		return s.newRequest(p, items).key
	}
	for _, k := range []string{
		key(1, "a", 1), key(2, "a", 1), key(0, "a", 1), key(0, "b", 1), key(0, "a", 2)} {
		keys[k] = true
	}
	const released = "1e1f43a44c3107759e676066aca902d4" // the key of version 0.3
	if len(keys) != 5 || key(1, "b", 2) != released {
		t.Errorf("got %v", keys)
	}
}
