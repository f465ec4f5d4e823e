package console

import (
	"errors"
	"math"
	"slices"
	"strconv"

	"odradek/cmd/odradek/internal/console/web"
	"odradek/schema"
)

// versionHistory has the version numbers of a subject in ascending order. All is not empty, and
// includes the soft-deleted versions.
type versionHistory struct{ All, Live []int }

func (r *schemaRequest) history(subject string) (h versionHistory, err error) {
	if h.All, err = r.registry.Versions(r.Context(), subject, true); err == nil {
		h.Live, err = r.registry.Versions(r.Context(), subject, false)
		if errors.Is(err, schema.ErrNotFound) {
			err = nil
		}
	}
	if errors.Is(err, schema.ErrNotFound) || err == nil && len(h.All) == 0 {
		return h, web.NotFound("Subject %.300q does not exist.", subject)
	}
	return h, web.WrapRegistry("list the versions", err)
}

// Deleted reports whether a version is soft-deleted.
func (h versionHistory) Deleted(version int) bool {
	_, live := slices.BinarySearch(h.Live, version)
	return !live
}

// Latest returns the highest live version, or else the highest soft-deleted one.
func (h versionHistory) Latest() int {
	if len(h.Live) > 0 {
		return h.Live[len(h.Live)-1]
	}
	return h.All[len(h.All)-1]
}

// Before returns the version that precedes one, or that version if it is the first. For a live
// version it skips the soft-deleted ones, if there is a choice.
func (h versionHistory) Before(version int) int {
	if i, live := slices.BinarySearch(h.Live, version); live && i > 0 {
		return h.Live[i-1]
	}
	i, _ := slices.BinarySearch(h.All, version)
	return h.All[max(0, i-1)]
}

// Newest returns all versions in descending order.
func (h versionHistory) Newest() []int {
	versions := slices.Clone(h.All)
	slices.Reverse(versions)
	return versions
}

// version reads the version of a subject whose number is in a field, or else the fallback.
func (r *schemaRequest) version(subject, field string, fallback int) (schema.Version, error) {
	number, err := r.Int(field, int64(fallback), 1, math.MaxInt32)
	if err != nil {
		return schema.Version{}, err
	}
	v, err := r.registry.ByVersion(r.Context(), subject, int(number))
	return v, web.WrapRegistry("read the schema", err)
}

func versionURL(subject string, version int) string {
	return web.Path("schemas", subject) + "?version=" + strconv.Itoa(version)
}
