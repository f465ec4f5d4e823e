package consumer

import (
	"fmt"

	"odradek/core/kafka"
)

// rejection is an error code with a message for the client. Nil means success.
type rejection struct {
	code    kafka.ErrorCode
	message string
}

func reject(code kafka.ErrorCode, format string, arguments ...any) *rejection {
	return &rejection{code, fmt.Sprintf(format, arguments...)}
}
