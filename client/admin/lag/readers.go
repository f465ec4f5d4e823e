package lag

import (
	"cmp"
	"context"
	"slices"
	"time"

	"github.com/twmb/franz-go/pkg/kadm"
	"github.com/twmb/franz-go/pkg/kgo"
	"github.com/twmb/franz-go/pkg/kmsg"

	"odradek/client/admin"
)

const (
	// searchChunk is the number of groups whose offsets Readers holds at a time.
	searchChunk = 250
	// searchedMax and searchTimeout limit Readers.
	searchedMax   = 50_000
	searchTimeout = 5 * time.Second
	// probedPartitionsMax is the largest partition count for which withPossibleOffsets sends requests.
	// Each response lists every partition for every group.
	probedPartitionsMax = 100
)

// Readers returns the candidates that subscribe to a topic or have offsets in it. Kafka cannot list
// groups by topic, so Readers describes each candidate, starting with the active groups. unchecked
// counts the candidates that failed or exceeded the limits of the search, and err is the first
// failure.
func Readers(
	ctx context.Context, client *kgo.Client, topic kadm.TopicDetail, candidates []admin.ListedGroup,
) (readers []admin.ListedGroup, unchecked int, err error) {
	ctx, cancel := context.WithTimeout(ctx, searchTimeout)
	defer cancel()
	var active, empty []string
	for _, g := range candidates {
		if g.State == "Empty" && g.Type != "Share" {
			empty = append(empty, g.Name)
		} else {
			active = append(active, g.Name)
		}
	}
	empty = withPossibleOffsets(ctx, client, topic, empty)
	names, found := append(active, empty...), map[string]bool{}
	unchecked = len(names)
	for chunk := range slices.Chunk(names[:min(len(names), searchedMax)], searchChunk) {
		if ctx.Err() != nil {
			break
		}
		for _, g := range Describe(ctx, client, chunk...) {
			if err = cmp.Or(err, g.Err); g.Err == nil {
				unchecked--
				found[g.Name] = slices.Contains(Topics(g), topic.Topic)
			}
		}
	}
	readers = slices.DeleteFunc(slices.Clone(candidates),
		func(g admin.ListedGroup) bool { return !found[g.Name] })
	return readers, unchecked, err
}

// withPossibleOffsets returns groups without those that are known to have no committed offset in
// topic. Fetching their offsets is cheaper than describing them. A group whose offsets cannot be
// fetched is kept.
func withPossibleOffsets(
	ctx context.Context, client kmsg.Requestor, topic kadm.TopicDetail, groups []string,
) []string {
	if len(topic.Partitions) > probedPartitionsMax {
		return groups
	}
	ctx, cancel := context.WithTimeout(ctx, stepTimeout)
	defer cancel()
	possible := func(p kmsg.OffsetFetchResponseGroupTopicPartition) bool {
		return p.ErrorCode != 0 || p.Offset >= 0
	}
	unrelated, partitions := map[string]bool{}, topic.Partitions.Numbers()
	for chunk := range slices.Chunk(groups, searchChunk) {
		request := kmsg.NewPtrOffsetFetchRequest()
		for _, name := range chunk {
			g := kmsg.NewOffsetFetchRequestGroup()
			g.Group, g.Topics = name, []kmsg.OffsetFetchRequestGroupTopic{
				{Topic: topic.Topic, TopicID: topic.ID, Partitions: partitions}}
			request.Groups = append(request.Groups, g)
		}
		response, err := request.RequestWith(ctx, client)
		if err != nil {
			break
		}
		for _, g := range response.Groups {
			unrelated[g.Group] = g.ErrorCode == 0 && len(g.Topics) == 1 &&
				!slices.ContainsFunc(g.Topics[0].Partitions, possible)
		}
	}
	return slices.DeleteFunc(groups, func(name string) bool { return unrelated[name] })
}
