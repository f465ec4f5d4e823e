package scenario

import (
	"errors"
	"math"
	"regexp"
	"slices"
	"strings"
	"sync"
	"time"

	"github.com/twmb/franz-go/pkg/kmsg"
)

// The kinds of messages that are not the name of an API.
const (
	AnyMessage = "any"
	// RaftMessage stands for RaftFetch and the other APIs of the controller quorum.
	RaftMessage = "raft"
	// RaftFetch is a Fetch of the metadata log. The kind "fetch" excludes it.
	RaftFetch = "raft-fetch"
)

// MessageKind returns the kind for an API key, such as begin-quorum-epoch.
func MessageKind(key int16) string { return apiKinds()[key] }

var apiKinds = sync.OnceValue(func() []string {
	boundary := regexp.MustCompile(`([a-z])([A-Z])`)
	kinds := make([]string, kmsg.MaxKey+1)
	for key := range kinds {
		kinds[key] = strings.ToLower(boundary.ReplaceAllString(kmsg.NameForKey(int16(key)), "$1-$2"))
	}
	return kinds
})

// parseMessageKind also accepts Kafka's spelling, such as AlterPartition.
func parseMessageKind(text string, _ *Scope) (string, error) {
	kinds := append([]string{AnyMessage, RaftMessage, RaftFetch}, apiKinds()...)
	for _, kind := range kinds {
		if strings.EqualFold(strings.ReplaceAll(kind, "-", ""), strings.ReplaceAll(text, "-", "")) {
			return kind, nil
		}
	}
	if closest(text, kinds) == "" {
		kinds = []string{AnyMessage, RaftMessage, RaftFetch, "or an API such as produce, fetch or vote"}
	}
	return "", Unknown("kind of message", text, kinds)
}

func messageStatements() []*Form {
	count := Field{Name: "count", Type: Integer(1, 10_000), Summary: "the number of messages"}
	period := Field{Name: "for", Type: Duration(time.Microsecond, TimeMax),
		Summary: "end the rule after this time"}
	id := Field{Name: "id", Type: Integer(1, math.MaxInt32),
		Summary: "only the message with this number in show messages"}
	return []*Form{
		withFilter(&Form{
			Name: "hold", Example: "hold fetch from=broker-3", Options: []Field{id, count, period},
			Summary: "Stops matching messages just before they arrive, and with them all later messages " +
				"on the same connection. For an API, it matches requests unless you add response.",
			Check: checkRule,
		}),
		withFilter(&Form{
			Name: "drop", Example: "drop produce response to=alice",
			Summary: "Loses the next matching message, held ones first, or with for= all of them. " +
				"TCP cannot skip data, so the connection is lost too. It matches as hold does.",
			Options: []Field{id, count, period, {Name: "silent", Type: Boolean, Default: "false",
				Summary: "do not reset the connection, so that its ends notice only through a timeout"}},
			Check: checkRule,
		}),
		withFilter(&Form{
			Name: "release", Example: "release",
			Summary: "Ends the hold and drop rules that it covers, or all. Their held messages continue.",
		}),
		withFilter(&Form{
			Name: "step", Example: "step fetch", Options: []Field{id, count, within},
			Summary: "Delivers the oldest matching message that is held or, if there is none, runs until " +
				"the next one arrives. The story shows it. Rules stay in force.",
		}),
		withFilter(&Form{
			Name: "watch", Example: "watch vote", Options: []Field{count, period},
			Summary: "Adds matching messages to the story as they arrive.",
			Check:   checkRule,
		}),
	}
}

// withFilter adds the fields that select messages.
func withFilter(form *Form) *Form {
	form.Args = []Field{
		{Name: "kind", Type: Type{"KIND", parseMessageKind}, Optional: true, Default: AnyMessage},
		{Name: "direction", Type: OneOf("request", "response"), Optional: true},
	}
	form.Options = slices.Concat([]Field{
		{Name: "from", Type: targetType(anyMachine), Repeated: true, Summary: "the message's sender"},
		{Name: "to", Type: targetType(anyMachine), Repeated: true, Summary: "the message's receiver"},
	}, form.Options)
	return form
}

func checkRule(s *Statement, _ *Scope) error {
	if !slices.ContainsFunc([]string{"kind", "from", "to", "id"}, s.Has) {
		return errors.New("name a kind of message, such as fetch, vote or any")
	}
	return nil
}
