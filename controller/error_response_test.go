package controller_test

import (
	"fmt"
	"reflect"
	"strings"
	"testing"

	"odradek/controller"
	"odradek/core/kafka"

	"github.com/twmb/franz-go/pkg/kmsg"
)

// Every API needs an error response. Otherwise a controller failover would close the client's
// connection.
func TestEveryDecisionHasAnErrorResponse(t *testing.T) {
	for _, decision := range controller.Decisions() {
		request := kmsg.RequestForKey(decision.Key)
		addEntries(reflect.ValueOf(request).Elem())
		response := controller.ErrorResponse(&kafka.Caller{}, request, kafka.ErrNotController, nil)
		text := strings.ReplaceAll(fmt.Sprintf("%+v", response), "ConfigErrorCode", "")
		failed := strings.Count(text, fmt.Sprintf("ErrorCode:%d ", int16(kafka.ErrNotController)))
		if failed == 0 || failed != strings.Count(text, "ErrorCode:") || response.Key() != decision.Key {
			t.Errorf("%s: %s", kmsg.NameForKey(decision.Key), text)
		}
	}
}

// addEntries gives each list of a request one entry.
func addEntries(v reflect.Value) {
	for i := 0; v.Kind() == reflect.Struct && i < v.NumField(); i++ {
		if field := v.Field(i); field.Kind() == reflect.Slice && field.CanSet() {
			field.Set(reflect.MakeSlice(field.Type(), 1, 1))
			addEntries(field.Index(0))
		}
	}
}
