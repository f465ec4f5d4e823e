package main

import (
	"fmt"
	"math/rand/v2"
	"strconv"
	"strings"
	"time"

	"github.com/twmb/franz-go/pkg/kgo"

	"odradek/streams"
)

const (
	eventsTopic  = "events"
	rowsTopic    = "rows"
	resultsTopic = "results"

	shapeKeys = 97
	// eventInterval separates the timestamps, so that no result depends on the order of a tie.
	eventInterval = 10 * time.Millisecond
)

// shape is a topology in which the records of a subtopology can return to it through a repartition
// topic. Each event has one result. The values of both start with the event's number and a space.
type shape struct {
	name     string
	build    func(t *streams.Topology, events *streams.Stream[string, string])
	generate func(b *backlog, events int)
}

var shapes = []shape{
	{"branch-merge", branchAndMerge, ordersWithCoupons},
	{"two-joins", joinPayerAndPayee, paymentsAndAccounts},
	{"own-aggregate", joinOwnAggregate, transfers},
}

// backlog is the input of a shape, and the results that processing it in time order gives.
type backlog struct {
	random  *rand.Rand
	start   time.Time
	records []*kgo.Record
	want    []string // by event
}

// addEvent adds the next event, and its result.
func (b *backlog) addEvent(key, value, result string) {
	number := strconv.Itoa(len(b.want))
	b.add(eventsTopic, key, number+" "+value, 0)
	b.want = append(b.want, number+" "+result)
}

// addRow adds a table update that precedes the next event.
func (b *backlog) addRow(key, value string) { b.add(rowsTopic, key, value, -eventInterval/2) }

func (b *backlog) add(topic, key, value string, shift time.Duration) {
	at := b.start.Add(time.Duration(len(b.want))*eventInterval + shift)
	r := &kgo.Record{Topic: topic, Key: []byte(key), Value: []byte(value), Timestamp: at}
	b.records = append(b.records, r)
}

// twoKeys returns two different keys.
func (b *backlog) twoKeys() (string, string) {
	first := b.random.IntN(shapeKeys)
	second := (first + 1 + b.random.IntN(shapeKeys-1)) % shapeKeys
	return keyOf(first), keyOf(second)
}

func keyOf(n int) string { return "key" + strconv.Itoa(n) }

// branchAndMerge looks up the coupons of some orders, and then counts each customer's orders.
func branchAndMerge(t *streams.Topology, orders *streams.Stream[string, string]) {
	text := streams.String
	coupons := streams.FromTable(t, rowsTopic, "coupons", text, text)
	with, without := orders.Branch(func(_, order string) bool { return field(order, 1) != "none" })
	byCoupon := streams.Map(with, func(customer, order string) (string, string) {
		return field(order, 1), field(order, 0) + " " + customer
	}).WithCodecs(text, text)
	checked := streams.LeftJoinTable(byCoupon, coupons, "check", appendRow)
	byCustomer := streams.SelectKey(checked, secondField).WithCodecs(text, text)
	add := func(_, order, total string) string {
		count, _ := strconv.Atoi(field(total, 1)) // 0 for the first order
		return field(order, 0) + " " + strconv.Itoa(count+1)
	}
	streams.Aggregate(byCustomer.Merge(without).GroupByKey(), "totals", nil, add, text).
		ToStream().To(resultsTopic, text, text)
}

// ordersWithCoupons gives every tenth order a coupon.
func ordersWithCoupons(b *backlog, events int) {
	b.addRow("spring", "valid")
	counts := map[string]int{}
	for i := range events {
		customer := keyOf(b.random.IntN(shapeKeys))
		coupon := "none"
		if i%10 == 0 {
			coupon = "spring"
		}
		counts[customer]++
		b.addEvent(customer, coupon, strconv.Itoa(counts[customer]))
	}
}

// joinPayerAndPayee adds both accounts to each payment. Its key is the payer.
func joinPayerAndPayee(t *streams.Topology, payments *streams.Stream[string, string]) {
	text := streams.String
	accounts := streams.FromTable(t, rowsTopic, "accounts", text, text)
	withPayer := streams.LeftJoinTable(payments, accounts, "payer", appendRow)
	byPayee := streams.SelectKey(withPayer, secondField).WithCodecs(text, text)
	streams.LeftJoinTable(byPayee, accounts, "payee", appendRow).To(resultsTopic, text, text)
}

// paymentsAndAccounts updates an account before every tenth payment.
func paymentsAndAccounts(b *backlog, events int) {
	accounts := map[string]string{}
	update := func(key string) {
		accounts[key] = "version" + strconv.Itoa(len(b.records))
		b.addRow(key, accounts[key])
	}
	for n := range shapeKeys {
		update(keyOf(n))
	}
	for i := range events {
		if i%10 == 9 {
			update(keyOf(b.random.IntN(shapeKeys)))
		}
		payer, payee := b.twoKeys()
		b.addEvent(payer, payee, fmt.Sprint(payee, " ", accounts[payer], " ", accounts[payee]))
	}
}

// joinOwnAggregate adds to each transfer how many its sender, which is its key, has received.
func joinOwnAggregate(_ *streams.Topology, transfers *streams.Stream[string, string]) {
	text := streams.String
	received := streams.GroupBy(transfers, "recipients", secondField, text, text).Count("received")
	streams.LeftJoinTable(transfers, received, "sender", func(transfer string, n *int64) string {
		if n == nil {
			return transfer + " 0"
		}
		return transfer + " " + strconv.FormatInt(*n, 10)
	}).To(resultsTopic, text, text)
}

func transfers(b *backlog, events int) {
	received := map[string]int{}
	for range events {
		sender, recipient := b.twoKeys()
		b.addEvent(sender, recipient, fmt.Sprint(recipient, " ", received[sender]))
		received[recipient]++
	}
}

func appendRow(value string, row *string) string {
	if row == nil {
		return value + " missing"
	}
	return value + " " + *row
}

func secondField(_, value string) string { return field(value, 1) }

// field returns one of the fields that spaces separate, or "".
func field(value string, index int) string {
	for range index {
		_, value, _ = strings.Cut(value, " ")
	}
	value, _, _ = strings.Cut(value, " ")
	return value
}
