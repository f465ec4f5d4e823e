package objectstore

import (
	"fmt"
	"maps"
	"math/rand/v2"
	"net/http"
	"os"
	"slices"
	"strconv"
	"strings"
	"testing"

	"odradek/core/env"
	"odradek/core/env/envtest"
	"odradek/core/kafka"
	"odradek/core/metadata/config"
	"odradek/core/task"
	"odradek/dev/testkit/suite"
)

// rehearse returns a bucket with some keys, and an overlay of it that must only read it.
func rehearse(t *testing.T, scratchURL string, keys ...string) (source, view *Store) {
	backend := fakeS3(t)
	source = open(t, serve(t, backend))
	for _, key := range keys {
		suite.NoError(t, doKey(t, source, "put", key))
	}
	settings := serve(t, http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		if r.Method != http.MethodGet && !strings.HasPrefix(r.URL.Path, "/bucket/scratch/") {
			t.Errorf("the source received %s %s", r.Method, r.URL)
		}
		backend.ServeHTTP(w, r)
	}))
	settings.URL, settings.RehearsalURL = scratchURL, settings.URL
	view = open(t, settings)
	suite.NoError(t, view.BeginRehearsal(t.Context()))
	return source, view
}

// The overlay is empty because it has deleted the source's object.
func TestOverlayContract(t *testing.T) {
	envtest.ObjectStoreSuite(t, func(t *testing.T, body envtest.ObjectStoreBody) {
		_, view := rehearse(t, "s3://bucket/scratch", "a")
		suite.NoError(t, doKey(t, view, "delete", "a"))
		run(t, view, body)
	}, envtest.KeepsDirectories)
}

func TestOverlayOfAChangingSource(t *testing.T) {
	source, view := rehearse(t, "file://"+t.TempDir(), "manifest", "a.segment", "b.segment")
	change := func(verb, key string) { suite.NoError(t, doKey(t, source, verb, key)) }
	get := func(want string) env.ObjectVersion {
		t.Helper()
		object, err := view.backend.get(t.Context(), env.GetRequest{Key: "manifest", BytesMax: 10})
		if err != nil || string(object.Data) != want {
			t.Errorf("got %q, %v, want %q", object.Data, err, want)
		}
		return object.Version
	}
	swap := func(version env.ObjectVersion, want error) {
		t.Helper()
		_, err := view.backend.put(t.Context(), env.PutRequest{Key: "manifest", Data: []byte("own"),
			IfAbsent: version == "", IfVersion: version})
		expect(t, err, want, "")
	}
	first := get("put")
	change("second", "manifest")
	swap("", env.ErrConflict)
	swap(first, env.ErrConflict)
	second := get("second")
	swap(second, nil)
	swap(second, env.ErrConflict)
	change("third", "manifest")
	get("own")

	suite.NoError(t, doKey(t, view, "delete", "manifest"))
	change("fourth", "manifest")
	expect(t, doKey(t, view, "get", "manifest"), env.ErrNotExist, "")
	swap("", nil)

	suite.NoError(t, Run(t.Context(), view, func(t *task.Task, c *Client) error {
		return c.Pin(t, env.GetRequest{Key: "a.segment", BytesMax: 10, Deadline: kafka.Never})
	}), doKey(t, view, "range", "b.segment"))
	change("delete", "a.segment")
	change("delete", "b.segment")
	for _, verb := range []string{"get", "range"} {
		expect(t, doKey(t, view, verb, "a.segment"), nil, "")
		expect(t, doKey(t, view, verb, "b.segment"), env.ErrNotExist, "during this rehearsal")
	}
}

// Each key is listed once, and in order if the source's pages are.
func TestMergedPages(t *testing.T) {
	for seed := range uint64(500) {
		random, ordered := rand.New(rand.NewPCG(seed, 0)), seed%2 == 0
		var source, got []env.ObjectEntry
		changes, visible := map[string]env.ObjectEntry{}, map[string]env.ObjectEntry{}
		for i := range random.IntN(30) {
			key := fmt.Sprintf("key %02d", i)
			if random.IntN(2) == 0 {
				visible[key] = env.ObjectEntry{Key: key, Size: 9}
				source = append(source, visible[key])
			}
			if size := random.Int64N(6) - 1; size < 2 {
				changes[key] = env.ObjectEntry{Key: key, Size: size}
				visible[key] = changes[key]
			}
		}
		maps.DeleteFunc(visible, func(_ string, e env.ObjectEntry) bool { return e.Size < 0 })
		if !ordered {
			random.Shuffle(len(source), func(i, j int) { source[i], source[j] = source[j], source[i] })
		}
		limit := 1 + random.IntN(4)
		for at := (cursor{}); ; {
			from, _ := strconv.Atoi(at.page) // 0 for the first page
			page := env.ObjectPage{Entries: source[from:min(from+limit, len(source))]}
			if from+limit < len(source) {
				page.Next = strconv.Itoa(from + limit)
			}
			page = mergePage(page, changes, at, limit)
			got = append(got, page.Entries...)
			if page.Next == "" {
				break
			}
			suite.Must(fmt.Sscanf(page.Next, cursorFormat, &at.page, &at.inPage, &at.changes))
		}
		if !ordered {
			slices.SortFunc(got, compareKeys)
		}
		if want := slices.SortedFunc(maps.Values(visible), compareKeys); !slices.Equal(got, want) {
			t.Fatalf("seed %d: got %v, want %v", seed, got, want)
		}
	}
}

func TestRehearsalNeedsItsOwnScratchStore(t *testing.T) {
	dir := t.TempDir()
	at := "file://" + dir
	suite.NoError(t, do(t, openPath(t, dir+"/live"), "put"), do(t, openPath(t, dir+"/other"), "put"),
		os.Symlink("live", dir+"/link"))
	before := files(t, dir+"/live")
	settings := serve(t, fakeS3(t))
	for _, c := range []struct{ source, scratch, want string }{
		{at + "/live", at + "/live/", "overlaps"},
		{at + "/live", at + "/link/new", "overlaps"},
		{at + "/live", at, "overlaps"},
		{"s3://bucket", "s3://bucket/a", "overlaps"},
		{at + "/new", at + "/live", "/new is empty"},
		{at + "/other", at + "/live", "/live is not empty"},
		{at + "/live", at + "/live-2", "<nil>"},
		{at + "/live/", at + "/live-2", "<nil>"},
		{at + "/other", at + "/live-2", "holds a rehearsal of"},
	} {
		settings.RehearsalURL, settings.URL = c.source, c.scratch
		s, err := Open(settings)
		if err == nil {
			err = s.BeginRehearsal(t.Context())
		}
		if !strings.Contains(fmt.Sprint(err), c.want) {
			t.Errorf("%+v: got %v", c, err)
		}
	}
	swapped := open(t, config.RemoteStorage{RehearsalURL: at + "/other", URL: at + "/live"})
	for _, verb := range verbs {
		expect(t, do(t, swapped, verb), env.ErrDenied, errNoMarker.Error())
	}
	expectFiles(t, dir+"/live", before)
}
