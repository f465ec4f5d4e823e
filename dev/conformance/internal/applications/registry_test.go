package applications

import (
	"fmt"
	"slices"
	"testing"

	"odradek/dev/conformance/internal/tools"
	"odradek/dev/testkit/suite"
)

// The invoices have no key and another schema than the orders, so only decoding can match them.
func TestAvro(t *testing.T) {
	needBinary(t)
	const flags = topics + "--schema orders-value=testdata/order.avsc --match json:id=json:order"
	python, err := tools.InstallPythonSerializers(t.Context(), "testdata/avro_billing.py")
	suite.NoError(t, err)
	t.Run("right", func(t *testing.T) {
		t.Parallel()
		seeds := suite.Size(1, 3)
		application := slices.Concat(python, []string{"right"})
		o := serve(t, 0, fmt.Sprintf("--seeds 1-%d --jobs 3 %s", seeds, flags), application)
		o.expectPasses(t, seeds)
	})
	t.Run("wrong", func(t *testing.T) {
		suite.LongOnly(t)
		t.Parallel()
		application := slices.Concat(python, []string{"wrong"})
		results := serve(t, 1, "--seeds 1-20 --jobs 3 "+flags, application).results
		if rule := results[len(results)-1].Rule; rule != "at-least-once" {
			t.Errorf("got the rule %q, want at-least-once", rule)
		}
	})
}
