package metrics

import (
	"errors"
	"strconv"

	"github.com/VictoriaMetrics/easyproto"
)

// Numbers of the fields that are read. Source: OpenTelemetry, metrics.proto and common.proto.
const (
	dataResources, resourceScopes, scopeMetrics = 1, 2, 2
	metricName, metricGauge, metricSum          = 1, 5, 7
	dataPoints                                  = 1
	pointDouble, pointInt, pointAttributes      = 4, 6, 7
	attributeKey, attributeValue                = 1, 2
	valueString, valueInt                       = 1, 3
)

// attributesMax is how many attributes of a point are kept.
const attributesMax = 16

var errWireType = errors.New("a field has the wrong wire type")

// point is one value of a gauge or a sum. Its strings point into the message.
type point struct {
	name       string
	attributes [][2]string
	value      float64
}

// eachPoint calls visit for each point of the gauges and sums in a MetricsData message, if wanted
// accepts the metric's name. Clients send no other metric types.
func eachPoint(data []byte, wanted func(name string) bool, visit func(point)) error {
	return walk(data, []uint32{dataResources, resourceScopes, scopeMetrics}, func(m []byte) error {
		name, _, err := easyproto.GetString(m, metricName)
		if err != nil || !wanted(name) {
			return err
		}
		read := func(message []byte) error {
			p := point{name: name}
			hasValue, err := p.read(message)
			if err == nil && hasValue {
				visit(p)
			}
			return err
		}
		return errors.Join(walk(m, []uint32{metricGauge, dataPoints}, read),
			walk(m, []uint32{metricSum, dataPoints}, read))
	})
}

// walk visits the messages at a path of fields.
func walk(message []byte, path []uint32, visit func([]byte) error) (err error) {
	if len(path) == 0 {
		return visit(message)
	}
	var field easyproto.FieldContext
	for len(message) > 0 && err == nil {
		if message, err = field.NextField(message); err != nil || field.FieldNum != path[0] {
			continue
		}
		inner, ok := field.MessageData()
		if !ok {
			return errWireType
		}
		err = walk(inner, path[1:], visit)
	}
	return err
}

// read reads a NumberDataPoint.
func (p *point) read(message []byte) (hasValue bool, err error) {
	if err := walk(message, []uint32{pointAttributes}, p.readAttribute); err != nil {
		return false, err
	}
	if p.value, hasValue, err = easyproto.GetDouble(message, pointDouble); hasValue || err != nil {
		return hasValue, err
	}
	whole, hasValue, err := easyproto.GetSfixed64(message, pointInt)
	p.value = float64(whole)
	return hasValue, err
}

// readAttribute reads a KeyValue, and keeps it if its value is a string or an integer.
func (p *point) readAttribute(message []byte) error {
	key, _, err := easyproto.GetString(message, attributeKey)
	return errors.Join(err, walk(message, []uint32{attributeValue}, func(value []byte) error {
		text, _, textErr := easyproto.GetString(value, valueString)
		whole, isWhole, wholeErr := easyproto.GetInt64(value, valueInt)
		if isWhole {
			text = strconv.FormatInt(whole, 10)
		}
		if text != "" && len(p.attributes) < attributesMax {
			p.attributes = append(p.attributes, [2]string{key, text})
		}
		return errors.Join(textErr, wholeErr)
	}))
}
