package event

import (
	"crypto/rand"
	"fmt"

	"odradek/connect"
	"odradek/connect/data"
	"odradek/connect/internal/convert"
)

func contextHeaders(prefix string) []connect.Header {
	var u [16]byte
	rand.Read(u[:])
	u[6], u[8] = u[6]&0x0f|0x40, u[8]&0x3f|0x80 // a version 4 UUID
	run := fmt.Appendf(nil, "%x-%x-%x-%x-%x", u[:4], u[4:6], u[6:8], u[8:10], u[10:])
	return []connect.Header{
		{Key: "__debezium.context.connectorLogicalName", Value: []byte(prefix)},
		{Key: "__debezium.context.taskId", Value: []byte("0")},
		{Key: "__debezium.context.connectorName", Value: []byte("postgresql")},
		{Key: "__debezium.context.runId", Value: run},
	}
}

// keyHeaders returns the headers for one half of a key change, with the key of the other half.
func (b *Builder) keyHeaders(name string, key data.Value) []connect.Header {
	return append([]connect.Header{{Key: name, Value: convert.Header(key)}}, b.headers...)
}
