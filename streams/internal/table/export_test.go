package table

// The tests of foreign-key joins inspect and rewrite the messages between the tasks.
var (
	ParseForeignRequest  = parseForeignRequest
	ParseForeignResponse = parseForeignResponse
	ValueHashOf          = valueHashOf
)
