package web

import (
	"slices"
	"strconv"
	"strings"
)

// PageSize is the number of rows on a page of a list.
const PageSize = 50

// List is the page of a list that the URL selects. Pass it to the "pager" template.
type List[T any] struct {
	Items []T
	// First and Last are the 1-based positions of the page's first and last item in the whole list,
	// which has Total items.
	First, Last, Total int
	// Previous and Next are URLs, or empty at the ends of the list.
	Previous, Next string
}

// Search returns the items whose text contains every word of the parameter q, ignoring case.
func Search[T any](r *Request, items []T, text func(T) string) []T {
	words := strings.Fields(strings.ToLower(r.Field("q")))
	return slices.DeleteFunc(slices.Clone(items), func(item T) bool {
		lower := strings.ToLower(text(item))
		return slices.ContainsFunc(words, func(w string) bool { return !strings.Contains(lower, w) })
	})
}

// Sort sorts items with the entry of orders that the query parameter "sort" names. A leading "-"
// reverses the order. The sort is stable, and an unknown name leaves the items unchanged.
func Sort[T any](r *Request, items []T, orders map[string]func(a, b T) int) {
	name, descending := strings.CutPrefix(r.Field("sort"), "-")
	if compare := orders[name]; compare != nil && descending {
		slices.SortStableFunc(items, func(a, b T) int { return compare(b, a) })
	} else if compare != nil {
		slices.SortStableFunc(items, compare)
	}
}

// Paginate returns the page that the query parameter "page" selects, or the nearest page if it is
// out of range.
func Paginate[T any](r *Request, items []T) List[T] {
	pages := max(1, (len(items)+PageSize-1)/PageSize)
	page, _ := strconv.Atoi(r.Field("page")) // an invalid number selects the first page
	page = min(max(page, 1), pages)
	start, end := (page-1)*PageSize, min(page*PageSize, len(items))
	list := List[T]{Items: items[start:end], First: start + 1, Last: end, Total: len(items)}
	if page > 1 {
		list.Previous = r.With("page", page-1)
	}
	if page < pages {
		list.Next = r.With("page", page+1)
	}
	return list
}

// Column is the heading of a sortable column. Pass it to the "sort" template.
type Column struct{ Text, URL, Arrow string }

// Column returns a heading that shows text and sorts the list when clicked. order is a key of the
// map passed to Sort, with a leading "-" if the first click sorts in descending order.
func (v *View) Column(order, text string) Column {
	c := Column{Text: text, URL: v.With("sort", order, "page", "")}
	order = strings.TrimPrefix(order, "-")
	switch v.Field("sort") {
	case order:
		c.Arrow, c.URL = "↑", v.With("sort", "-"+order, "page", "")
	case "-" + order:
		c.Arrow, c.URL = "↓", v.With("sort", order, "page", "")
	}
	return c
}
