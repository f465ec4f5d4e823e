package kraft

import (
	"encoding/json"

	"github.com/twmb/franz-go/pkg/kmsg"

	"odradek/core/kafka"
	"odradek/core/protocol/wiretag"
)

// address is a controller listener in wiretag.Controllers.
type address struct {
	Host string
	Port uint16
}

// withControllers adds wiretag.Controllers to the quorum leader's response, if it is requested.
// Only dedicated controllers are registered as such, so a broker with that role must list itself.
func (m *Manager) withControllers(q *kmsg.DescribeQuorumRequest,
	response kmsg.Response) kmsg.Response {
	partition := describedMetadataLog(response)
	if _, wanted := wiretag.Read(&q.UnknownTags, wiretag.Controllers); !wanted || partition == nil {
		return response
	}
	addresses := map[kafka.BrokerID]address{}
	for c := range m.Image.Controllers() {
		b := m.Image.Broker(c.ControllerID) // the node may have changed its roles
		if len(c.Endpoints) > 0 && (b == nil || !b.Active()) {
			addresses[c.ControllerID] = address{c.Endpoints[0].Host, c.Endpoints[0].Port}
		}
	}
	if own := m.Node.Cluster; own.Roles.Controller {
		addresses[m.Node.NodeID] = address{own.Controllers.AdvertisedHost, own.Controllers.AdvertisedPort}
	}
	encoded, _ := json.Marshal(addresses) // cannot fail for this type
	partition.UnknownTags.Set(wiretag.Controllers, encoded)
	return response
}
