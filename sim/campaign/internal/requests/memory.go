package requests

import (
	"reflect"
	"slices"

	"odradek/core/kafka"
)

// memory holds the identifiers and epochs that brokers have issued, so that later requests can
// return them in the fields of the same name.
type memory struct{ values map[memoryKey]reflect.Value }

// memoryKey is a field of a group member or a transactional ID; see generator.scope.
type memoryKey struct{ scope, field string }

func newMemory() *memory { return &memory{values: map[memoryKey]reflect.Value{}} }

// issuedFields lists the fields whose values brokers issue.
func issuedFields() []string {
	return []string{"MemberID", "MemberEpoch", "Generation", "ProducerID", "ProducerEpoch",
		"SessionID", "HMAC", "ClientInstanceID", "SubscriptionID"}
}

// learn records the issued fields of a successful response.
func (m *memory) learn(scope func(field string) string, response reflect.Value) {
	if code := response.FieldByName("ErrorCode"); !code.IsValid() ||
		code.Int() != 0 && kafka.ErrorCode(code.Int()) != kafka.ErrMemberIDRequired {
		return
	}
	for i := range response.NumField() {
		name := response.Type().Field(i).Name
		if value := reflect.Indirect(response.Field(i)); slices.Contains(issuedFields(), name) &&
			value.IsValid() {
			m.values[memoryKey{scope(name), name}] = value
		}
	}
}

// recall sets a field to its recorded value, and reports whether there is one.
func (m *memory) recall(scope, name string, field reflect.Value) bool {
	if name == "Generation" && !m.values[memoryKey{scope, name}].IsValid() {
		name = "MemberEpoch" // the newer group protocols commit with the member epoch
	}
	value, ok := m.values[memoryKey{scope, name}]
	if ok = ok && value.Type() == field.Type(); ok {
		field.Set(value)
	}
	return ok
}
