// Package healing implements `odradek cluster healing`, on top of internal/admin/selfheal.
package healing
