package main

import (
	"context"
	"log"
	"os/signal"
	"syscall"

	"odradek/streams"
)

type customer struct {
	Country string `json:"country"`
	Tier    string `json:"tier"`
}

type order struct {
	ID         string    `json:"id"`
	CustomerID string    `json:"customer_id"`
	Cents      int64     `json:"cents"`
	Customer   *customer `json:"customer"`
}

func topology() *streams.Topology {
	t := streams.NewTopology("orders")
	customers := streams.FromTable(t, "customers", "by-id", streams.String, streams.JSON[customer]())
	orders := streams.From(t, "orders", streams.String, streams.JSON[order]())
	byCustomer := streams.SelectKey(orders, func(_ string, o order) string { return o.CustomerID })
	streams.LeftJoinTable(byCustomer, customers, "by-customer", func(o order, c *customer) order {
		o.Customer = c
		return o
	}).To("enriched-orders", streams.String, streams.JSON[order]())
	return t
}

func main() {
	ctx, stop := signal.NotifyContext(context.Background(), syscall.SIGINT, syscall.SIGTERM)
	defer stop()
	if err := streams.Run(ctx, topology(), streams.Config{}); err != nil {
		log.Fatal(err)
	}
}
