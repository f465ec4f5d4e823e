package queue

import (
	"context"

	"github.com/twmb/franz-go/pkg/kmsg"

	"odradek/core/kafka"
	"odradek/core/protocol/ancestry"
)

// ancestry returns the restores of a topic. A missing or denied topic has none.
func (c *Client) ancestry(ctx context.Context, topic string) (ancestry.Topic, error) {
	request := kmsg.NewPtrMetadataRequest()
	request.AllowAutoTopicCreation = false
	request.Topics = []kmsg.MetadataRequestTopic{{Topic: &topic}}
	ancestry.Request(request)
	var report ancestry.Report
	err := retry(ctx, func() error {
		response, err := request.RequestWith(ctx, c.kafka)
		if err == nil {
			report, err = ancestry.Read(response, []string{topic})
		}
		return err
	})
	if err != nil {
		return ancestry.Topic{}, wrap("describe topic "+topic, err)
	}
	return report.Topics[0], nil
}

// restoredProgress returns how much of a redrive's committed offset is valid, if it was committed
// with an earlier ID of a restored topic. Otherwise it returns 0.
func restoredProgress(topic ancestry.Topic, committed Location, metadata string) int64 {
	for _, a := range topic.Ancestors {
		if metadata == kafka.TopicID(a.ID).String() {
			end, _ := topic.Shared(a.ID, committed.Partition)
			return min(committed.Offset, end)
		}
	}
	return 0
}

// ancestries caches the ancestry of topics for one scan.
type ancestries struct {
	client *Client
	known  map[string]ancestry.Topic
}

func (a ancestries) of(ctx context.Context, name string) (ancestry.Topic, error) {
	if topic, found := a.known[name]; found {
		return topic, nil
	}
	topic, err := a.client.ancestry(ctx, name)
	if err == nil {
		a.known[name] = topic
	}
	return topic, err
}

// lostSource reports whether a restore has kept a dead letter but lost its job. Another job may
// then have that offset, with any timestamp.
func (a ancestries) lostSource(ctx context.Context, letter DeadLetter) (bool, error) {
	letters, err := a.of(ctx, letter.At.Topic)
	survived := restoresSince(letters, letter.At)
	if survived == 0 {
		return false, err
	}
	jobs, err := a.of(ctx, letter.Source.Topic)
	return restoresSince(jobs, letter.Source) < min(survived, len(jobs.Ancestors)), err
}

// restoresSince counts the restores of a topic since one of its records was written.
func restoresSince(topic ancestry.Topic, at Location) (count int) {
	for _, a := range topic.Ancestors {
		if end, _ := topic.Shared(a.ID, at.Partition); at.Offset < end {
			count++
		}
	}
	return count
}
