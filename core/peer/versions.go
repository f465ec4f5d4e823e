package peer

import (
	"errors"
	"fmt"
	"time"

	"github.com/twmb/franz-go/pkg/kmsg"

	"odradek/core/kafka"
	"odradek/core/metadata/record"
	"odradek/core/protocol/wiretag"
	"odradek/core/task"
	"odradek/core/wire"
)

const (
	// SoftwareName is the client software name in a node's ApiVersions requests.
	SoftwareName = "odradek"
	// SoftwareTag is an empty tagged field that an Odradek node adds to its ApiVersions response if
	// the request has SoftwareName. It identifies the responder as Odradek.
	SoftwareTag = wiretag.Software
)

// Software is the implementation that a peer runs.
type Software int

const (
	// Unknown means that the peer has never been connected.
	Unknown Software = iota
	// Kafka is Apache Kafka, which has none of Odradek's protocol extensions.
	Kafka
	// Legacy is Odradek 0.2 or earlier, which lacks SoftwareTag; see Peer.IsOutdated.
	Legacy
	// Odradek is Odradek 0.3 or later.
	Odradek
)

// ErrUnsupported is wrapped by the error of a request that was not sent, because the peer supports
// no version that can express it.
var ErrUnsupported = errors.New("the peer does not support the request")

// Software returns the peer's implementation as of the last connection; see Connect.
func (p *Peer) Software() Software { return p.software }

// MaxVersion returns the highest version of an API that the peer supported when it was last
// connected, or -1.
func (p *Peer) MaxVersion(key int16) int16 {
	for i := range p.apis {
		if p.apis[i].ApiKey == key {
			return p.apis[i].MaxVersion
		}
	}
	return -1
}

// Features returns the feature levels that the peer supported when it was last connected.
func (p *Peer) Features() (features []record.Feature) {
	for _, f := range p.features {
		features = append(features, record.Feature{Name: f.Name, Min: f.MinVersion, Max: f.MaxVersion})
	}
	return features
}

// VersionFor returns the highest version, up to q's own, in which the peer accepts q.
func (p *Peer) VersionFor(q kmsg.Request) (int16, error) {
	version := min(q.GetVersion(), p.MaxVersion(q.Key()))
	if needed := min(q.GetVersion(), lowestVersion(q)); version < needed {
		return 0, fmt.Errorf("%w: %s v%d at %s", ErrUnsupported, kmsg.NameForKey(q.Key()), needed,
			p.address)
	}
	return version, nil
}

// lowestVersion returns the version below which encoding would change the meaning of a request.
func lowestVersion(request kmsg.Request) int16 {
	switch q := request.(type) {
	case *kmsg.VoteRequest:
		if len(q.Topics) > 0 && len(q.Topics[0].Partitions) > 0 && q.Topics[0].Partitions[0].PreVote {
			return 2 // older versions would turn a pre-vote into a real vote
		}
	case *kmsg.AlterPartitionAssignmentsRequest:
		if !q.AllowReplicationFactorChange {
			return 1
		}
	case *kmsg.ProduceRequest:
		return 13 // the first version with topic IDs
	case *kmsg.FetchRequest:
		return 15 // the first version with ReplicaState
	case *kmsg.AlterPartitionRequest:
		return 3 // the first version with NewEpochISR
	case *kmsg.AddPartitionsToTxnRequest:
		return 4 // the first version with Transactions
	case *kmsg.UpdateFeaturesRequest:
		return 1 // the first version with ValidateOnly
	}
	return 0
}

// negotiate sends ApiVersions, and closes the connection if that fails. With identify set, the peer
// also confirms that it is the expected node.
func (p *Peer) negotiate(t *task.Task, c *connection, identify bool, timeout time.Duration) error {
	done := false
	defer func() { // deferred so that it also runs if the task is cancelled
		if !done {
			c.close()
		}
	}()
	q := kmsg.NewPtrApiVersionsRequest()
	q.Version, q.ClientSoftwareName, q.ClientSoftwareVersion = identityVersion, SoftwareName, "peer"
	if identify {
		q.ClusterID, q.NodeID = &p.clusterID, int32(p.id)
	}
	for {
		response, err := c.roundTrip(t, q, timeout)
		if err != nil {
			return err
		}
		r := response.(*kmsg.ApiVersionsResponse)
		switch code := kafka.ErrorCode(r.ErrorCode); {
		case code == kafka.None:
			p.apis, p.features = r.ApiKeys, r.SupportedFeatures
			if p.software, done = p.softwareOf(r), true; p.software == Kafka {
				// Kafka ignores the expected identity on SASL and controller listeners.
				c.expiresAt = t.Now().Plus(unverifiedLifetime)
			}
			return nil
		case code == kafka.ErrRebootstrapRequired:
			return p.wrongNode(t.Now(), c)
		case code == kafka.ErrUnsupportedVersion && q.Version > 0:
			q.Version--
			c.expiresAt = t.Now().Plus(unverifiedLifetime)
		default:
			return fmt.Errorf("negotiate API versions: %w", code)
		}
	}
}

// softwareOf identifies the peer's implementation from its ApiVersions response, whose APIs must
// already be in p.apis.
//
// A peer that supports identityVersion but sends no SoftwareTag is either Legacy or a recent Apache
// Kafka. It is Legacy if it supports Produce and either supports Envelope or lacks ShareFetch. No
// listener of a recent Kafka offers either combination of APIs.
func (p *Peer) softwareOf(r *kmsg.ApiVersionsResponse) Software {
	tagged := false
	r.UnknownTags.Each(func(tag uint32, _ []byte) { tagged = tagged || tag == SoftwareTag })
	has := func(key int16) bool { return p.MaxVersion(key) >= 0 }
	switch {
	case tagged:
		return Odradek
	case r.Version >= identityVersion && has(wire.KeyProduce) &&
		(has(wire.KeyEnvelope) || !has(wire.KeyShareFetch)):
		return Legacy
	}
	return Kafka
}
