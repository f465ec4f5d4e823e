package objectstore

import (
	"context"
	"errors"
	"fmt"
	"path"
	"path/filepath"
	"strings"
	"time"

	"odradek/core/env"
	"odradek/core/metadata/config"
	"odradek/core/task"
)

const (
	// markerKey names the object that dedicates a scratch store to a rehearsal. An overlay writes to
	// no store without it, and it is added only to an empty one.
	markerKey      = "rehearsal"
	markerBytesMax = 8 << 10
	beginTimeout   = time.Minute
)

var errNoMarker = errors.New("is not the scratch store of a rehearsal")

// overlaySource makes the store, which is at scratch, hold the changes to settings.RehearsalURL.
func (s *Store) overlaySource(scratch config.RemoteLocation, settings config.RemoteStorage) error {
	at, err := config.ParseRemoteURL(settings.RehearsalURL)
	if err != nil {
		return fmt.Errorf("invalid %s: %w", config.RemoteRehearsalURL, err)
	}
	o := &overlay{scratch: s.backend, scratchURL: s.url,
		sourceURL: strings.TrimSuffix(settings.RehearsalURL, "/")}
	if a, b := placeOf(at), placeOf(scratch); strings.HasPrefix(a, b) || strings.HasPrefix(b, a) {
		return fmt.Errorf("%s %s overlaps %s, which a rehearsal must not change; use a separate prefix "+
			"or directory", config.RemoteStorageURL, s.url, o.sourceURL)
	}
	if o.source, err = s.openBackend(at, settings.S3); err != nil {
		return fmt.Errorf("open %s: %w", o.sourceURL, err)
	}
	s.backend = o
	return nil
}

// placeOf returns a text that is a prefix of those of all locations inside at.
func placeOf(at config.RemoteLocation) string {
	if at.Directory == "" {
		return path.Join("s3:", at.Bucket, at.Prefix) + "/"
	}
	absolute, _ := filepath.Abs(at.Directory) // openDirectory reports an error
	return path.Join("file:", resolveLinks(absolute)) + "/"
}

// resolveLinks resolves the symbolic links in the part of a path that exists.
func resolveLinks(name string) string {
	if resolved, err := filepath.EvalSymlinks(name); err == nil {
		return resolved
	}
	if parent := filepath.Dir(name); parent != name {
		return filepath.Join(resolveLinks(parent), filepath.Base(name))
	}
	return name
}

// BeginRehearsal dedicates an empty scratch store to a rehearsal, unless another node has. The
// store must have been opened with a RehearsalURL, and rejects all requests until then.
func (s *Store) BeginRehearsal(ctx context.Context) error {
	o := s.backend.(*overlay)
	ctx, cancel := context.WithTimeout(ctx, beginTimeout)
	defer cancel()
	err := Run(ctx, s, func(t *task.Task, c *Client) error { return c.Call(t, o.begin) })
	if err != nil {
		return fmt.Errorf("begin the rehearsal: %w", err)
	}
	return nil
}

// Rehearses reports whether the store is the overlay of a rehearsal.
func (c *Client) Rehearses() bool {
	_, ok := c.store.backend.(*overlay)
	return ok
}

// Pin copies an object to a rehearsal's scratch store, unless its key has been changed there.
func (c *Client) Pin(t *task.Task, q env.GetRequest) error {
	o := c.store.backend.(*overlay)
	_, err := request(c, t, call{"copy to", q.Key, q.Deadline, q.IdleTimeout, checkKey(q.Key)},
		func(ctx context.Context) (any, error) { return nil, o.pin(ctx, q) })
	return err
}

func (o *overlay) begin(ctx context.Context) error {
	if empty, err := isEmpty(ctx, o.source); err != nil {
		return o.explain("", err)
	} else if empty {
		return fmt.Errorf("%s is empty; set %s to the %s of the cluster to restore", o.sourceURL,
			config.RemoteRehearsalURL, config.RemoteStorageURL)
	}
	empty, err := isEmpty(ctx, o.scratch)
	if err != nil {
		return fmt.Errorf("list %s: %w", o.scratchURL, err)
	}
	var failed error
	if empty {
		marker := env.PutRequest{Key: markerKey, Data: []byte(o.sourceURL + "\n"), IfAbsent: true}
		_, failed = o.scratch.put(ctx, marker) // another node may be faster
	}
	switch err := o.verify(ctx); {
	case !errors.Is(err, errNoMarker):
		return err
	case failed != nil:
		return fmt.Errorf("write to %s: %w", o.scratchURL, failed)
	}
	return fmt.Errorf("%s is not empty, and may be the store of another cluster; set %s to an empty "+
		"prefix or directory", o.scratchURL, config.RemoteStorageURL)
}

func isEmpty(ctx context.Context, store reader) (bool, error) {
	for q := (env.ListRequest{Limit: 1}); ; {
		page, err := store.list(ctx, q)
		if err != nil || len(page.Entries) > 0 || page.Next == "" {
			return len(page.Entries) == 0, err
		}
		q.Token = page.Next
	}
}

// verify fails unless the scratch store is dedicated to a rehearsal of the source.
func (o *overlay) verify(ctx context.Context) error {
	if o.verified.Load() {
		return nil
	}
	marker, err := o.scratch.get(ctx, env.GetRequest{Key: markerKey, BytesMax: markerBytesMax})
	source := strings.TrimSuffix(string(marker.Data), "\n")
	switch {
	case errors.Is(err, env.ErrNotExist):
		return fmt.Errorf("%w: %s %w; use the store that the rehearsal's nodes first started with, on "+
			"their machine if it is a directory", env.ErrDenied, o.scratchURL, errNoMarker)
	case err != nil:
		return err
	case source != o.sourceURL:
		return fmt.Errorf("%w: %s holds a rehearsal of %q, not of %s; correct %s, or set %s to an empty "+
			"prefix or directory", env.ErrDenied, o.scratchURL, source, o.sourceURL,
			config.RemoteRehearsalURL, config.RemoteStorageURL)
	}
	o.verified.Store(true)
	return nil
}
