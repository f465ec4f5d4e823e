// Package hostile has the hostile/* cases, which send malformed requests and hold connections open.
// Meanwhile, a well-behaved client must be served without retries, and the broker's memory must
// stay bounded.
package hostile
