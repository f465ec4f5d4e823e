package model

import "github.com/twmb/franz-go/pkg/kmsg"

// answerCluster answers what is about all of a cluster: what it can do, who may do what and how
// much of it, who belongs to it. A request whose answer is lost must have changed nothing.
func (k *Kafka) answerCluster(x *Exchange) kmsg.Response {
	if x.Seen == nil {
		return nil // and nobody learns anything
	}
	switch q := x.Request.(type) {
	case *kmsg.ApiVersionsRequest:
		return k.apiVersions(x, q)
	case *kmsg.UpdateFeaturesRequest:
		return k.updateFeatures(q)
	case *kmsg.UnregisterBrokerRequest:
		return k.unregisterBroker(q)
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
