package franz

import (
	"context"

	"github.com/twmb/franz-go/pkg/kgo"

	"odradek/client/gateway"
)

// member has its own client, so that no other request delays a heartbeat.
type member struct {
	gateway.Member
	client *kgo.Client
}

// NewMember implements gateway.Gateway.
func (g *Gateway) NewMember(config gateway.MemberConfig) (gateway.Member, error) {
	client, err := g.newClient()
	if err != nil {
		return nil, err
	}
	stoppable := transport{g.ctx, client}
	lasting := transport{context.Background(), client}
	return member{g.Client.NewMember(config, stoppable, lasting, g.logger), client}, nil
}

func (m member) Leave() {
	m.Member.Leave()
	m.client.Close()
}
