// Package healing is the console's section for self-healing: the status (healing.go), and the mode
// and maintenance pause (controls.go). The operations are in internal/admin/selfheal.
package healing
