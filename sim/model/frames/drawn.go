package frames

import (
	"fmt"
	"slices"

	"odradek/core/wire"
	scripts "odradek/jepsen/oracle"
	"odradek/sim/chance"
	"odradek/sim/model"
	"odradek/sim/model/generate"

	"github.com/twmb/franz-go/pkg/kmsg"
)

// Drawn sends a broker a sequence of random requests generated from a seed, and checks every
// response.
type Drawn struct {
	Transport *Transport
	Seed      uint64
	// APIs lists the APIs to use. If it is empty, all supported APIs are used.
	APIs []wire.API
	// Tag distinguishes this run's topics from those of earlier runs with the same seed.
	Tag string
	// settled counts the calls of settle.
	settled int
}

// Send sends count requests. An error means that the broker is unreachable.
func (d *Drawn) Send(count int) error {
	apis := d.APIs
	if len(apis) == 0 {
		apis = slices.DeleteFunc(wire.Table(), func(api wire.API) bool { return api.Negotiated })
	}
	wrong := d.Transport.Wrong
	prefixes := 0
	reset := func() {
		prefixes++
		d.Transport.Check.Reset(fmt.Sprintf("drawn%s-%d-%d-", d.Tag, d.Seed, prefixes))
	}
	d.Transport.Wrong = func(err error) { wrong(err); reset() }
	defer func() { d.Transport.Wrong = wrong }()
	reset()
	conn, err := d.Transport.Connect()
	if err != nil {
		return err
	}
	defer func() { conn.Close() }()
	if apis, err = served(conn, apis); err != nil {
		return err
	}
	if err := d.settle("groups"); err != nil {
		return err
	}
	silent := false
	for i := range count {
		draw := chance.New(d.Seed, fmt.Sprint("request ", i))
		api := &apis[draw.Below(uint64(len(apis)))]
		if api.Key == wire.KeyJoinGroup && draw.OneIn(2) {
			if err := d.sendConcurrently(generate.Members(&draw, d.Transport.Check.Some())); err != nil {
				return err
			}
			continue
		}
		request := d.draw(&draw, api, apis)
		if err := send(conn, request); err != nil {
			return err
		}
		if expectsNoResponse(request) {
			silent = true
			continue
		}
		responded := d.receive(conn, request, silent)
		if silent = false; !responded {
			conn.Close()
			if conn, err = d.Transport.Connect(); err != nil {
				return err
			}
		}
		if changesTopics(request) {
			if err := d.settle("sync"); err != nil {
				return err
			}
		}
	}
	return nil
}

func send(conn scripts.Conn, request kmsg.Request) error {
	formatter := kmsg.NewRequestFormatter(kmsg.FormatterClientID("drawn"))
	return conn.Send(formatter.AppendRequest(nil, request, 0))
}

// draw generates a request. If no topic exists and apis lacks CreateTopics, it returns a request
// that creates the initial topics instead.
func (d *Drawn) draw(draw *chance.Stream, api *wire.API, apis []wire.API) kmsg.Request {
	state := d.Transport.Check.Some()
	creates := func(api wire.API) bool { return api.Key == wire.KeyCreateTopics }
	if len(state.Topics) == 0 && !slices.ContainsFunc(apis, creates) {
		return generate.Topics(draw, state)
	}
	request := generate.Request(draw, state, api)
	for differs(request) {
		request = generate.Request(draw, state, api)
	}
	return request
}

// receive waits for a response and reports whether one arrived. A missing response is a mismatch,
// unless the connection closed after a Produce with acks=0. Closing the connection is how a broker
// rejects such a Produce.
func (d *Drawn) receive(conn scripts.Conn, request kmsg.Request, afterSilent bool) bool {
	_, closed, err := conn.Receive()
	if err == nil && !closed {
		return true
	}
	if closed && afterSilent {
		return false
	}
	d.Transport.Wrong(fmt.Errorf("%s v%d: no answer (closed: %v, %v)\nasked: %s",
		kmsg.NameForKey(request.Key()), request.GetVersion(), closed, err, model.Show(request)))
	return false
}

// sendConcurrently sends each request on its own connection and then waits for all responses.
func (d *Drawn) sendConcurrently(requests []kmsg.Request) error {
	var conns []scripts.Conn
	defer func() {
		for _, conn := range conns {
			conn.Close()
		}
	}()
	for _, request := range requests {
		conn, err := d.Transport.Connect()
		if err != nil {
			return err
		}
		conns = append(conns, conn)
		if err := send(conn, request); err != nil {
			return err
		}
	}
	for i, conn := range conns {
		d.receive(conn, requests[i], false)
	}
	return nil
}

// served returns the given APIs that the broker supports, each narrowed to the broker's version
// range.
func served(conn scripts.Conn, apis []wire.API) ([]wire.API, error) {
	request := kmsg.NewPtrApiVersionsRequest()
	if err := conn.Send(kmsg.NewRequestFormatter().AppendRequest(nil, request, 0)); err != nil {
		return nil, err
	}
	reply, closed, err := conn.Receive()
	if err != nil || closed {
		return nil, fmt.Errorf("no answer to ApiVersions: closed %v, %w", closed, err)
	}
	response, err := parseResponse(request, reply)
	if err != nil {
		return nil, err
	}
	var both []wire.API
	for _, api := range apis {
		for _, there := range response.(*kmsg.ApiVersionsResponse).ApiKeys {
			if there.ApiKey != api.Key {
				continue
			}
			api.ServedFrom = max(api.ServedFrom, there.MinVersion)
			api.Max = min(api.Max, there.MaxVersion)
			both = append(both, api)
		}
	}
	return both, nil
}

// changesTopics reports whether the broker may respond before it has applied the request's metadata
// changes.
func changesTopics(request kmsg.Request) bool {
	switch request.(type) {
	case *kmsg.CreateTopicsRequest, *kmsg.DeleteTopicsRequest, *kmsg.CreatePartitionsRequest:
		return true
	}
	return false
}

// settle waits for the broker by running a jepsen/oracle statement: "groups" waits for the
// coordinators, and "sync" waits until the broker has applied all metadata.
func (d *Drawn) settle(statement string) error {
	script, err := scripts.Parse("settle", statement)
	if err != nil {
		return err
	}
	d.settled++
	tag := fmt.Sprintf("%s%d-%d", d.Tag, d.Seed, d.settled)
	_, err = scripts.RunAgain(script, tag, d.Transport.Transport)
	return err
}
