package console

import (
	"slices"
	"strings"
	"sync"

	"odradek/cmd/odradek/internal/console/web"
	"odradek/schema"
)

// lookupsMax bounds the concurrent requests of one page.
const lookupsMax = 8

// schemaListPage is the data of list.html and topic.html.
type schemaListPage struct {
	web.List[string]
	Rows     []subjectRow
	Contexts []string
	// Any is set if the registry has a subject, whether or not it is selected.
	Any bool
	// Pending is set if the rows lack their latest versions.
	Pending bool
}

type subjectRow struct {
	Subject string
	Deleted bool
	Latest  *schema.Version
	Err     error
}

func listSchemas(r *schemaRequest) error {
	live, err := r.registry.Subjects(r.Context(), false)
	all := live
	if err == nil && r.Field("deleted") != "" {
		all, err = r.registry.Subjects(r.Context(), true)
	}
	if err != nil {
		return web.WrapRegistry("list subjects", err)
	}
	page := schemaListPage{Any: len(all) > 0, Pending: !r.Live()}
	var selected []string
	for _, subject := range all {
		context, _ := schema.SplitSubject(subject)
		if page.Contexts = append(page.Contexts, context); r.inContext(context) {
			selected = append(selected, subject)
		}
	}
	if context := r.Field("context"); context != "" {
		page.Contexts = append(page.Contexts, context)
	}
	slices.Sort(page.Contexts)
	page.Contexts = slices.Compact(page.Contexts)
	r.fill(&page, web.Search(r.Request, selected, func(s string) string { return s }), live)
	return r.render("list.html", "Schemas", page, nil)
}

func (r *schemaRequest) inContext(context string) bool {
	return r.Field("context") == "" || r.Field("context") == context
}

func listTopicSchemas(r *schemaRequest) error {
	live, err := r.registry.Subjects(r.Context(), false)
	var page schemaListPage
	r.fill(&page, slices.DeleteFunc(slices.Clone(live), func(subject string) bool {
		return !belongsTo(r.Name("topic"), subject)
	}), live)
	return r.render("topic.html", r.Name("topic"), page, web.WrapRegistry("list subjects", err))
}

// belongsTo reports whether a subject is TOPIC-key, TOPIC-value or TOPIC-RECORD in any context. A
// record's name has no hyphen, so the subjects of the topic "orders-eu" are not those of "orders".
func belongsTo(topic, subject string) bool {
	_, name := schema.SplitSubject(subject)
	suffix, found := strings.CutPrefix(name, topic+"-")
	return found && !strings.Contains(suffix, "-")
}

// fill selects a page of subjects, and looks up their latest versions unless the page is pending.
// live is sorted.
func (r *schemaRequest) fill(page *schemaListPage, subjects, live []string) {
	page.List = web.Paginate(r.Request, subjects)
	page.Rows = make([]subjectRow, len(page.Items))
	concurrently(len(page.Rows), func(i int) {
		out := &page.Rows[i]
		_, isLive := slices.BinarySearch(live, page.Items[i])
		if out.Subject, out.Deleted = page.Items[i], !isLive; out.Deleted || page.Pending {
			return
		}
		latest, err := r.registry.ByVersion(r.Context(), out.Subject, schema.Latest)
		if out.Err = err; err == nil {
			out.Latest = &latest
		}
	})
}

// concurrently calls lookup for each index below n.
func concurrently(n int, lookup func(i int)) {
	var workers sync.WaitGroup
	for first := range min(n, lookupsMax) {
		workers.Go(func() {
			for i := first; i < n; i += lookupsMax {
				lookup(i)
			}
		})
	}
	workers.Wait()
}
