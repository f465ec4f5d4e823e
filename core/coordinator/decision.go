package coordinator

import (
	"odradek/core/kafka"

	"github.com/twmb/franz-go/pkg/kmsg"
)

// Decision is the output of one step of a Machine: records to append and responses to send.
type Decision struct {
	// Records are appended atomically, in order and in one batch, and then passed to Apply. If they
	// exceed a batch, the runtime may split them where the machine allows it.
	Records []Record
	// Producer, if set, is the producer whose open transaction contains Records. The records are then
	// passed to ApplyOpen instead of Apply.
	Producer *Producer
	// Responses are sent once Records and all previously applied records are durable, because a
	// response may depend on either.
	Responses []Response
	// Volatile is set if the step also changed in-memory state, such as pending rebalance requests and
	// their deadlines. If the write then fails, the machine no longer matches its log and must be
	// reloaded. Without Volatile, a failed write only replaces Responses with errors.
	Volatile bool
	// More is set if the step stopped at a work limit. The caller repeats the call once Records are
	// applied. Other requests may be handled in between.
	More bool
	// Continues is like More, but for an operation that must appear atomic to the client: the caller
	// repeats the call immediately, and handles no other request in between.
	Continues bool
}

// Producer is a producer ID and epoch.
type Producer struct {
	ID    kafka.ProducerID
	Epoch kafka.ProducerEpoch
}

// Record is a key-value record in a coordinator's log. It is immutable, because the machine retains
// its contents.
type Record interface {
	// AppendKey appends the record's key.
	AppendKey(dst []byte) []byte
	// AppendValue appends the record's value, or returns nil for a tombstone.
	AppendValue(dst []byte) []byte
}

// Response is the response to one request.
type Response struct {
	Ticket   Ticket
	Response kmsg.Response
}

// Respond adds a response.
func (d *Decision) Respond(t Ticket, response kmsg.Response) {
	d.Responses = append(d.Responses, Response{t, response})
}

// Write adds records.
func (d *Decision) Write(records ...Record) { d.Records = append(d.Records, records...) }

// Add appends the records and responses of other to d and merges its flags.
func (d *Decision) Add(other Decision) {
	d.Records = append(d.Records, other.Records...)
	d.Responses = append(d.Responses, other.Responses...)
	d.Volatile = d.Volatile || other.Volatile
	d.More = d.More || other.More
	d.Continues = d.Continues || other.Continues
}
