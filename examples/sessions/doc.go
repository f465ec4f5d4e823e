// Sessions groups each user's clicks into visits, which end after 30 seconds without a click.
//
// The topic "clicks" has a user as the key and a page as the value. The topic "visits" gets one
// JSON record for each finished visit.
package main
