package console

import (
	"fmt"
	"net/http"
	"regexp"
	"slices"
	"testing"

	"github.com/twmb/franz-go/pkg/kgo"

	"odradek/cmd/odradek/internal/console/web"
	"odradek/dev/testkit/suite"
)

func TestLagOrderCoversAllPages(t *testing.T) {
	suite.LongOnly(t)
	f := newGroupsFixture(t)
	producer := f.newClient(kgo.TransactionalID("writer"))
	suite.NoError(f.t, producer.BeginTransaction())
	record := &kgo.Record{Topic: "orders", Partition: 1}
	suite.NoError(f.t, producer.ProduceSync(t.Context(), record).FirstErr())
	suite.NoError(f.t, producer.EndTransaction(t.Context(), kgo.TryCommit))
	var middle []string
	for i := range web.PageSize {
		middle = append(middle, fmt.Sprintf("app-m%02d", i))
		f.commit(middle[i], 0, 9)
		f.commit(middle[i], 1, 2)
	}
	f.commit("app-absent", 0, -1)
	f.commit("app-worst", 0, 0)
	f.commit("app-zero", 0, 10)
	f.commit("app-zero", 1, 1) // only the transaction marker is left
	f.await("/groups/app-zero", "Caught up")
	for order, want := range map[string][]string{
		"-lag": slices.Concat([]string{"app-worst"}, middle, []string{"app-zero", "app-absent"}),
		"lag":  slices.Concat([]string{"app-zero"}, middle, []string{"app-worst", "app-absent"}),
	} {
		target := "/groups?sort=" + order
		f.open(target).expect(http.StatusOK, "Measuring 53 groups")
		text := f.await(target, want[0]).text() + f.await(target+"&page=2", want[51]).text()
		if got := regexp.MustCompile(`app-\w+`).FindAllString(text, -1); !slices.Equal(got, want) {
			t.Errorf("%s: got %v", order, got)
		}
	}
	f.await("/topics/orders/consumers?sort=-lag", "Time lag app-worst")
}
