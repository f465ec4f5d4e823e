package selection

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"time"

	"github.com/twmb/franz-go/pkg/kadm"
	"github.com/twmb/franz-go/pkg/kerr"

	"odradek/client/admin"
	"odradek/cmd/internal/cli"
	"odradek/cmd/odradek/internal/clierr"
)

// firstAttemptTimeout is the time after which a metadata request is sent to another broker.
const firstAttemptTimeout = 2 * time.Second

// Expand checks that the selected topics and partitions exist, and lists every partition
// explicitly.
func Expand(
	ctx context.Context, adm *kadm.Client, selections []admin.TopicPartitions,
) ([]admin.TopicPartitions, error) {
	if len(selections) == 0 {
		return nil, nil
	}
	var names []string
	for _, s := range selections {
		names = append(names, s.Topic)
	}
	_, details, err := Topics(ctx, adm, names...)
	if err != nil {
		return nil, err
	}
	byName := map[string]kadm.TopicDetail{}
	for _, d := range details {
		byName[d.Topic] = d
	}
	var out []admin.TopicPartitions
	for _, s := range selections {
		numbers, err := Partitions(byName[s.Topic], s.Partitions)
		if err != nil {
			return nil, err
		}
		out = append(out, admin.TopicPartitions{Topic: s.Topic, Partitions: numbers})
	}
	return out, nil
}

// Topics fetches the metadata of topics that must exist. With no names it
// fetches all topics.
func Topics(
	ctx context.Context, adm *kadm.Client, names ...string,
) (kadm.Metadata, []kadm.TopicDetail, error) {
	// Retry once if the first attempt times out. The client rotates through the brokers, so the retry
	// avoids a broker that hangs.
	brief, cancel := context.WithTimeout(ctx, firstAttemptTimeout)
	defer cancel()
	metadata, err := adm.Metadata(brief, names...)
	if err != nil && brief.Err() != nil {
		metadata, err = adm.Metadata(ctx, names...)
	}
	if err != nil {
		return metadata, nil, clierr.Wrap("fetch topic metadata", err)
	}
	details := metadata.Topics.Sorted()
	for _, d := range details {
		if errors.Is(d.Err, kerr.UnknownTopicOrPartition) {
			return metadata, nil, UnknownTopic(ctx, adm, d.Topic,
				fmt.Sprintf("create it with `odradek topics create %s`", d.Topic))
		}
		if d.Err != nil && len(names) > 0 {
			return metadata, nil, clierr.Wrap("topic "+d.Topic, d.Err)
		}
	}
	return metadata, details, nil
}

// ErrUnknownTopic is the cause of the errors that UnknownTopic returns.
var ErrUnknownTopic = errors.New("topic does not exist")

// UnknownTopic returns the error for a missing topic. Its hint suggests a similar topic name, if
// there is one, and then gives remedy.
func UnknownTopic(ctx context.Context, adm *kadm.Client, name, remedy string) error {
	f := &cli.Error{
		Message: fmt.Sprintf("topic %q does not exist", name),
		Hint:    remedy,
		Cause:   ErrUnknownTopic,
	}
	if best := SimilarTopic(ctx, adm, name); best != "" {
		f.Hint = fmt.Sprintf("did you mean %s? Otherwise %s", best, f.Hint)
	}
	return f
}

// SimilarTopic returns another topic whose name the user may have meant, or "".
func SimilarTopic(ctx context.Context, adm *kadm.Client, name string) string {
	all, _ := adm.ListTopics(ctx) // the suggestion is optional
	delete(all, name)
	return cli.Suggest(name, all.Names())
}

// Partitions returns the wanted partitions after checking that they exist. If wanted is empty, it
// returns all partitions.
func Partitions(detail kadm.TopicDetail, wanted []int32) ([]int32, error) {
	all := detail.Partitions.Numbers()
	if len(wanted) == 0 {
		return all, nil
	}
	for _, p := range wanted {
		if !slices.Contains(all, p) {
			return nil, &cli.Error{
				Message: fmt.Sprintf("topic %s has no partition %d", detail.Topic, p),
				Hint:    fmt.Sprintf("valid partitions are 0 to %d", len(all)-1),
			}
		}
	}
	slices.Sort(wanted)
	return slices.Compact(wanted), nil
}
