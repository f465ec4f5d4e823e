package story

import (
	"reflect"
	"slices"

	"odradek/core/kafka"
)

// Acknowledgement is one partition's part of a successful Produce response that reached its client.
// A record that was sent with acks=0 never has one, so the page shows no check mark for it.
type Acknowledgement struct {
	// Requested is when the broker received the request, and At when the client received the
	// response.
	Requested, At  kafka.Instant
	Broker, Client string
	// Partition is TOPIC-INDEX.
	Partition string
	// The records have the offsets [Start, End).
	Start, End kafka.Offset
}

// Acknowledgements returns the acknowledgements in a result of Events.
func Acknowledgements(events []Event) []Acknowledgement {
	var all []Acknowledgement
	for i := range events {
		response := &events[i]
		if response.Kind != Response || response.Pair < 0 || response.Until == kafka.Never {
			continue
		}
		request := &events[response.Pair]
		for _, result := range response.parts {
			if result.failed || !result.appended {
				continue
			}
			sent := slices.IndexFunc(request.parts, func(p part) bool {
				return p.subject == result.subject && p.records > 0
			})
			if sent < 0 {
				continue
			}
			all = append(all, Acknowledgement{
				Requested: request.Until,
				At:        response.Until,
				Broker:    response.Node,
				Client:    response.To,
				Partition: result.subject,
				Start:     result.baseOffset,
				End:       result.baseOffset + kafka.Offset(request.parts[sent].records),
			})
		}
	}
	return all
}

// setBaseOffset reads the BaseOffset field of a Produce response.
func (p *part) setBaseOffset(field reflect.Value) {
	p.baseOffset = kafka.Offset(field.Int())
	p.appended = p.baseOffset >= 0
}
