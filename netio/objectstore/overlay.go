package objectstore

import (
	"context"
	"errors"
	"fmt"
	"math"
	"path"
	"slices"
	"strings"
	"sync/atomic"

	"odradek/core/env"
)

const (
	changesPrefix = "changes/"
	// sourceVersion starts the version of an object that the rehearsal has not changed.
	sourceVersion = "source:"
	// swappedBytesMax bounds an object of the source that a condition reads.
	swappedBytesMax = 64 << 20
)

// overlay is the backend of a rehearsal: a copy-on-write view of another cluster's store, which
// that cluster keeps changing. The scratch store has:
//
//	rehearsal      the URL of the source
//	changes/KEY    an object followed by a newline, or nothing if the object is deleted (a whiteout)
//
// An object and its whiteout share a key, so every change is one atomic write. A key that has been
// changed never shows the source's object again.
type overlay struct {
	source                reader
	scratch               backend
	sourceURL, scratchURL string
	// verified is set once the scratch store is known to be that of this rehearsal.
	verified atomic.Bool
}

// IsFromSource reports whether a version is that of an object that a rehearsal has not changed.
func IsFromSource(version env.ObjectVersion) bool {
	return strings.HasPrefix(string(version), sourceVersion)
}

func (o *overlay) close() {
	o.source.close()
	o.scratch.close()
}

func (o *overlay) get(ctx context.Context, q env.GetRequest) (env.Object, error) {
	if err := o.verify(ctx); err != nil {
		return env.Object{}, err
	}
	changed, err := o.scratch.get(ctx,
		env.GetRequest{Key: changesPrefix + q.Key, BytesMax: min(q.BytesMax, math.MaxInt64-1) + 1})
	switch {
	case errors.Is(err, env.ErrNotExist):
		object, err := o.source.get(ctx, q)
		object.Version = sourceVersion + object.Version
		return object, o.explain(q.Key, err)
	case err != nil:
		return env.Object{}, err
	case len(changed.Data) == 0:
		return env.Object{}, env.ErrNotExist
	}
	changed.Data = changed.Data[:len(changed.Data)-1]
	if cap(q.Buffer) >= len(changed.Data) {
		changed.Data = append(q.Buffer[:0], changed.Data...)
	}
	return changed, nil
}

func (o *overlay) getRange(ctx context.Context, q env.RangeRequest) (env.ObjectRange, error) {
	if err := o.verify(ctx); err != nil {
		return env.ObjectRange{}, err
	}
	part, err := o.scratch.getRange(ctx,
		env.RangeRequest{Key: changesPrefix + q.Key, Offset: q.Offset, Length: q.Length})
	switch {
	case errors.Is(err, env.ErrNotExist):
		part, err = o.source.getRange(ctx, q)
		return part, o.explain(q.Key, err)
	case err != nil:
		return part, err
	case len(part.Data) == 0:
		whiteout, err := o.whiteout(ctx, q.Key)
		if whiteout != "" {
			err = env.ErrNotExist
		}
		return part, err
	}
	data := rangeBuffer(q, part.Size-1)
	copy(data, part.Data)
	return env.ObjectRange{Data: data, Size: part.Size - 1}, nil
}

// whiteout returns the version of a key's whiteout, or "" if the rehearsal has written an object.
// It fails with env.ErrNotExist if the key is unchanged.
func (o *overlay) whiteout(ctx context.Context, key string) (env.ObjectVersion, error) {
	empty, err := o.scratch.get(ctx, env.GetRequest{Key: changesPrefix + key})
	switch {
	case errors.Is(err, env.ErrTooLarge):
		return "", nil
	case err != nil:
		return "", err
	}
	return empty.Version, nil
}

// explain attributes an error to the source.
func (o *overlay) explain(key string, err error) error {
	immutable := path.Ext(key) == ".segment" || path.Ext(key) == ".page"
	switch {
	case err == nil:
		return nil
	case immutable && errors.Is(err, env.ErrNotExist):
		return fmt.Errorf("%w in %s, whose cluster may have expired, rewritten or purged it during this "+
			"rehearsal; a new rehearsal shows whether it is lost", err, o.sourceURL)
	}
	return fmt.Errorf("read %s: %w", o.sourceURL, err)
}

func (o *overlay) put(ctx context.Context, q env.PutRequest) (env.ObjectVersion, error) {
	err := o.verify(ctx)
	if err != nil {
		return "", err
	}
	change := changeOf(q.Key, q.Data)
	switch {
	case q.IfAbsent:
		change.IfVersion, err = o.checkAbsent(ctx, q.Key)
		change.IfAbsent = change.IfVersion == ""
	case IsFromSource(q.IfVersion):
		err = o.checkSource(ctx, q.Key, q.IfVersion)
		change.IfAbsent = true
	default:
		change.IfVersion = q.IfVersion
	}
	if err != nil {
		return "", err
	}
	return o.scratch.put(ctx, change)
}

// checkAbsent fails with env.ErrConflict if an object exists. It returns any whiteout's version.
func (o *overlay) checkAbsent(ctx context.Context, key string) (env.ObjectVersion, error) {
	whiteout, err := o.whiteout(ctx, key)
	switch {
	case errors.Is(err, env.ErrNotExist):
		return "", o.checkSource(ctx, key, "")
	case err == nil && whiteout == "":
		return "", env.ErrConflict
	}
	return whiteout, err
}

// checkSource fails with env.ErrConflict unless the source's object has a version, or is absent if
// that is empty. A change of the source after the check is like one after the write.
func (o *overlay) checkSource(ctx context.Context, key string, want env.ObjectVersion) error {
	var version env.ObjectVersion
	object, err := o.source.get(ctx, env.GetRequest{Key: key, BytesMax: swappedBytesMax})
	if err == nil {
		version = sourceVersion + object.Version
	} else if !errors.Is(err, env.ErrNotExist) {
		return o.explain(key, err)
	}
	if version != want {
		return env.ErrConflict
	}
	return nil
}

func (o *overlay) delete(ctx context.Context, key string) error {
	_, err := o.getRange(ctx, env.RangeRequest{Key: key, Length: 1})
	switch {
	case errors.Is(err, env.ErrNotExist):
		return nil
	case !o.verified.Load(): // any other unreadable object can still be deleted
		return err
	}
	_, err = o.scratch.put(ctx, env.PutRequest{Key: changesPrefix + key})
	return err
}

func (o *overlay) pin(ctx context.Context, q env.GetRequest) error {
	if err := o.verify(ctx); err != nil {
		return err
	}
	if _, err := o.whiteout(ctx, q.Key); !errors.Is(err, env.ErrNotExist) {
		return err
	}
	object, err := o.source.get(ctx, q)
	if err != nil {
		return o.explain(q.Key, err)
	}
	change := changeOf(q.Key, object.Data)
	change.IfAbsent = true
	if _, err := o.scratch.put(ctx, change); !errors.Is(err, env.ErrConflict) {
		return err
	}
	return nil
}

func changeOf(key string, data []byte) env.PutRequest {
	return env.PutRequest{Key: changesPrefix + key, Data: slices.Concat(data, []byte{'\n'})}
}
