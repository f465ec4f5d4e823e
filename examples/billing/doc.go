// Billing turns each record of the topic "orders" into one of the topic "invoices", in
// right and wrong ways. Its tests find each bug with package simtest:
//
//	go test -tags synctests -v ./examples/billing
//
// Start with billing.go and billing_test.go. The directory python has the same applications for
// `odradek sim serve`. See docs/guides/application-testing.md.
package main
