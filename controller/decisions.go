package controller

import (
	"github.com/twmb/franz-go/pkg/kmsg"

	"odradek/core/kafka"
	"odradek/core/metadata/record"
)

// Decision is how requests of one API are decided. A request and its caller are all
// that there is to know of it, so that any node can forward them to the one that
// decides (Kafka's Envelope).
type Decision struct {
	// Key is the API's.
	Key int16
	// Decide returns the records to be written and the answer to be given once they
	// are committed.
	Decide func(v View, caller *kafka.Caller, request kmsg.Request) ([]record.Record, kmsg.Response)
	// Fail puts an error where an answer speaks of success: the records could not be
	// written. What was refused before keeps its own error.
	Fail func(response kmsg.Response, code kafka.ErrorCode)
}

// Decisions lists the APIs whose requests the controller decides. AllocateProducerIds and
// AssignReplicasToDirs come from brokers, the others from clients.
func Decisions() []Decision {
	createACLs, deleteACLs := aclDecisions()
	return append(credentialDecisions(), []Decision{createACLs, deleteACLs,
		decides(CreateTopics, func(r *kmsg.CreateTopicsResponse, each func(*int16)) {
			for i := range r.Topics {
				each(&r.Topics[i].ErrorCode)
			}
		}),
		decides(DeleteTopics, func(r *kmsg.DeleteTopicsResponse, each func(*int16)) {
			for i := range r.Topics {
				each(&r.Topics[i].ErrorCode)
			}
		}),
		decides(CreatePartitions, func(r *kmsg.CreatePartitionsResponse, each func(*int16)) {
			for i := range r.Topics {
				each(&r.Topics[i].ErrorCode)
			}
		}),
		decides(AlterConfigs, func(r *kmsg.AlterConfigsResponse, each func(*int16)) {
			for i := range r.Resources {
				each(&r.Resources[i].ErrorCode)
			}
		}),
		decides(IncrementalAlterConfigs,
			func(r *kmsg.IncrementalAlterConfigsResponse, each func(*int16)) {
				for i := range r.Resources {
					each(&r.Resources[i].ErrorCode)
				}
			}),
		decides(ElectLeaders, electionCodes),
		decides(AlterPartitionReassignments, reassignmentCodes),
		decides(AlterClientQuotas, func(r *kmsg.AlterClientQuotasResponse, each func(*int16)) {
			for i := range r.Entries {
				each(&r.Entries[i].ErrorCode)
			}
		}),
		decides(UpdateFeatures, func(r *kmsg.UpdateFeaturesResponse, each func(*int16)) {
			each(&r.ErrorCode)
			for i := range r.Results {
				each(&r.Results[i].ErrorCode)
			}
		}),
		decides(UnregisterBroker, func(r *kmsg.UnregisterBrokerResponse, each func(*int16)) {
			each(&r.ErrorCode)
		}),
		decides(AllocateProducerIDs, func(r *kmsg.AllocateProducerIDsResponse, each func(*int16)) {
			each(&r.ErrorCode)
		}),
		decides(assignReplicasToDirs, assignmentCodes),
	}...)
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
		decides(AlterCredentials, func(r *kmsg.AlterUserSCRAMCredentialsResponse, each func(*int16)) {
			for i := range r.Results {
				each(&r.Results[i].ErrorCode)
			}
		}),
		decides(CreateToken, func(r *kmsg.CreateDelegationTokenResponse, each func(*int16)) {
			each(&r.ErrorCode)
		}),
		decides(RenewToken, func(r *kmsg.RenewDelegationTokenResponse, each func(*int16)) {
			each(&r.ErrorCode)
		}),
		decides(ExpireToken, func(r *kmsg.ExpireDelegationTokenResponse, each func(*int16)) {
			each(&r.ErrorCode)
		}),
	}
}

// decides makes the row of a function that decides requests of type Q. codes calls each
// with every error code of an answer.
func decides[Q kmsg.Request, R kmsg.Response](
	decide func(View, *kafka.Caller, Q) ([]record.Record, R),
	codes func(response R, each func(code *int16))) Decision {
	var request Q // its Key needs no value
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
