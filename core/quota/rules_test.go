package quota

import (
	"fmt"
	"testing"

	"odradek/core/metadata/record"
	"odradek/dev/testkit/suite"
)

func (r *Rules) replace(old, next *record.ClientQuotaRecord) bool {
	return r.Update([][2]*record.ClientQuotaRecord{{old, next}})
}

func TestUpdateCostsOnlyItsChanges(t *testing.T) {
	const users = 2000
	var rules Rules
	of := func(user, rate int) *record.ClientQuotaRecord {
		return produceRule(fmt.Sprint(user, "/"), rate)
	}
	bytes := suite.AllocatedBytes(func() {
		for i := range users {
			rules.replace(nil, of(i, 1))
			rules.replace(of(i, 1), of(i, 2))
		}
	})
	for i := range users {
		rate := rules.Find(Produce, fmt.Sprint(i), "").Rate
		updated := rules.replace(of(i, 2), nil)
		if rate != 2*One || !updated || rules.Find(Produce, fmt.Sprint(i), "") != nil {
			t.Fatalf("user %d had rate %d; updated: %v", i, rate, updated)
		}
	}
	if bytes > 2000*users || rules.Has(Produce) {
		t.Errorf("allocated %d bytes; a quota is left: %v", bytes, rules.Has(Produce))
	}
}

func TestUpdateDeclinesTwoSpellingsOfAnAddress(t *testing.T) {
	of := func(address string) *record.ClientQuotaRecord {
		r := produceRule(address+"/", 1)
		r.Name = "connection_creation_rate"
		r.Entity[0].Type = IP
		return r
	}
	var rules Rules
	rules.replace(nil, of("::1"))
	if rules.replace(nil, of("0::1")) || rules.replace(of("::1"), nil) {
		t.Error("one spelling replaced or removed the other")
	}
}
