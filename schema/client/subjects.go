package client

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"net/http"
	"net/url"
	"slices"
	"strconv"

	"odradek/schema"
)

// Contexts returns the sorted names of the contexts, which include schema.DefaultContext.
func (c *Client) Contexts(ctx context.Context) (names []string, err error) {
	err = c.Do(ctx, http.MethodGet, Path("contexts"), nil, nil, &names)
	if Unsupported(err) {
		err = nil
	}
	return sorted(append(names, schema.DefaultContext)), err
}

// Subjects returns the sorted, qualified subjects of all contexts, or of the one that the URLs
// select. deleted adds the soft-deleted.
func (c *Client) Subjects(ctx context.Context, deleted bool) (subjects []string, err error) {
	err = c.Do(ctx, http.MethodGet, Path("subjects"), flag("deleted", deleted), nil, &subjects)
	if err != nil || c.context != "" {
		return sorted(subjects), err
	}
	contexts, err := c.Contexts(ctx)
	if err != nil && !errors.Is(err, schema.ErrDenied) {
		return nil, err
	}
	// Registries differ in whether the plain list covers other contexts.
	for _, name := range contexts {
		if name == schema.DefaultContext {
			continue
		}
		var more []string
		query := url.Values{"subjectPrefix": {schema.JoinSubject(name, "")},
			"deleted": {strconv.FormatBool(deleted)}}
		if err := c.Do(ctx, http.MethodGet, Path("subjects"), query, nil, &more); err != nil {
			return nil, err
		}
		subjects = append(subjects, more...)
	}
	return sorted(subjects), nil
}

func sorted(names []string) []string {
	slices.Sort(names)
	return slices.Compact(names)
}

// Versions returns a subject's version numbers in ascending order. deleted adds the soft-deleted.
func (c *Client) Versions(
	ctx context.Context, subject string, deleted bool,
) (numbers []int, err error) {
	err = c.Do(ctx, http.MethodGet, Path("subjects", subject, "versions"), flag("deleted", deleted),
		nil, &numbers)
	slices.Sort(numbers)
	return numbers, err
}

// Revision is a version that can be soft-deleted.
type Revision struct {
	schema.Version
	Deleted bool `json:"deleted,omitempty"`
}

// History returns a subject's versions in ascending order. deleted adds the soft-deleted. It sends
// a request for each version.
func (c *Client) History(ctx context.Context, subject string, deleted bool) ([]Revision, error) {
	numbers, err := c.Versions(ctx, subject, deleted)
	live := numbers
	if err == nil && deleted {
		if live, err = c.Versions(ctx, subject, false); errors.Is(err, schema.ErrNotFound) {
			err = nil
		}
	}
	if err != nil {
		return nil, err
	}
	history := make([]Revision, len(numbers))
	for i, number := range numbers {
		v, err := c.ByVersion(ctx, subject, number)
		if err != nil {
			return nil, err
		}
		_, isLive := slices.BinarySearch(live, number)
		v.Subject, v.Version = cmp.Or(v.Subject, subject), number
		history[i] = Revision{v, !isLive}
	}
	return history, nil
}

// Place is a version of a subject.
type Place struct {
	Subject string `json:"subject"`
	Version int    `json:"version"`
}

// String describes the place for a message.
func (p Place) String() string { return fmt.Sprintf("%s version %d", p.Subject, p.Version) }

// Places returns the live versions that have a schema ID. The subject selects the context.
func (c *Client) Places(ctx context.Context, subject string, id int) (places []Place, err error) {
	var query url.Values
	if in, _ := schema.SplitSubject(subject); in != schema.DefaultContext {
		query = url.Values{"subject": {schema.JoinSubject(in, "")}}
	}
	err = c.Do(ctx, http.MethodGet, Path("schemas", "ids", strconv.Itoa(id), "versions"), query, nil,
		&places)
	return places, err
}

// ReferencedBy returns the IDs of the schemas that refer to a version.
func (c *Client) ReferencedBy(
	ctx context.Context, subject string, version int,
) (ids []int, err error) {
	err = c.Do(ctx, http.MethodGet,
		Path("subjects", subject, "versions", VersionSegment(version), "referencedby"), nil, nil, &ids)
	return ids, err
}

// AsRegistered makes Check use the versions that registration would, which depend on the level.
const AsRegistered = 0

// Check returns the reasons why a definition is incompatible with a version of a subject, or nil if
// it is compatible. The version can also be schema.Latest or AsRegistered.
func (c *Client) Check(
	ctx context.Context, subject string, version int, d schema.Definition, normalize bool,
) (reasons []string, err error) {
	path := Path("compatibility", "subjects", subject, "versions")
	if version != AsRegistered {
		path += Path(VersionSegment(version))
	}
	var response struct {
		Compatible *bool `json:"is_compatible"`
		Messages   []string
	}
	query := url.Values{"verbose": {"true"}, "normalize": {strconv.FormatBool(normalize)}}
	switch err := c.Do(ctx, http.MethodPost, path, query, d, &response); {
	case err != nil:
		return nil, err
	case response.Compatible == nil:
		return nil, errNoRegistry
	case *response.Compatible:
		return nil, nil
	case len(response.Messages) == 0:
		return []string{"the registry reports no reason"}, nil
	}
	return response.Messages, nil
}

// Import registers a definition with its ID and version number. The subject must be in IMPORT mode.
// It returns the ID that the registry assigned, which the caller must compare.
func (c *Client) Import(ctx context.Context, v schema.Version) (int, error) {
	return c.register(ctx, v.Subject, nil, struct {
		ID      int `json:"id"`
		Version int `json:"version"`
		schema.Definition
	}{v.ID, v.Version, v.Definition})
}

// DeleteSubject deletes all versions of a subject and returns their numbers. Permanent deletion
// requires a preceding soft deletion.
func (c *Client) DeleteSubject(
	ctx context.Context, subject string, permanent bool,
) (numbers []int, err error) {
	err = c.Do(ctx, http.MethodDelete, Path("subjects", subject), flag("permanent", permanent), nil,
		&numbers)
	return numbers, err
}

// DeleteVersion is like DeleteSubject for one version. Pass a number: with schema.Latest, the
// failover to another instance could delete a second version.
func (c *Client) DeleteVersion(
	ctx context.Context, subject string, version int, permanent bool,
) error {
	return c.Do(ctx, http.MethodDelete, Path("subjects", subject, "versions", strconv.Itoa(version)),
		flag("permanent", permanent), nil, new(int))
}
