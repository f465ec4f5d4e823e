package task

// Policy mirrors streams.ErrorPolicy, which documents the fields.
type Policy struct {
	Skip            bool
	DeadLetterTopic string
}

func (p Policy) stops() bool { return !p.Skip && p.DeadLetterTopic == "" }
