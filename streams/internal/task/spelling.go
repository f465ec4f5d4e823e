package task

import "slices"

// surveyedInputsMax bounds the inputs that a step waits for, since a pattern can match thousands.
const surveyedInputsMax = 4

// Spellings describes the keys of a topic whose codec can spell a key in two ways.
type Spellings struct {
	Own, Other bool // a key has the codec's spelling, or the other one
	Complete   bool // all records that the topic has ever had were read
}

// Detector finds the spellings of keys.
type Detector struct {
	Codec string // its name
	Add   func(key []byte, found *Spellings)
}

// Survey passes the newest keys of a topic to judge, unless it has a result for the two.
type Survey func(topic string, detector Detector) (Spellings, error)

// InputHasOtherSpelling surveys the user's topics whose records reach the task.
func (o *Operator) InputHasOtherSpelling(detector Detector) bool {
	c := &o.task.config
	sub := c.Graph.Subtopologies[c.Subtopology]
	var names []string
	for _, t := range slices.Concat(sub.Sources, c.Graph.Upstream(sub)) {
		if !t.Repartition {
			names = append(names, c.Partitions.Names(t)...)
		}
	}
	hasOther := func(name string) bool { return o.Spellings(name, detector).Other }
	return slices.ContainsFunc(names[:min(len(names), surveyedInputsMax)], hasOther)
}

// Spellings surveys a topic. It can block, and has the step retried if the brokers fail.
func (o *Operator) Spellings(topic string, detector Detector) Spellings {
	survey := o.task.config.Survey
	if survey == nil {
		return Spellings{}
	}
	found, err := survey(topic, detector)
	if err != nil {
		o.Fail(Outage{Err: err})
	}
	return found
}
