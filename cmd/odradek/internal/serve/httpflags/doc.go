// Package httpflags has the flags that the listeners of the web console and the schema registry
// share.
package httpflags
