package console

import (
	"cmp"
	"errors"
	"fmt"
	"math"
	"net/http"
	"time"

	"github.com/twmb/franz-go/pkg/kerr"

	"odradek/client/admin"
	"odradek/client/admin/queue"
	"odradek/cmd/odradek/internal/console/web"
	"odradek/core/base/units"
)

// partTimeout limits a query for an optional part of a page.
const partTimeout = 2 * time.Second

// groupTerms has the terms that differ between the pages of groups and of queues.
type groupTerms struct {
	Queue                        bool
	Segment, Noun, Member        string
	Title, Members               string
	LagName, AgeName, OffsetName string
}

var (
	groupKind = groupTerms{Segment: "groups", Noun: "group", Member: "member", Title: "Groups",
		Members: "Members", LagName: "Lag", AgeName: "Time lag", OffsetName: "Committed"}
	queueKind = groupTerms{Segment: "queues", Noun: "queue", Member: "worker", Title: "Queues",
		Members: "Workers", LagName: "Backlog", AgeName: "Oldest job", OffsetName: "Start offset",
		Queue: true}
)

func kindOf(groupType string) groupTerms {
	if groupType == "Share" {
		return queueKind
	}
	return groupKind
}

// groupSubject is the group or queue that a page is about.
type groupSubject struct {
	Kind  groupTerms
	Group *admin.Group
}

// Path returns the path of the subject's first page.
func (s groupSubject) Path() string { return web.Path(s.Kind.Segment, s.Group.Name) }

// Consumes reports whether the group reads topics. A group of Connect workers, for example, does
// not.
func (s groupSubject) Consumes() bool {
	g := s.Group
	return !admin.IsConnect(g.Protocol) &&
		(typeName(g.Type, g.Protocol) != "Other" || len(g.Partitions) > 0)
}

// String returns a form such as "queue mail".
func (s groupSubject) String() string { return s.Kind.Noun + " " + web.Shorten(100, s.Group.Name) }

// with returns a handler that describes the group in the URL and passes it to page.
func (k groupTerms) with(page func(*web.Request, groupSubject) error) web.Handler {
	return func(r *web.Request) error {
		name := r.Name("group")
		s := groupSubject{k, &admin.Group{Name: name}}
		if len(name) > math.MaxInt16 {
			return web.Invalid("The name is too long for a %s.", k.Noun)
		}
		described, err := admin.DescribeCommitted(r.Context(), r.Client(), []string{name})
		if err == nil {
			s.Group = described[name]
			err = cmp.Or(r.Context().Err(), s.Group.Err)
		}
		switch actual := kindOf(s.Group.Type); {
		case errors.Is(err, kerr.GroupIDNotFound):
			return web.NotFound("The %s does not exist.", s)
		case err != nil:
			return web.Wrap("describe "+s.String(), err)
		case actual == k:
			return page(r, s)
		case r.Method == http.MethodPost:
			return web.NotFound("The %s does not exist; a %s has that name.", s, actual.Noun)
		default:
			http.Redirect(r.Writer, r.Request, groupSubject{actual, s.Group}.Path(), http.StatusFound)
			return nil
		}
	}
}

// requireIdle returns an error if the group has members.
func (s groupSubject) requireIdle(action string) error {
	if !s.Group.Active() {
		return nil
	}
	return s.failure(action, kerr.NonEmptyGroup)
}

// failure explains why an action such as "delete" failed.
func (s groupSubject) failure(action string, err error) error {
	if !errors.Is(err, kerr.NonEmptyGroup) || admin.IsPartial(err) {
		return web.Wrap(action+" "+s.String(), err)
	}
	// A member may have joined since the group was described, so report at least one.
	count := int64(max(1, len(s.Group.Members)))
	return &web.Error{Status: http.StatusConflict,
		Message: fmt.Sprintf("Cannot %s %s while it has %s.", action, s,
			units.Plural(count, "active "+s.Kind.Member)),
		Hint: fmt.Sprintf("Stop all %[1]ss first. A crashed %[1]s is removed after its session "+
			"timeout, usually 45 s.", s.Kind.Member)}
}

// queues returns a queue client that uses the session's Kafka client. Do not use it for Redrive,
// which needs a new client with fresh metadata.
func queues(r *web.Request) *queue.Client { return queue.NewClient(r.Client()) }

type tab struct{ Suffix, Template, Text string }

// Tabs returns the subject's pages.
func (s groupSubject) Tabs() []tab {
	tabs := []tab{{"", "lag.html", s.Kind.LagName}, {"/members", "members.html", s.Kind.Members}}
	if s.Kind.Queue {
		tabs = append(tabs, tab{"/dead-letters", "dead_letters.html", "Dead letters"},
			tab{"/settings", "settings.html", "Settings"})
	}
	return append(tabs, tab{"/reset", "reset.html", "Reset offsets"})
}
