package gateway

import (
	"errors"
	"testing"

	"github.com/twmb/franz-go/pkg/kmsg"
)

// Broker N leads in epoch N, and its log ends at offset 10*N. Broker 1 is contacted first.
func TestConfirmEnd(t *testing.T) {
	const unreachable = 0
	for _, c := range []struct {
		name   string
		isrMin string
		epochs []int32 // the latest that each broker knows
		want   int64   // 0 for an error
	}{
		{"no failover", "1", []int32{1, 1, 1}, 10},
		{"only the successor knows", "1", []int32{1, 1, 3}, 30},
		{"a follower lags", "1", []int32{2, 2, 1}, 20},
		{"a possible successor is unreachable", "1", []int32{1, 1, unreachable}, 0},
		{"it cannot write alone", "2", []int32{1, 1, unreachable}, 10},
		{"its follower knows", "2", []int32{1, 3, unreachable}, 0},
		{"two can write", "2", []int32{1, unreachable, unreachable}, 0},
	} {
		send := func(to *kmsg.MetadataResponseBroker, request kmsg.Request) (kmsg.Response, error) {
			brokers := brokerList{{NodeID: 1}, {NodeID: 2}, {NodeID: 3}}
			if to == nil {
				to = &brokers[0]
			}
			epoch := c.epochs[to.NodeID-1]
			if epoch == unreachable {
				return nil, errors.New("timed out")
			}
			if request.Key() == kmsg.DescribeConfigs.Int16() {
				configs := []kmsg.DescribeConfigsResponseResourceConfig{
					{Name: "min.insync.replicas", Value: &c.isrMin}}
				return &kmsg.DescribeConfigsResponse{
					Resources: []kmsg.DescribeConfigsResponseResource{{Configs: configs}}}, nil
			}
			if request.Key() == kmsg.ListOffsets.Int16() {
				ends := []kmsg.ListOffsetsResponseTopicPartition{{Offset: 10 * int64(to.NodeID)}}
				return &kmsg.ListOffsetsResponse{
					Topics: []kmsg.ListOffsetsResponseTopic{{Partitions: ends}}}, nil
			}
			partitions := []kmsg.MetadataResponseTopicPartition{
				{Leader: epoch, LeaderEpoch: epoch, Replicas: []int32{1, 2, 3}}}
			return &kmsg.MetadataResponse{Brokers: brokers,
				Topics: []kmsg.MetadataResponseTopic{{Partitions: partitions}}}, nil
		}
		end, err := ConfirmEnd(TopicPartition{Topic: "t"}, send)
		if end.Offset != c.want || Retriable(err) != (c.want == 0) {
			t.Errorf("%s: got %d, %v; want %d", c.name, end.Offset, err, c.want)
		}
	}
}

// The target of a sole replica's move can write alone, whatever min.insync.replicas is.
func TestTargetOfAMoveMayNotBeSilent(t *testing.T) {
	send := func(*kmsg.MetadataResponseBroker, kmsg.Request) (kmsg.Response, error) {
		configs := []kmsg.DescribeConfigsResponseResourceConfig{
			{Name: "min.insync.replicas", Value: new("2")}}
		return &kmsg.DescribeConfigsResponse{
			Resources: []kmsg.DescribeConfigsResponseResource{{Configs: configs}}}, nil
	}
	for want, isr := range map[bool][]int32{false: {1}, true: {1, 2}} {
		v := leaderView{MetadataResponseTopicPartition: kmsg.MetadataResponseTopicPartition{
			Leader: 1, Replicas: []int32{2, 1}, ISR: isr}}
		if got := v.overlapsEveryWrite(TopicPartition{Topic: "t"}, []int32{1}, send); got != want {
			t.Errorf("with the ISR %v: got %t, want %t", isr, got, want)
		}
	}
}
