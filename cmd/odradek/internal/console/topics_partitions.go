package console

import (
	"cmp"
	"fmt"
	"slices"
	"strings"

	"github.com/twmb/franz-go/pkg/kadm"

	"odradek/client/admin"
	"odradek/client/admin/impact"
	"odradek/cmd/odradek/internal/console/web"
	"odradek/core/base/units"
	"odradek/core/kafka"
)

type topicPartition struct {
	kadm.PartitionDetail
	admin.LogExtent
	Adding          []int32
	UnderReplicated bool
}

var topicPartitionOrders = map[string]func(a, b topicPartition) int{
	"partition": func(a, b topicPartition) int { return cmp.Compare(a.Partition, b.Partition) },
	"leader":    func(a, b topicPartition) int { return cmp.Compare(a.Leader, b.Leader) },
	"isr":       func(a, b topicPartition) int { return len(a.ISR) - len(b.ISR) },
	"records":   func(a, b topicPartition) int { return cmp.Compare(a.Records(), b.Records()) },
	"size":      func(a, b topicPartition) int { return cmp.Compare(a.Bytes, b.Bytes) },
	"remote": func(a, b topicPartition) int {
		return cmp.Compare(a.RemoteBytes(), b.RemoteBytes())
	},
}

// Last returns the offset before the end, or the end if the log is empty.
func (p topicPartition) Last() int64 { return max(p.Start, p.End-1) }

// Displaced reports whether a replica other than the preferred one leads.
func (p topicPartition) Displaced() bool { return slices.Index(p.Replicas, p.Leader) > 0 }

type partitionsPage struct {
	*topicSummary
	TopicID kafka.TopicID
	Rows    web.List[topicPartition]
	Logs    extents
}

func showPartitions(r *topicRequest) error {
	broker, err := r.AnyBroker()
	if err != nil {
		return err
	}
	additions := admin.ReadAdditions(r.Context(), broker, r.topic)
	page := partitionsPage{topicSummary: summarizeTopic(r.topic, additions),
		TopicID: kafka.TopicID(r.topic.ID)}
	page.Logs = measureTopic(r.Request, r.Live(), page.topicSummary)
	var rows []topicPartition
	for _, p := range r.topic.Partitions.Sorted() {
		rows = append(rows, topicPartition{p, page.Logs.Of(r.name, p.Partition), additions.Of(p),
			additions.IsUnderReplicated(p)})
	}
	web.Sort(r.Request, rows, topicPartitionOrders)
	page.Rows = web.Paginate(r.Request, rows)
	return r.render("partitions.html", "Partitions", page)
}

func growForm(r *topicRequest) error {
	if err := r.checkMutable(); err != nil {
		return err
	}
	return r.render("grow.html", "Add partitions", len(r.topic.Partitions))
}

// grow adds partitions. The form has the new total, so that submitting it twice adds partitions
// only once.
func grow(r *topicRequest) error {
	if err := r.checkMutable(); err != nil {
		return err
	}
	current := int64(len(r.topic.Partitions))
	count, err := r.Int("partitions", 0, 1, partitionsMax)
	if count <= current {
		r.rejected = cmp.Or(err, web.Invalid("Enter a total above the current %d.", current))
		return growForm(r)
	}
	r.Audit().Change("partitions", current, count)
	effects, err := web.Review(impact.OfGrowth(r.Context(), r.Client(), r.topic, int(count)))
	if err != nil {
		return err
	}
	added := units.Plural(count-current, "partition")
	err = r.confirm(web.Confirmation{Title: fmt.Sprintf("Add %s to %s?", added, r.name),
		Text:   strings.Join(effects, " "),
		Button: "Add " + added, Cancel: r.path("partitions")})
	if err != nil {
		return err
	}
	results, err := r.Admin().UpdatePartitions(r.Context(), int(count), r.name)
	result, missing := results.On(r.name, nil)
	r.rejected = failedChange("add partitions", cmp.Or(err, missing, result.Err), result.ErrMessage)
	if r.rejected != nil {
		return growForm(r)
	}
	awaitTopic(r.Request, r.name,
		func(t kadm.TopicDetail) bool { return len(t.Partitions) >= int(count) })
	return r.Done(r.path("partitions"), "Added %s.", added)
}

func electPreferred(r *topicRequest) error {
	const how = kadm.ElectPreferredReplica
	elections, err := admin.PlanElections(r.Context(), r.broker, how,
		admin.Assignment{{Topic: r.name}})
	if err != nil {
		return err
	}
	if err := admin.ElectLeaders(r.Context(), r.Admin(), how, elections); err != nil {
		return admin.PartialIf(
			slices.ContainsFunc(elections, func(e admin.Election) bool { return e.Elected }), err)
	}
	var elected, failed int64
	for _, e := range elections {
		if e.Elected {
			elected++
			r.Audit().Change("leader of "+e.String(), e.Leader, e.Replicas[0])
		} else if e.Err != nil {
			failed++
			err = web.Wrap(fmt.Sprintf("elect the leader of partition %d", e.Partition), e.Err)
		}
	}
	if elected == 0 && err != nil {
		return err
	} else if elected == 0 {
		r.Audit().Unchanged = true
		return r.Done(r.path("partitions"), "All partitions already have their preferred leader.")
	}
	awaitTopic(r.Request, r.name,
		func(t kadm.TopicDetail) bool { return summarizeTopic(t, nil).Electable == 0 })
	message := "Elected the preferred leader of " + units.Plural(elected, "partition") + "."
	if err != nil {
		r.Audit().Partial = true
		message += " " + units.Plural(failed, "election") + " failed. " + web.Explain(err).Message
	}
	return r.Done(r.path("partitions"), "%s", message)
}
