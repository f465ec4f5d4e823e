package controller

import (
	"github.com/twmb/franz-go/pkg/kmsg"

	"odradek/core/kafka"
	"odradek/core/metadata/record"
)

// Decision is the controller's handler for one API. It needs only the request and its caller, so
// any node can forward the request to the active controller in an Envelope.
type Decision struct {
	// Key is the API key.
	Key int16
	// Decide returns the records to append and the response to send once they are committed.
	Decide func(v View, caller *kafka.Caller, request kmsg.Request) ([]record.Record, kmsg.Response)
	// Fail replaces every success in a response with code. It is called if the records could not be
	// written. Existing errors are kept.
	Fail func(response kmsg.Response, code kafka.ErrorCode)
}

// Decisions lists the APIs that the controller handles. AllocateProducerIds and
// AssignReplicasToDirs come from brokers, the others from clients.
func Decisions() []Decision {
	createACLs, deleteACLs := aclDecisions()
	return append(credentialDecisions(), []Decision{createACLs, deleteACLs,
		newDecision(CreateTopics, failCreations),
		newDecision(DeleteTopics, func(r *kmsg.DeleteTopicsResponse, each func(*int16)) {
			for i := range r.Topics {
				each(&r.Topics[i].ErrorCode)
			}
		}),
		newDecision(CreatePartitions, func(r *kmsg.CreatePartitionsResponse, each func(*int16)) {
			for i := range r.Topics {
				each(&r.Topics[i].ErrorCode)
			}
		}),
		newDecision(AlterConfigs, func(r *kmsg.AlterConfigsResponse, each func(*int16)) {
			for i := range r.Resources {
				each(&r.Resources[i].ErrorCode)
			}
		}),
		newDecision(IncrementalAlterConfigs,
			func(r *kmsg.IncrementalAlterConfigsResponse, each func(*int16)) {
				for i := range r.Resources {
					each(&r.Resources[i].ErrorCode)
				}
			}),
		newDecision(ElectLeaders, electionCodes),
		newDecision(AlterPartitionReassignments, reassignmentCodes),
		newDecision(AlterClientQuotas, func(r *kmsg.AlterClientQuotasResponse, each func(*int16)) {
			for i := range r.Entries {
				each(&r.Entries[i].ErrorCode)
			}
		}),
		newDecision(UpdateFeatures, func(r *kmsg.UpdateFeaturesResponse, each func(*int16)) {
			each(&r.ErrorCode)
			for i := range r.Results {
				each(&r.Results[i].ErrorCode)
			}
		}),
		newDecision(UnregisterBroker, func(r *kmsg.UnregisterBrokerResponse, each func(*int16)) {
			each(&r.ErrorCode)
		}),
		newDecision(unregisterController, func(r *kmsg.UnregisterControllerResponse, each func(*int16)) {
			each(&r.ErrorCode)
		}),
		newDecision(AllocateProducerIDs, func(r *kmsg.AllocateProducerIDsResponse, each func(*int16)) {
			each(&r.ErrorCode)
		}),
		newDecision(assignReplicasToDirs, assignmentCodes),
	}...)
}

// failCreations also removes the ID, size and settings, which a failed topic does not have.
func failCreations(r *kmsg.CreateTopicsResponse, each func(*int16)) {
	for i, old := range r.Topics {
		r.Topics[i] = kmsg.CreateTopicsResponseTopic{Topic: old.Topic, ErrorCode: old.ErrorCode,
			ErrorMessage: old.ErrorMessage, NumPartitions: -1, ReplicationFactor: -1,
			Configs: []kmsg.CreateTopicsResponseTopicConfig{}}
		each(&r.Topics[i].ErrorCode)
	}
}

func electionCodes(r *kmsg.ElectLeadersResponse, each func(*int16)) {
	each(&r.ErrorCode)
	for _, topic := range r.Topics {
		for i := range topic.Partitions {
			each(&topic.Partitions[i].ErrorCode)
		}
	}
}

func reassignmentCodes(r *kmsg.AlterPartitionAssignmentsResponse, each func(*int16)) {
	each(&r.ErrorCode)
	for _, topic := range r.Topics {
		for i := range topic.Partitions {
			each(&topic.Partitions[i].ErrorCode)
		}
	}
}

func assignmentCodes(r *kmsg.AssignReplicasToDirsResponse, each func(*int16)) {
	each(&r.ErrorCode)
	for _, dir := range r.Directories {
		for _, topic := range dir.Topics {
			for i := range topic.Partitions {
				each(&topic.Partitions[i].ErrorCode)
			}
		}
	}
}

func credentialDecisions() []Decision {
	return []Decision{
		newDecision(AlterCredentials, func(r *kmsg.AlterUserSCRAMCredentialsResponse, each func(*int16)) {
			for i := range r.Results {
				each(&r.Results[i].ErrorCode)
			}
		}),
		newDecision(CreateToken, func(r *kmsg.CreateDelegationTokenResponse, each func(*int16)) {
			each(&r.ErrorCode)
		}),
		newDecision(RenewToken, func(r *kmsg.RenewDelegationTokenResponse, each func(*int16)) {
			each(&r.ErrorCode)
		}),
		newDecision(ExpireToken, func(r *kmsg.ExpireDelegationTokenResponse, each func(*int16)) {
			each(&r.ErrorCode)
		}),
	}
}

// newDecision wraps a handler for requests of type Q. The codes function must pass a pointer to
// every error code in a response to its callback, so that Fail can overwrite them.
func newDecision[Q kmsg.Request, R kmsg.Response](
	decide func(View, *kafka.Caller, Q) ([]record.Record, R),
	codes func(response R, each func(code *int16))) Decision {
	var request Q // Key works on a nil request
	return Decision{
		Key: request.Key(),
		Decide: func(v View, caller *kafka.Caller, q kmsg.Request) ([]record.Record, kmsg.Response) {
			return decide(v, caller, q.(Q))
		},
		Fail: func(response kmsg.Response, code kafka.ErrorCode) {
			codes(response.(R), func(present *int16) {
				if *present == int16(kafka.None) {
					*present = int16(code)
				}
			})
		},
	}
}
