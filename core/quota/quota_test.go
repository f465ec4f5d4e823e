package quota

import (
	"fmt"
	"math"
	"math/big"
	"slices"
	"strings"
	"testing"
	"time"

	"odradek/core/kafka"
	"odradek/core/metadata/record"
	_ "odradek/dev/testkit/suite/fixedseed"

	"pgregory.net/rapid"
)

func double(value float64) int64 { return int64(math.Float64bits(value)) }

func TestRateOfIsTheValueInMillionths(t *testing.T) {
	rapid.Check(t, func(t *rapid.T) {
		value := math.Ldexp(rapid.Float64Range(1, 2).Draw(t, "m"), rapid.IntRange(-90, 70).Draw(t, "e"))
		want, _ := new(big.Float).SetPrec(200).Mul(big.NewFloat(value), big.NewFloat(1e6)).Int64()
		if got, ok := RateOf(double(value)); !ok || got != Rate(max(1, want)) {
			t.Fatalf("%v is %d, not %d", value, got, want)
		}
	})
	for _, value := range []float64{0, -1, math.NaN(), math.Inf(-1)} {
		if _, ok := RateOf(double(value)); ok {
			t.Errorf("%v is a rate", value)
		}
	}
}

// produceRule returns a record for "user/client", where * is the default.
func produceRule(entity string, value int) *record.ClientQuotaRecord {
	r := &record.ClientQuotaRecord{Name: Produce.String(), Value: double(float64(value))}
	for i, name := range strings.Split(entity, "/") {
		part := record.QuotaEntity{Type: []string{User, ClientID}[i]}
		if name != "*" {
			part.Name = &name
		}
		if name != "" {
			r.Entity = append(r.Entity, part)
		}
	}
	return r
}

func TestTheMostSpecificRuleWins(t *testing.T) {
	var records []*record.ClientQuotaRecord
	for i, entity := range []string{"u/c", "u/*", "u/", "*/c", "*/*", "*/", "/c", "/*", "v/", "u/d"} {
		records = append(records, produceRule(entity, i+1))
	}
	for i, shared := range []string{"u/c", "u/c", "u/", "u/c", "u/c", "u/", "/c", "/c"} {
		rules := NewRules(slices.Values(records[i:]))
		got := rules.Find(Produce, "u", "c")
		if got.Rate != Rate(i+1)*One || got.Subject+"/"+got.Client != shared {
			t.Errorf("rule %d: %+v", i+1, got)
		}
	}
	if rules := NewRules(slices.Values(records[8:])); rules.Find(Produce, "u", "c") != nil {
		t.Error("another client's quota applies")
	}
}

func TestCreditAndDebt(t *testing.T) {
	table, now := NewBuckets(Window{11, 1}, Window{11, 1}), kafka.Instant(1)
	for i, step := range []struct {
		pause      time.Duration
		rate, used int64
		debt       time.Duration
	}{
		{0, 1000, 3000, 2 * time.Second},           // a new client has 1 s of credit
		{time.Hour, 1000, 15_000, 5 * time.Second}, // an idle client has 10 s, as in Kafka
		{0, 5000, 0, time.Second},                  // a higher rate shortens the debt
		{0, 1, 0, time.Second},                     // a lower rate leaves it unchanged
		{0, 1, math.MaxInt64, debtMax},
	} {
		now = now.Plus(step.pause)
		b := table.Get(&Limit{Rate: Rate(step.rate) * One}, now)
		if b.Charge(step.used, now); b.Debt(now) != step.debt {
			t.Errorf("step %d: a debt of %v, not %v", i, b.Debt(now), step.debt)
		}
	}
}

func TestManyClientIDsNeitherGrowTheTableNorCancelADebt(t *testing.T) {
	rules := NewRules(slices.Values([]*record.ClientQuotaRecord{produceRule("/*", 1000)}))
	table := NewBuckets(Window{11, 1}, Window{11, 1})
	debtor := table.Get(rules.Find(Produce, "u", "debtor"), 0)
	debtor.Charge(1<<20, 0)
	for i := range BucketsMax + BucketsMax/4 {
		b := table.Get(rules.Find(Produce, "u", fmt.Sprintf("%300d", i)), 0)
		if table.Note(b, b.Charge(1, 0)); len(b.Client) > 2*nameBytesMax {
			t.Fatalf("a key of %d bytes", len(b.Client))
		}
	}
	if len(table.byKey) != BucketsMax || len(table.unreported) > BucketsMax || debtor.Evicted {
		t.Errorf("%d buckets, %d unreported, %+v", len(table.byKey), len(table.unreported), debtor)
	}
}
