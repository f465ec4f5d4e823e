// Orders adds the customer's current details to each order.
//
// The topic "customers" has a customer ID as the key and {"country": "DE", "tier": "gold"} as the
// value. The topic "orders" has values such as {"id": "o1", "customer_id": "c1", "cents": 950}.
// Results go to "enriched-orders", keyed by customer ID. An unknown customer is null.
package main
