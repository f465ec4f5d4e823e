package authorize

import "github.com/twmb/franz-go/pkg/kmsg"

// The share coordinator APIs have no top-level error, so a denial is reported for each partition.

func denyInitializeState(q *kmsg.InitializeShareGroupStateRequest) kmsg.Response {
	r := kmsg.NewPtrInitializeShareGroupStateResponse()
	denied := kmsg.NewInitializeShareGroupStateResponseTopicPartition()
	denied.ErrorCode, denied.ErrorMessage = clusterDenied, errorMessage(clusterDenied)
	for _, t := range q.Topics {
		topic := kmsg.InitializeShareGroupStateResponseTopic{TopicID: t.TopicID}
		for _, p := range t.Partitions {
			denied.Partition = p.Partition
			topic.Partitions = append(topic.Partitions, denied)
		}
		r.Topics = append(r.Topics, topic)
	}
	return r
}

func denyReadState(q *kmsg.ReadShareGroupStateRequest) kmsg.Response {
	r := kmsg.NewPtrReadShareGroupStateResponse()
	denied := kmsg.NewReadShareGroupStateResponseTopicPartition()
	denied.ErrorCode, denied.ErrorMessage = clusterDenied, errorMessage(clusterDenied)
	for _, t := range q.Topics {
		topic := kmsg.ReadShareGroupStateResponseTopic{TopicID: t.TopicID}
		for _, p := range t.Partitions {
			denied.Partition = p.Partition
			topic.Partitions = append(topic.Partitions, denied)
		}
		r.Topics = append(r.Topics, topic)
	}
	return r
}

func denyWriteState(q *kmsg.WriteShareGroupStateRequest) kmsg.Response {
	r := kmsg.NewPtrWriteShareGroupStateResponse()
	denied := kmsg.NewWriteShareGroupStateResponseTopicPartition()
	denied.ErrorCode, denied.ErrorMessage = clusterDenied, errorMessage(clusterDenied)
	for _, t := range q.Topics {
		topic := kmsg.WriteShareGroupStateResponseTopic{TopicID: t.TopicID}
		for _, p := range t.Partitions {
			denied.Partition = p.Partition
			topic.Partitions = append(topic.Partitions, denied)
		}
		r.Topics = append(r.Topics, topic)
	}
	return r
}

func denyDeleteState(q *kmsg.DeleteShareGroupStateRequest) kmsg.Response {
	r := kmsg.NewPtrDeleteShareGroupStateResponse()
	denied := kmsg.NewDeleteShareGroupStateResponseTopicPartition()
	denied.ErrorCode, denied.ErrorMessage = clusterDenied, errorMessage(clusterDenied)
	for _, t := range q.Topics {
		topic := kmsg.DeleteShareGroupStateResponseTopic{TopicID: t.TopicID}
		for _, p := range t.Partitions {
			denied.Partition = p.Partition
			topic.Partitions = append(topic.Partitions, denied)
		}
		r.Topics = append(r.Topics, topic)
	}
	return r
}

func denyReadStateSummary(q *kmsg.ReadShareGroupStateSummaryRequest) kmsg.Response {
	r := kmsg.NewPtrReadShareGroupStateSummaryResponse()
	denied := kmsg.NewReadShareGroupStateSummaryResponseTopicPartition()
	denied.ErrorCode, denied.ErrorMessage = clusterDenied, errorMessage(clusterDenied)
	for _, t := range q.Topics {
		topic := kmsg.ReadShareGroupStateSummaryResponseTopic{TopicID: t.TopicID}
		for _, p := range t.Partitions {
			denied.Partition = p.Partition
			topic.Partitions = append(topic.Partitions, denied)
		}
		r.Topics = append(r.Topics, topic)
	}
	return r
}
