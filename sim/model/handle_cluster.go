package model

import "github.com/twmb/franz-go/pkg/kmsg"

// handleCluster dispatches cluster-wide requests, such as those for features, ACLs, quotas and
// membership. It assumes that a request whose response was lost changed nothing.
func (k *Kafka) handleCluster(x *Exchange) kmsg.Response {
	if x.Seen == nil {
		return nil // without a response there is nothing to check or learn
	}
	switch q := x.Request.(type) {
	case *kmsg.ApiVersionsRequest:
		return k.apiVersions(x, q)
	case *kmsg.UpdateFeaturesRequest:
		return k.updateFeatures(q)
	case *kmsg.UnregisterBrokerRequest:
		return k.unregisterBroker(q)
	case *kmsg.UnregisterControllerRequest:
		return k.unregisterController(q)
	case *kmsg.AddRaftVoterRequest:
		return k.addRaftVoter(x, q)
	case *kmsg.RemoveRaftVoterRequest:
		return k.removeRaftVoter(x, q)
	case *kmsg.DescribeACLsRequest:
		return k.describeACLs()
	case *kmsg.CreateACLsRequest:
		return k.createACLs(q)
	case *kmsg.DeleteACLsRequest:
		return k.deleteACLs(q)
	case *kmsg.CreateDelegationTokenRequest:
		return k.createDelegationToken(q)
	case *kmsg.RenewDelegationTokenRequest:
		return k.renewDelegationToken()
	case *kmsg.ExpireDelegationTokenRequest:
		return k.expireDelegationToken()
	case *kmsg.DescribeDelegationTokenRequest:
		return k.describeDelegationToken()
	case *kmsg.DescribeClientQuotasRequest:
		return k.describeClientQuotas(q)
	case *kmsg.AlterClientQuotasRequest:
		return k.alterClientQuotas(q)
	case *kmsg.DescribeUserSCRAMCredentialsRequest:
		return k.describeUserSCRAMCredentials(x, q)
	case *kmsg.WriteTxnMarkersRequest:
		return k.writeTxnMarkers(x, q)
	}
	return nil
}
