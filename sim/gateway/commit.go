package gateway

import (
	"errors"

	"odradek/client/gateway"
	"odradek/client/gateway/calls"
)

var errClosed = errors.New("producer is closed")

// Flush implements gateway.Producer.
func (p *producer) Flush() (ends []gateway.Offset) {
	if p.sending && p.err == nil && p.reach(BeforeFlush) != nil {
		p.err = errTimeout
	}
	if p.drain(); p.err != nil {
		return nil
	}
	for _, o := range p.outputs {
		if n := len(o.offsets); n > 0 {
			ends = append(ends, gateway.Offset{TopicPartition: o.TopicPartition, Offset: o.offsets[n-1] + 1})
		}
	}
	return ends
}

// Commit implements gateway.Producer.
func (p *producer) Commit(g gateway.Generation, offsets []gateway.Offset) gateway.CommitResult {
	t, release := p.newTransport(p.task).WithTimeout(p.config.Timeout)
	defer release()
	bumpsEpoch := p.committer.WithRecords.Open
	result := p.commit(t, g, offsets)
	if p.err = result.Err; p.err != nil {
		return result
	}
	result.Ends = p.Flush()
	for _, o := range p.outputs {
		for _, offset := range o.offsets {
			result.Ranges = gateway.AppendOffset(result.Ranges, o.TopicPartition, offset)
		}
		o.offsets = nil
		if bumpsEpoch {
			o.sequence = 0
		}
	}
	return result
}

func (p *producer) commit(
	t calls.Transport, g gateway.Generation, offsets []gateway.Offset,
) gateway.CommitResult {
	p.Flush()
	if p.err != nil {
		return gateway.Failed(p.err)
	}
	if err := p.reach(AfterFlush); err != nil {
		return gateway.Failed(err)
	}
	return p.committer.Commit(t, g, offsets)
}

// Close implements gateway.Producer.
func (p *producer) Close() {
	p.err = errClosed
	t, release := p.newTransport(p.task).WithTimeout(calls.CloseTimeout)
	defer release()
	p.committer.Abort(t)
}
