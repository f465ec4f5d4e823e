package task

// Limits describes the output that the brokers accept.
type Limits struct{}

// Rejected identifies output of a step that a broker has rejected.
type Rejected struct{}
