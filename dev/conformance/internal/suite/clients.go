package suite

import (
	"context"
	"net"
	"slices"
	"time"

	"github.com/twmb/franz-go/pkg/kmsg"

	"odradek/dev/conformance/internal/clients"
	"odradek/dev/conformance/internal/tools"
)

// ResponseTimeout is how long a client may wait for a response while other clients misbehave. A
// healthy broker responds in milliseconds, but the misbehaving clients also load the machine.
const ResponseTimeout = 10 * time.Second

// FindClients sets Clients, Kcat, Java and ConsumerProtocol. It installs missing clients if
// possible.
func (s *Suite) FindClients(ctx context.Context, classPath string) error {
	s.Clients = []clients.Client{s.CLI(), s.Franz()}
	if err := tools.InstallKcat(ctx); err != nil {
		s.Missing = append(s.Missing, err.Error())
	} else {
		s.Kcat = &clients.Kcat{Bootstrap: s.Bootstrap}
		s.Clients = append(s.Clients, s.Kcat)
	}
	python, err := clients.NewPython(s.Dir, s.Bootstrap)
	if err != nil {
		return err
	}
	if err := tools.InstallKafkaPython(ctx); err != nil {
		s.Missing = append(s.Missing, err.Error())
	} else {
		s.Clients = append(s.Clients, python)
	}
	if s.Java, err = tools.FindJava(ctx, s.Dir, classPath); err != nil {
		s.Missing = append(s.Missing, err.Error())
	}
	s.ConsumerProtocol, err = s.serves(ctx, kmsg.ConsumerGroupHeartbeat)
	return err
}

// serves reports whether the broker supports an API.
func (s *Suite) serves(ctx context.Context, key kmsg.Key) (bool, error) {
	client, err := s.Franz().Open()
	if err != nil {
		return false, err
	}
	defer client.Close()
	versions, err := kmsg.NewPtrApiVersionsRequest().RequestWith(ctx, client)
	if err != nil {
		return false, err
	}
	return slices.ContainsFunc(versions.ApiKeys, func(k kmsg.ApiVersionsResponseApiKey) bool {
		return k.ApiKey == key.Int16()
	}), nil
}

// MemberPrograms returns the clients that can join a group. The first call installs them.
func (s *Suite) MemberPrograms(ctx context.Context) ([]*clients.MemberProgram, error) {
	if s.programs == nil {
		programs, missing, err := clients.FindMemberPrograms(ctx, s.Dir, s.Bootstrap, s.Java)
		if err != nil {
			return nil, err
		}
		s.programs, s.Missing = programs, append(s.Missing, missing...)
	}
	return s.programs, nil
}

// RecordClients returns the clients that support keys, nulls and headers.
func (s *Suite) RecordClients() []clients.RecordClient {
	var all []clients.RecordClient
	for _, c := range s.Clients {
		if c, ok := c.(clients.RecordClient); ok {
			all = append(all, c)
		}
	}
	return all
}

// CLI returns the odradek command line as a client of the broker.
func (s *Suite) CLI() *clients.CLI { return &clients.CLI{Binary: s.Binary, Bootstrap: s.Bootstrap} }

// Franz returns franz-go as a client of the broker.
func (s *Suite) Franz() *clients.Franz { return &clients.Franz{Bootstrap: s.Bootstrap} }

// JavaClient returns Kafka's console tools as a client of the broker. Java must not be nil.
func (s *Suite) JavaClient() *clients.Java {
	return &clients.Java{Tools: s.Java, Bootstrap: s.Bootstrap}
}

// Dial opens a plain TCP connection to the broker.
func (s *Suite) Dial(ctx context.Context) (net.Conn, error) {
	dialer := net.Dialer{Timeout: ResponseTimeout}
	return dialer.DialContext(ctx, "tcp", s.Bootstrap)
}
