package objectstore

import (
	"context"
	"fmt"
	"slices"
	"strings"

	"odradek/core/env"
)

// cursor is the position of a listing of an overlay. The source's pages may be out of order, so
// each store has its own.
type cursor struct {
	// page is the token of the source's current page, which is listed through the key inPage.
	page, inPage string
	// changes is the key through which the changes are listed.
	changes string
}

const cursorFormat = "%q %q %q"

func (c cursor) token() string { return fmt.Sprintf(cursorFormat, c.page, c.inPage, c.changes) }

// list merges one page of the source with the changes up to that page's last key.
func (o *overlay) list(ctx context.Context, q env.ListRequest) (env.ObjectPage, error) {
	if err := o.verify(ctx); err != nil {
		return env.ObjectPage{}, err
	}
	var at cursor
	if q.Token != "" {
		if _, err := fmt.Sscanf(q.Token, cursorFormat, &at.page, &at.inPage, &at.changes); err != nil {
			return env.ObjectPage{}, fmt.Errorf("%w: invalid token: %w", env.ErrDenied, err)
		}
	}
	q.Token = at.page
	source, err := o.source.list(ctx, q)
	if err != nil {
		return env.ObjectPage{}, o.explain(q.Prefix, err)
	}
	changes, err := o.listChanges(ctx, q)
	if err != nil {
		return env.ObjectPage{}, err
	}
	return mergePage(source, changes, at, q.Limit), nil
}

// listChanges returns all changes below a prefix by key. A whiteout has a negative size.
func (o *overlay) listChanges(ctx context.Context, q env.ListRequest) (
	map[string]env.ObjectEntry, error) {
	changes := map[string]env.ObjectEntry{}
	q = env.ListRequest{Prefix: changesPrefix + q.Prefix, Shallow: q.Shallow, Limit: listLimitMax}
	for {
		page, err := o.scratch.list(ctx, q)
		if err != nil {
			return nil, err
		}
		for _, entry := range page.Entries {
			entry.Key = strings.TrimPrefix(entry.Key, changesPrefix)
			if !strings.HasSuffix(entry.Key, "/") {
				entry.Size--
			}
			changes[entry.Key] = entry
		}
		if page.Next == "" {
			return changes, nil
		}
		q.Token = page.Next
	}
}

func mergePage(source env.ObjectPage, changes map[string]env.ObjectEntry, at cursor,
	limit int) (page env.ObjectPage) {
	through := at.changes
	for _, entry := range source.Entries {
		through = max(through, entry.Key)
		if _, changed := changes[entry.Key]; !changed && entry.Key > at.inPage {
			page.Entries = append(page.Entries, entry)
		}
	}
	for key, entry := range changes {
		if entry.Size >= 0 && key > at.changes && (key <= through || source.Next == "") {
			page.Entries = append(page.Entries, entry)
		}
	}
	slices.SortFunc(page.Entries, compareKeys)
	if len(page.Entries) > limit {
		page.Entries = page.Entries[:limit]
		last := page.Entries[limit-1].Key
		page.Next = cursor{page: at.page, inPage: last, changes: max(at.changes, last)}.token()
	} else if source.Next != "" {
		page.Next = cursor{page: source.Next, changes: through}.token()
	}
	return page
}
